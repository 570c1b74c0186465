import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { EventEmitter, once } from "node:events";
import type { Socket } from "node:net";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { Backlog } from "./backlog.ts";
import { Connection, connectWith } from "./connection.ts";
import { defaultConnectionOptions, type Session } from "./session.ts";
import { clientOf, ends, replica } from "./testing/client-harness.ts";
import type { FakeHooks } from "./testing/fake-replica.ts";

const { pingIntervalMs } = defaultConnectionOptions;
const keyValue = { key: Buffer.from("a"), value: Buffer.alloc(1_000) };
const kv = { range: () => ({ keyValues: [keyValue] }) };
const lease = { grant: () => ({ lease: 1n, ttlMs: 6_000n }), keepAlive: () => ({ ttlMs: [60_000n] }) };
const never = new Promise<never>(() => {});
const options = { timeoutMs: 60_000, serverTimeoutMs: 60_000, requestId: "1" };
const read = (session: Session) => session.call("/rstore.v1.KvService/Range", new Uint8Array(), options);
const renew = (session: Session) =>
  session.call("/rstore.v1.LeaseService/KeepAlive", new Uint8Array(), { ...options, isUrgent: true });

/** The client's sockets, in the order of their creation. They are real, but only the test moves the clock. */
let sockets: Socket[];
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"] });
  ends.push(() => vi.useRealTimers());
  sockets = [];
  const collect = (message: unknown) => sockets.push((message as { socket: Socket }).socket);
  subscribe("net.client.socket", collect);
  ends.push(() => unsubscribe("net.client.socket", collect));
});

/** Lets the first connection receive one byte in each ping interval, and then nothing until `speedUp`. */
async function trickle(intervals: number): Promise<void> {
  // A socket with such a listener emits only the data that `read` returns.
  const socket = sockets[0]!.on("readable", () => {});
  for (let interval = 0; interval < intervals; interval++) {
    while (socket.read(1) === null) await once(socket, "readable");
    await vi.advanceTimersByTimeAsync(pingIntervalMs);
  }
}

function speedUp(): void {
  sockets[0]!.removeAllListeners("readable");
}

async function connect(hooks: FakeHooks) {
  const onSilent = vi.fn();
  const connection = new Connection((await replica(hooks)).url, {}, onSilent);
  ends.push(() => connection.close());
  return { connection, onSilent };
}

test("a backlog lasts from a ping that is later than the round trip until one that is in time", () => {
  const pings: (() => void)[] = [];
  const backlog = new Backlog((answered) => pings.push(answered));
  const states = ["check", "check", "check", "answer", "check", "check", "answer"].map((step) => {
    if (step === "check") backlog.check(1);
    else pings.shift()!();
    return backlog.exists;
  });
  expect(states).toEqual([false, false, true, true, true, true, false]);
});

test("a stream is notified of a backlog until the stream ends", async () => {
  const { connection } = await connect({
    watch: async function* () {
      yield {};
      await never;
    },
  });
  const watch = async () => {
    const stop = new AbortController();
    const options = { requestId: "1", signal: stop.signal, onBacklog: vi.fn() };
    await connection.stream("/rstore.v1.WatchService/Watch", new Uint8Array(5), options);
    return { stop, onBacklog: options.onBacklog };
  };
  const [open, ended] = [await watch(), await watch()];
  ended.stop.abort();
  watch().catch(() => {});
  // A connection for streams is checked in every second interval.
  await trickle(2);
  expect(open.onBacklog).not.toHaveBeenCalled();
  await trickle(2);
  expect(open.onBacklog).toHaveBeenCalledOnce();
  expect(ended.onBacklog).not.toHaveBeenCalled();
});

test("a lease is renewed while a response fills the connection, and `close` ends both connections", async () => {
  const client = clientOf([await replica({ kv, lease })], { timeoutMs: 60_000 });
  const renew = vi.spyOn(await client.lease(), "renew");
  const ttlMs = new Promise((resolve) => renew.mockImplementation(resolve));
  client.range({ prefix: "a" }).catch(() => {});
  await trickle(5);
  expect(sockets).toHaveLength(2);
  expect(await ttlMs).toBe(60_000);
  await client.close();
  expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, true]);
});

test("the answer to a ping is not taken for data, which would cause another ping", async () => {
  const { connection } = await connect({ kv: { range: () => never } });
  const session = await connection.open();
  read(session).catch(() => {});
  // After two round trips, all frames of the opening have arrived.
  await session.answersPing();
  await session.answersPing();
  const check = vi.spyOn(Backlog.prototype, "check").mockImplementation(() => {});
  ends.push(() => check.mockRestore());
  await vi.advanceTimersByTimeAsync(pingIntervalMs);
  check.mockClear();
  await session.answersPing();
  await vi.advanceTimersByTimeAsync(pingIntervalMs);
  expect(check).not.toHaveBeenCalled();
});

test("a ping that takes the usual round trip of a distant replica is no backlog", async () => {
  const { connection } = await connect({ kv, lease });
  const opening = connection.open();
  vi.advanceTimersByTime(2 * pingIntervalMs);
  const session = await opening;
  read(session).catch(() => {});
  await trickle(3);
  renew(session).catch(() => {});
  expect(sockets).toHaveLength(1);
  await trickle(1);
  renew(session).catch(() => {});
  expect(sockets).toHaveLength(2);
});

