import { Code, ConnectError } from "@connectrpc/connect";
import { Event_EventType } from "@rstore/proto/etcd/kv";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { PutWindow } from "../copy/put-window.ts";
import { CompactedError } from "./etcd-client.ts";
import type { EtcdRange } from "./etcd-range.ts";
import { Follower } from "./follow.ts";
import type { Change } from "./mirror.ts";

/** Gets the requests of a watch, and the number of the watch, from 1. */
type Watch = (requests: AsyncIterable<unknown>, attempt: number) => AsyncGenerator<object>;

/** An etcd whose client retries an unavailable watch until its deadline. */
function etcdWith(watch: Watch, reads: object = {}): EtcdRange {
  let attempts = 0;
  const client = {
    watch: (requests: AsyncIterable<unknown>) => watch(requests, ++attempts),
    trafficMeter: () => () => true,
    async recover(error: unknown, endMs: number): Promise<void> {
      if (ConnectError.from(error).code !== Code.Unavailable || performance.now() > endMs) throw error;
    },
  };
  return { client, bounds: {}, name: (kv: object) => kv, ...reads } as unknown as EtcdRange;
}

/** An etcd at a revision, whose watch is created and then silent, as behind etcd's gRPC proxy. */
function silentEtcd(
  revision: bigint,
  changes: () => AsyncGenerator<object> = async function* () {},
): EtcdRange {
  const watch: Watch = async function* (requests) {
    yield createdAt(revision);
    for await (const _ of requests);
    throw new ConnectError("This operation was aborted", Code.Canceled);
  };
  return etcdWith(watch, { revision: async () => revision, changes });
}

const progressAt = (revision: bigint): object => ({ header: { revision }, events: [] });
const createdAt = (revision: bigint): object => ({ ...progressAt(revision), created: true });
const refusedConnection = new ConnectError("connect ECONNREFUSED", Code.Unavailable);

const putAt = (revision: bigint): object => changeAt(revision, Event_EventType.PUT);

function changeAt(revision: bigint, type: Event_EventType): object {
  return { header: { revision }, events: [eventOf("k", revision, type)] };
}

function eventOf(key: string, modRevision: bigint, type = Event_EventType.PUT): object {
  return { type, kv: { key: Buffer.from(key), value: Buffer.from("v"), lease: 0n, modRevision } };
}

/** The keys in the order in which a follower writes them, from revision 2 up to `revision`. */
async function keysWritten(range: EtcdRange, revision: bigint): Promise<string[]> {
  const keys: string[] = [];
  const window = new PutWindow<Change>(async ({ key }) => void keys.push(Buffer.from(key).toString()));
  await runUntil(new Follower(range, window, 2n), revision);
  return keys;
}

function followerOf(range: EtcdRange, revision: bigint, put = async (): Promise<void> => {}): Follower {
  return new Follower(range, new PutWindow<Change>(put), revision);
}

function runUntil(follower: Follower, revision?: bigint): Promise<void> {
  return follower.run(
    () => revision,
    () => false,
  );
}

test("a follower that compaction ends has no put under way, which could replace a newer value", async () => {
  const order: string[] = [];
  const held = Promise.withResolvers<void>();
  const range = etcdWith(async function* () {
    yield putAt(3n);
    yield { canceled: true, compactRevision: 5n, cancelReason: "compacted" };
  });
  const follower = followerOf(range, 2n, async () => {
    await held.promise;
    order.push("put");
  });
  const ended = runUntil(follower).catch((error: unknown) => {
    order.push("end");
    return error;
  });
  setImmediate(held.resolve);
  expect(await ended).toBeInstanceOf(CompactedError);
  expect(order).toEqual(["put", "end"]);
});

test("a follower skips to the newest value of a key that changes faster than rstore writes", async () => {
  const written: bigint[] = [];
  const range = etcdWith(async function* () {
    for (let revision = 3n; revision <= 100n; revision++) yield putAt(revision);
  });
  const window = new PutWindow<Change & { modRevision?: bigint }>(async ({ modRevision }) => {
    // All messages of the watch arrive before this turn of the event loop ends.
    await new Promise(setImmediate);
    written.push(modRevision!);
  });
  await runUntil(new Follower(range, window, 2n), 100n);
  expect(written).toEqual([3n, 4n, 100n]);
});

test("a follower writes all keys of a revision that etcd splits into two messages", async () => {
  const header = { revision: 3n };
  const range = etcdWith(async function* () {
    yield { header, events: [eventOf("a", 3n)], fragment: true };
    yield { header, events: [eventOf("b", 3n)] };
  });
  expect(await keysWritten(range, 3n)).toEqual(["a", "b"]);
});

