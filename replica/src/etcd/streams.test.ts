import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import type { WatchRequestSchema, WatchResponse } from "@rstore/proto/etcd/rpc";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { ReplicaEvents } from "../events.ts";
import { RequestLog } from "../rpc/request-log.ts";
import { until } from "../rpc/rpc-harness.ts";
import { RequestIntake } from "../runtime/request-intake.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

type WatchRequestInit = MessageInitShape<typeof WatchRequestSchema>;

/** A stream that accepts further requests while it is open. */
class WatchStream {
  readonly #requests: WatchRequestInit[];
  readonly #end = new AbortController();
  readonly received: string[] = [];
  #wake: () => void = () => {};

  constructor({ watch }: EtcdHarness, ...requests: readonly WatchRequestInit[]) {
    this.#requests = [...requests];
    const responses = watch.watch(this.#sent(), { signal: this.#end.signal });
    void this.#receive(responses).catch(() => {});
  }

  async *#sent(): AsyncGenerator<WatchRequestInit> {
    for (;;) {
      const request = this.#requests.shift();
      if (request !== undefined) yield request;
      else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
  }

  async #receive(responses: AsyncIterable<WatchResponse>): Promise<void> {
    for await (const response of responses) this.received.push(show(response));
  }

  send(request: WatchRequestInit): void {
    this.#requests.push(request);
    this.#wake();
  }

  async expect(...lines: readonly string[]): Promise<void> {
    await until(() => this.received.length >= lines.length, `${lines.length} messages`);
    expect(this.received.splice(0)).toEqual(lines);
  }

  close(): void {
    this.#end.abort();
  }
}

function show({ watchId, created, canceled, compactRevision, cancelReason, events }: WatchResponse): string {
  const parts = [
    created ? "created" : "",
    canceled ? "canceled" : "",
    compactRevision === 0n ? "" : `compacted ${compactRevision}`,
    cancelReason,
    ...events.flatMap(({ kv, prevKv, type }) => [
      `${type === 0 ? "put" : "delete"} ${Buffer.from(kv!.key)}`,
      prevKv === undefined ? "" : `was ${Buffer.from(prevKv.value)}`,
    ]),
  ];
  return [watchId, ...parts.filter((part) => part !== "")].join(" ");
}

const create = (key: string, options: object = {}): WatchRequestInit => ({
  requestUnion: { case: "createRequest", value: { key: bytes(key), ...options } },
});

const cancel = (watchId: bigint): WatchRequestInit => ({
  requestUnion: { case: "cancelRequest", value: { watchId } },
});