describe("a silent connection is closed", () => {
  test.each([
    { when: "on an idle link", arrivals: 0, laterMs: 0, silenceMs: 2_000 },
    { when: "if only one response has crossed a ping", arrivals: 2, laterMs: 0, silenceMs: 2_000 },
    { when: "if another connection fills the link", arrivals: 3, laterMs: 0, silenceMs: 4_000 },
    { when: "if the link is no longer full", arrivals: 3, laterMs: 8_000, silenceMs: 2_000 },
  ])("after $silenceMs ms $when", async ({ arrivals, laterMs, silenceMs }) => {
    const [busy, silent] = await twoSessions();
    read(busy).catch(() => {});
    await trickle(arrivals);
    await vi.advanceTimersByTimeAsync(laterMs);
    read(silent).catch(() => {});
    await vi.advanceTimersByTimeAsync(silenceMs - pingIntervalMs);
    expect(silent.usable).toBe(true);
    await vi.advanceTimersByTimeAsync(pingIntervalMs);
    expect(silent.usable).toBe(false);
  });

  test("even if the link stays full", async () => {
    const [busy, silent] = await twoSessions();
    for (const session of [busy, silent]) read(session).catch(() => {});
    await trickle(10);
    expect([busy.usable, silent.usable]).toEqual([true, false]);
  });

  /** Both belong to one client. The second one receives nothing. */
  async function twoSessions(): Promise<[Session, Session]> {
    const connectTo = connectWith();
    const open = async () => {
      const connection = connectTo((await replica({ kv })).url, () => {}) as Connection;
      ends.push(() => connection.close());
      return connection.open();
    };
    const sessions: [Session, Session] = [await open(), await open()];
    sockets[1]!.pause();
    return sessions;
  }
});

describe("the bypass connection", () => {
  async function withBacklog(hooks: FakeHooks = { lease }) {
    const connected = await connect({ kv, ...hooks });
    const session = await connected.connection.open();
    read(session).catch(() => {});
    await trickle(2);
    return { ...connected, session };
  }

  /** The replica has got a renewal on both connections, and answers neither. */
  async function withUnansweredRenewal() {
    const renewals = new EventEmitter();
    const keepAlive = vi.fn(() => {
      renewals.emit("request");
      return never;
    });
    const connected = await withBacklog({ lease: { keepAlive } });
    renew(connected.session).catch(() => {});
    while (keepAlive.mock.calls.length < 2) await once(renewals, "request");
    return connected;
  }

  test("is opened once, and only for urgent calls", async () => {
    const { session } = await withBacklog();
    read(session).catch(() => {});
    expect(sockets).toHaveLength(1);
    await renew(session);
    await renew(session);
    expect(sockets).toHaveLength(2);
  });

  test("takes an urgent call that began before the backlog was noticed", async () => {
    const { connection } = await connect({ kv, lease });
    const session = await connection.open();
    read(session).catch(() => {});
    const renewal = renew(session);
    await trickle(2);
    expect(sockets).toHaveLength(2);
    await expect(renewal).resolves.not.toHaveLength(0);
    await trickle(1);
    expect(connection.inflight).toBe(session.inflight);
  });

  test("is not opened for an urgent call that has ended", async () => {
    const session = await (await connect({ kv, lease })).connection.open();
    await renew(session);
    read(session).catch(() => {});
    await trickle(2);
    expect(sockets).toHaveLength(1);
  });

  test("is not opened after the usual connection was idle", async () => {
    const { session } = await withBacklog();
    speedUp();
    await read(session);
    await renew(session);
    expect(sockets).toHaveLength(1);
  });

  test("is not opened after `close`", async () => {
    const { connection, session } = await withBacklog();
    void connection.close();
    await expect(renew(session)).rejects.toThrow();
    expect(sockets).toHaveLength(1);
  });

  test.each([
    ["fails", (bypass: Socket) => once(bypass.destroy(), "close")],
    ["hangs", (bypass: Socket) => bypass.pause()],
  ])("leaves a call to the usual connection if it %s", async (_name, disturb) => {
    const { session } = await withBacklog();
    const renewal = renew(session);
    await disturb(sockets[1]!);
    speedUp();
    await expect(renewal).resolves.not.toHaveLength(0);
  });

  test("has its calls counted in `inflight`", async () => {
    const { connection, session } = await withUnansweredRenewal();
    expect(connection.inflight).toBe(session.inflight + 1);
  });

  test("reports its silence, and only then does `endSilence` close it", async () => {
    const { connection, onSilent } = await withUnansweredRenewal();
    const bypass = sockets[1]!.pause();
    connection.endSilence("another replica leads");
    expect(bypass.destroyed).toBe(false);
    await trickle(3);
    expect(onSilent).toHaveBeenCalled();
    connection.endSilence("another replica leads");
    expect(sockets.map(({ destroyed }) => destroyed)).toEqual([false, true]);
  });
});