test("a follower goes on after a message whose header is ahead of its changes", async () => {
  const header = { revision: 4n };
  const range = etcdWith(async function* () {
    yield { header, events: [eventOf("a", 3n)] };
    yield { header, events: [eventOf("b", 4n)] };
  });
  expect(await keysWritten(range, 4n)).toEqual(["a", "b"]);
});

test("a follower writes the keys of one message in the order of their last changes", async () => {
  const range = etcdWith(async function* () {
    yield { header: { revision: 5n }, events: [eventOf("a", 3n), eventOf("b", 4n), eventOf("a", 5n)] };
  });
  expect(await keysWritten(range, 5n)).toEqual(["b", "a"]);
});

test("a follower says why etcd does not answer, until it answers again", async () => {
  const range = etcdWith(async function* (_, attempt) {
    if (attempt === 1) throw refusedConnection;
    yield* [createdAt(3n), putAt(4n)];
  });
  const follower = followerOf(range, 2n);
  const problems = new Set<string | undefined>();
  await follower.run(
    () => 4n,
    () => {
      problems.add(follower.problem);
      return false;
    },
  );
  expect([...problems]).toEqual([undefined, expect.stringContaining("ECONNREFUSED")]);
  expect(follower.problem).toBeUndefined();
});

describe("the minute in which a follower reconnects", () => {
  function useFakeClock(): void {
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
  }

  test("begins at each failure, also if etcd was quiet for an hour", async () => {
    useFakeClock();
    const range = etcdWith(async function* (_, attempt) {
      yield createdAt(2n);
      vi.advanceTimersByTime(3_600_000);
      if (attempt < 3) throw refusedConnection;
      yield putAt(3n);
    });
    await expect(runUntil(followerOf(range, 2n), 3n)).resolves.toBeUndefined();
  });

  test("ends if etcd refuses every watch", async () => {
    useFakeClock();
    const range = etcdWith(async function* (_, attempt) {
      if (attempt > 10) throw new Error("too many attempts");
      vi.advanceTimersByTime(10_000);
      yield { ...createdAt(2n), canceled: true, compactRevision: 0n, cancelReason: "permission denied" };
    });
    await expect(runUntil(followerOf(range, 2n))).rejects.toThrow("permission denied");
  });
});

test("a progress answer of a broken watch does not count, since an old etcd sends it too early", async () => {
  const range = etcdWith(async function* (_, attempt) {
    yield createdAt(3n);
    yield attempt === 1 ? progressAt(3n) : putAt(3n);
  });
  const follower = followerOf(range, 2n);
  await runUntil(follower, 3n);
  expect(follower.changes).toBe(1);
});

test("a follower that writes one change is one revision behind, also after revisions of other keys", async () => {
  const held = Promise.withResolvers<void>();
  const range = etcdWith(async function* () {
    yield* [createdAt(900n), progressAt(999n), progressAt(999n), putAt(1_000n)];
  });
  const follower = followerOf(range, 900n, () => held.promise);
  const run = runUntil(follower, 1_000n);
  await vi.waitUntil(() => follower.received === 1_000n);
  expect(follower.behind).toBe(1n);
  held.resolve();
  await run;
  expect(follower.behind).toBe(0n);
});

test("a follower on a saturated connection counts the revisions that its watch has not reported yet", async () => {
  const watch: Watch = async function* (requests) {
    yield* [createdAt(2n), putAt(3n)];
    for await (const _ of requests);
  };
  const follower = followerOf(etcdWith(watch, { revision: async () => 50n }), 2n);
  await follower.run(
    () => undefined,
    () => follower.newest === 50n,
  );
  expect(follower.behind).toBe(47n);
}, 30_000);

test("a follower that waits for rstore counts the revisions that etcd has made meanwhile", async () => {
  const held = Promise.withResolvers<void>();
  const watch: Watch = async function* () {
    yield* [createdAt(2n), putAt(3n), putAt(4n)];
  };
  const range = etcdWith(watch, { revision: async () => 50n });
  range.client.trafficMeter = () => () => false;
  const follower = followerOf(range, 2n, () => held.promise);
  const isCounted = (): boolean => follower.newest === 50n;
  const run = follower.run(() => undefined, isCounted);
  await vi.waitUntil(isCounted, { timeout: 25_000 });
  expect(follower.behind).toBe(48n);
  held.resolve();
  await run;
}, 30_000);