describe.each([true, false])("etcd's streams (fast path: %s)", (fastPath) => {
  let etcd: EtcdHarness;
  beforeAll(async () => {
    etcd = await startEtcdHarness({ fastPath });
  });
  afterAll(() => etcd.close());

  it("creates, refuses and cancels watches in the order of the requests", async () => {
    await etcd.kv.deleteRange({ key: bytes("a") });
    const stream = new WatchStream(
      etcd,
      create("a"),
      create("b", { watchId: 7n }),
      create("c", { watchId: 7n }),
    );
    await stream.expect(
      "0 created",
      "7 created",
      "-1 created canceled mvcc: duplicate watch ID provided on the WatchStream",
    );
    await etcd.kv.put({ key: bytes("b") });
    await stream.expect("7 put b");
    stream.send({ requestUnion: { case: "cancelRequest", value: { watchId: 7n } } });
    await stream.expect("7 canceled");
    await etcd.kv.put({ key: bytes("b") });
    await etcd.kv.deleteRange({ key: bytes("a") });
    await etcd.kv.put({ key: bytes("a") });
    await stream.expect("0 put a");
    stream.send({ requestUnion: { case: "progressRequest", value: {} } });
    await stream.expect("-1");
    stream.close();
  });

  it("sends the previous value with a put and with a delete, which Kubernetes needs", async () => {
    const key = bytes("previous");
    const stream = new WatchStream(etcd, create("previous", { prevKv: true }));
    onTestFinished(() => stream.close());
    await stream.expect("0 created");
    await etcd.kv.put({ key, value: bytes("first") });
    await stream.expect("0 put previous");
    await etcd.kv.put({ key, value: bytes("second") });
    await stream.expect("0 put previous was first");
    await etcd.kv.deleteRange({ key });
    await stream.expect("0 delete previous was second");
  });

  it("skips the ids that the caller has chosen when it assigns one", async () => {
    const stream = new WatchStream(etcd, create("a", { watchId: 1n }), create("b"), create("c"));
    await stream.expect("1 created", "0 created", "2 created");
    stream.close();
  });

  it("takes ids of 64 bits for watches", async () => {
    const ids = [2n ** 60n, 2n ** 60n + 1n];
    const stream = new WatchStream(etcd, ...ids.map((watchId, at) => create("ab"[at]!, { watchId })));
    await stream.expect(...ids.map((id) => `${id} created`));
    await etcd.kv.put({ key: bytes("b") });
    await stream.expect(`${ids[1]} put b`);
    stream.send({ requestUnion: { case: "cancelRequest", value: { watchId: ids[1]! } } });
    await stream.expect(`${ids[1]} canceled`);
    stream.close();
  });

  it("sends two messages for a watch whose start is compacted", async () => {
    const { header } = await etcd.kv.put({ key: bytes("a") });
    const { revision } = header!;
    await etcd.kv.compact({ revision });
    const stream = new WatchStream(etcd, create("a", { startRevision: revision - 1n }));
    await stream.expect("0 created", `0 canceled compacted ${revision}`);
    stream.close();
  });

  it.each([
    ["cancelled", [create("a"), cancel(0n)], ["0 created", "0 canceled"]],
    [
      "refused",
      [create("b", { rangeEnd: bytes("a") })],
      ["-1 created canceled mvcc: watcher range is empty"],
    ],
    ["compacted", [create("a", { startRevision: 1n })], ["0 created", expect.stringContaining("compacted")]],
  ])(
    "ends a stream without further requests whose watch was %s, because jetcd leaves it open",
    async (_, requests, expected) => {
      const { revision } = (await etcd.kv.put({ key: bytes("a") })).header!;
      await etcd.kv.compact({ revision });
      const received: string[] = [];
      const receive = async () => {
        for await (const response of etcd.watch.watch(createAsyncIterable(requests)))
          received.push(show(response));
      };
      await expect(receive()).rejects.toMatchObject({
        code: Code.Canceled,
        rawMessage: "etcdserver: watch canceled",
      });
      expect(received).toEqual(expected);
    },
  );

  it("keeps a stream without further requests while it has a watch", async () => {
    const end = new AbortController();
    const requests = createAsyncIterable([create("a"), create("b"), cancel(0n)]);
    const responses = etcd.watch.watch(requests, { signal: end.signal })[Symbol.asyncIterator]();
    for (let count = 0; count < 3; count++) await responses.next();
    await etcd.kv.put({ key: bytes("b") });
    expect(show((await responses.next()).value)).toBe("1 put b");
    end.abort();
  });

  it("forgets the id of the oldest of a thousand watches whose history is compacted", async () => {
    const { revision } = (await etcd.kv.put({ key: bytes("a") })).header!;
    await etcd.kv.compact({ revision });
    const stream = new WatchStream(etcd);
    for (let id = 1n; id <= 1001n; id++) {
      stream.send(create("a", { watchId: id, startRevision: 1n }));
    }
    await until(() => stream.received.length === 2002, "all have ended");
    stream.received.length = 0;
    stream.send(create("a", { watchId: 2n }));
    stream.send(create("a", { watchId: 1n }));
    await stream.expect(
      "-1 created canceled mvcc: duplicate watch ID provided on the WatchStream",
      "1 created",
    );
    stream.close();
  });

  it("renews leases in order, and returns 0 for an ended lease", async () => {
    const { ID } = await etcd.lease.leaseGrant({ TTL: 60n });
    const requests = (async function* () {
      yield { ID };
      yield { ID: 99n };
    })();
    const ttls: bigint[] = [];
    for await (const { TTL } of etcd.lease.leaseKeepAlive(requests)) ttls.push(TTL);
    expect(ttls).toEqual([60n, 0n]);
  });

  it("gives the response to a renewal a header, which Go's client passes on to programs", async () => {
    const { ID, header } = await etcd.lease.leaseGrant({ TTL: 60n });
    const renewals = etcd.lease.leaseKeepAlive(createAsyncIterable([{ ID }]));
    const clusterIds: (bigint | undefined)[] = [];
    for await (const renewal of renewals) clusterIds.push(renewal.header?.clusterId);
    expect(clusterIds).toEqual([header!.clusterId]);
  });

  it("ends and refuses streams of renewals that require a leader at a member that is cut off", async () => {
    const { ID } = await etcd.lease.leaseGrant({ TTL: 60n });
    const done = Promise.withResolvers<void>();
    async function* requests() {
      yield { ID };
      await done.promise;
    }
    const open = (headers: Record<string, string>) =>
      etcd.lease.leaseKeepAlive(requests(), { headers })[Symbol.asyncIterator]();
    const idle = open({ hasleader: "true" });
    expect(await idle.next()).toMatchObject({ value: { TTL: 60n } });
    etcd.cutOff(true);
    try {
      await expect(open({ hasleader: "true" }).next()).rejects.toThrow("etcdserver: no leader");
      await expect(idle.next()).rejects.toThrow("etcdserver: no leader");
      expect(await open({}).next()).toMatchObject({ value: { TTL: 60n } });
    } finally {
      etcd.cutOff(false);
      done.resolve();
    }
  });

  it("gives a lock to one caller after another, and skips disconnected callers", async () => {
    const name = bytes("lock");
    const first = await etcd.lock.lock({ name });
    const gone = new AbortController();
    const waiting = etcd.lock.lock({ name }, { signal: gone.signal }).catch(() => "gone");
    const queued = async () => Number((await etcd.kv.range({ key: name, rangeEnd: bytes("locl") })).count);
    await until(async () => (await queued()) === 2, "the second waits");
    const third = etcd.lock.lock({ name });
    await until(async () => (await queued()) === 3, "the third waits");
    gone.abort();
    expect(await waiting).toBe("gone");
    await until(async () => (await queued()) === 2, "the second has left the queue");
    await etcd.lock.unlock({ key: first.key });
    await etcd.lock.unlock({ key: (await third).key });
    expect(await queued()).toBe(0);
  });

  it("shows each leader of an election and each value that it proclaims", async () => {
    const name = bytes("election");
    const { leader } = await etcd.election.campaign({ name, value: bytes("one") });
    const seen: string[] = [];
    const end = new AbortController();
    const observing = (async () => {
      for await (const { kv } of etcd.election.observe({ name }, { signal: end.signal })) {
        seen.push(Buffer.from(kv!.value).toString());
      }
    })().catch(() => {});
    await until(() => seen.length === 1, "the leader is seen");
    await etcd.election.proclaim({ leader: leader!, value: bytes("uno") });
    const next = etcd.election.campaign({ name, value: bytes("two") });
    await etcd.election.resign({ leader: leader! });
    await next;
    await until(() => seen.length === 3, "the next leader is seen");
    expect(seen).toEqual(["one", "uno", "two"]);
    end.abort();
    await observing;
  });
});

it("Lock and Campaign are not logged as slow, because they wait for other callers", async () => {
  const slow: unknown[] = [];
  const log = new ReplicaEvents({ level: "warn", write: (_, { method }) => slow.push(method) });
  const intake = new RequestIntake({ random: Math.random });
  const etcd = await startEtcdHarness({ requests: new RequestLog({ intake, log, slowRequestMs: 0 }) });
  onTestFinished(() => etcd.close());
  await etcd.election.campaign({ name: bytes("election") });
  const { key } = await etcd.lock.lock({ name: bytes("lock") });
  await etcd.lock.unlock({ key });
  await until(() => slow.length > 0, "a call is logged");
  expect(slow).toEqual(["v3lockpb.Lock/Unlock"]);
});