test("a follower reads from etcd while its watch is quiet, so that a stalled member is noticed", async () => {
  const range = silentEtcd(2n);
  range.client.trafficMeter = () => () => false;
  const read = vi.spyOn(range, "revision");
  await followerOf(range, 2n).run(
    () => undefined,
    () => read.mock.calls.length > 0,
  );
  expect(read).toHaveBeenCalled();
}, 30_000);

test("without progress answers, a follower ends when the last revisions changed none of its keys", async () => {
  let reads = 0;
  const range = silentEtcd(9n, async function* () {
    if (++reads === 1) yield { key: Buffer.from("not received yet") };
  });
  const follower = followerOf(range, 2n);
  await runUntil(follower, 9n);
  expect({ reads, problem: follower.problem }).toEqual({ reads: 2, problem: undefined });
});

describe.concurrent("a key that etcd creates and deletes in the last revisions does not stay in rstore", () => {
  const deleteAt = (revision: bigint): object => changeAt(revision, Event_EventType.DELETE);

  /** Follows revisions 3 to 5. Revision 3 changes another key. Resolves to whether rstore has the key "k". */
  async function hasKey(
    watch: Watch,
    onRead: () => void,
    held?: Promise<void>,
    beforeRead?: () => Promise<void>,
  ): Promise<boolean> {
    const keys = new Set<string>();
    const window = new PutWindow<Change>(async ({ key, isDeleted }) => {
      await held;
      keys[isDeleted ? "delete" : "add"](Buffer.from(key).toString());
    });
    await window.add(3, { key: Buffer.from("other"), value: Buffer.from("v"), lease: 0n, isDeleted: false });
    async function revision(): Promise<bigint> {
      await beforeRead?.();
      // The comparison of revisions 3 and 5 ends within this turn of the event loop.
      setImmediate(onRead);
      return 5n;
    }
    await runUntil(
      new Follower(etcdWith(watch, { revision, changes: async function* () {} }), window, 3n),
      5n,
    );
    return keys.has("k");
  }

  test("if its put waits for rstore", async () => {
    const read = Promise.withResolvers<void>();
    const watch: Watch = async function* () {
      yield* [putAt(4n), deleteAt(5n)];
    };
    expect(await hasKey(watch, read.resolve, read.promise)).toBe(false);
  }, 30_000);

  test("if its put arrives while these revisions are compared", async () => {
    const [reading, taken, read] = Array.from({ length: 3 }, () => Promise.withResolvers<void>());
    const watch: Watch = async function* () {
      await reading!.promise;
      setImmediate(taken!.resolve);
      yield* [putAt(4n), deleteAt(5n)];
    };
    function beforeRead(): Promise<void> {
      reading!.resolve();
      return taken!.promise;
    }
    expect(await hasKey(watch, read!.resolve, read!.promise, beforeRead)).toBe(false);
  }, 30_000);

  test("if the watch reports it after these revisions were skipped", async () => {
    const read = Promise.withResolvers<void>();
    const watch: Watch = async function* () {
      await read.promise;
      yield* [putAt(4n), deleteAt(5n)];
    };
    expect(await hasKey(watch, read.resolve)).toBe(false);
  }, 30_000);
});

test("a change that waits for rstore does not keep its whole message in memory", async () => {
  const message = new Uint8Array(1_000);
  const kv = { key: message.subarray(0, 1), value: message.subarray(1, 3), lease: 0n, modRevision: 3n };
  const range = etcdWith(async function* () {
    yield { events: [{ type: Event_EventType.PUT, kv }] };
  });
  const sizes: number[] = [];
  const window = new PutWindow<Change>(async ({ key, value }) => {
    sizes.push(key.buffer.byteLength, value.buffer.byteLength);
  });
  await runUntil(new Follower(range, window, 2n), 3n);
  expect(sizes).toEqual([1, 2]);
});

test("without progress answers, a follower reports that its revision is compacted", async () => {
  const range = silentEtcd(9n, () => {
    throw new CompactedError();
  });
  const run = runUntil(followerOf(range, 2n), 9n);
  await expect(run).rejects.toBeInstanceOf(CompactedError);
});

test("a follower ends when a write fails, also if etcd changes nothing more", async () => {
  const window = new PutWindow<Change>(() => Promise.reject(new Error("the store is full")));
  await window.add(3, { key: Buffer.from("k"), value: Buffer.from("v"), lease: 0n, isDeleted: false });
  const run = runUntil(new Follower(silentEtcd(3n), window, 3n));
  await expect(run).rejects.toThrow("the store is full");
});

test("a follower ends when etcd has gone back to an earlier revision", async () => {
  const run = runUntil(followerOf(silentEtcd(2n), 40n));
  await expect(run).rejects.toThrow("went back from revision 40 to 2");
});
