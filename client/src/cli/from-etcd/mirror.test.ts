import { expect, onTestFinished, test, vi } from "vitest";
import type { Client } from "../../client.ts";
import type { LeaseCalls } from "../lease/lease-calls.ts";
import type { EtcdClient } from "./etcd-client.ts";
import type { EtcdRange } from "./etcd-range.ts";
import { LeaseCopies } from "./lease-copies.ts";
import { Mirror } from "./mirror.ts";
import { QueueOrder } from "./queue-order.ts";

test.each([
  ["renews its lease and writes nothing", 60_000n, []],
  ["writes it again if its lease has expired in rstore since the scan began", 0n, ["a", "b"]],
])("a copy that finds a key in rstore %s", async (_, ttlMs, written) => {
  async function* keys() {
    for (const key of ["a", "b"]) yield { key: Buffer.from(key), value: Buffer.from("1"), lease: 7n };
  }
  const puts: string[] = [];
  const keyspace = {
    scan: keys,
    put: async (key: Uint8Array) => ({ revision: BigInt(puts.push(Buffer.from(key).toString())) }),
  };
  const leases = new LeaseCopies(
    { call: async () => ({ TTL: 60n, grantedTTL: 60n }) } as unknown as EtcdClient,
    { keepAlive: async () => ttlMs, grant: async () => ({ ttlMs: 60_000n }) } as unknown as LeaseCalls,
    { isSameStore: false },
  );
  const mirror = new Mirror({
    range: { keys } as unknown as EtcdRange,
    client: { prefix: () => keyspace } as unknown as Client,
    destination: new Uint8Array(0),
    leases,
    deleteExtra: false,
    patienceMs: 1_000,
    onSilence: () => {},
  });
  expect(await mirror.copy(2n, () => {})).toMatchObject({ keys: 2, written: written.length });
  expect({ puts, ttlMs: leases.ttlLeastMs }).toEqual({ puts: written, ttlMs: 60_000 });
});

test("a write of a copy does not keep its whole page in memory", async () => {
  const page = new Uint8Array(1_000);
  async function* keys() {
    yield { key: page.subarray(0, 1), value: page.subarray(1, 3), lease: 0n, modRevision: 2n };
  }
  const sizes: number[] = [];
  async function put(key: Uint8Array, value: Uint8Array): Promise<object> {
    sizes.push(key.buffer.byteLength, value.buffer.byteLength);
    return { revision: 1n };
  }
  await new Mirror({
    range: { keys } as unknown as EtcdRange,
    client: { prefix: () => ({ put, scan: async function* () {} }) } as unknown as Client,
    destination: new Uint8Array(0),
    leases: {} as LeaseCopies,
    deleteExtra: false,
    patienceMs: 60_000,
    onSilence: () => {},
  }).copy(2n, () => {});
  expect(sizes).toEqual([1, 2]);
});

test.each(["get", "put", "delete"])("a follower reports that its %s waits for rstore", async (method) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const answer = Promise.withResolvers<object>();
  const atOnce = async () => ({ revision: 1n });
  const keyspace = { get: atOnce, put: atOnce, delete: atOnce, [method]: () => answer.promise };
  const onSilence = vi.fn();
  const window = new Mirror({
    range: {} as EtcdRange,
    client: { prefix: () => keyspace } as unknown as Client,
    destination: new Uint8Array(0),
    leases: {} as LeaseCopies,
    deleteExtra: false,
    patienceMs: 60_000,
    onSilence,
  }).window();
  const key = Buffer.from("a");
  await window.add(1, { key, value: key, lease: 0n, isDeleted: method === "delete" });
  await vi.advanceTimersByTimeAsync(21_000);
  expect(onSilence).toHaveBeenCalledTimes(2);
  answer.resolve({ revision: 1n });
  await window.settled();
  expect(vi.getTimerCount()).toBe(0);
});

/**
 * Reorders a queue that rstore has in reverse. The store applies all waiting writes in one flush, in the order that
 * `arrange` returns. Resolves to the number of flushes, and to the keys in the order in which they were created.
 */
async function reorderQueue(leases: readonly bigint[], arrange: <T>(writes: T[]) => T[]) {
  const stored = new Set(leases.toReversed().map((lease) => `queue/${lease}`));
  const waiting: (() => void)[] = [];
  let [revision, flushes] = [0n, 0];
  function flush(): void {
    flushes++;
    for (const apply of arrange(waiting.splice(0))) apply();
  }
  function write(change: () => unknown): Promise<object> {
    if (waiting.length === 0) setImmediate(flush);
    return new Promise((resolve) => {
      waiting.push(() => {
        change();
        resolve({ revision: ++revision });
      });
    });
  }
  const keyspace = {
    put: (key: Uint8Array) => write(() => stored.add(Buffer.from(key).toString())),
    delete: (key: Uint8Array) => write(() => stored.delete(Buffer.from(key).toString())),
  };
  const queues = new QueueOrder();
  for (const lease of leases) {
    const key = Buffer.from(`queue/${lease}`);
    queues.add({ key, value: key, lease, createRevision: lease, modRevision: lease }, 10_000n - lease);
  }
  await new Mirror({
    range: {} as EtcdRange,
    client: { prefix: () => keyspace } as unknown as Client,
    destination: new Uint8Array(0),
    leases: { ensure: async () => true } as unknown as LeaseCopies,
    deleteExtra: false,
    patienceMs: 60_000,
    onSilence: () => {},
  }).reorder(queues, () => {});
  return { flushes, order: [...stored] };
}

const manyLeases = Array.from({ length: 1_000 }, (_, at) => BigInt(1_000 + at));

test("the keys of a long queue share their flushes when they are created again", async () => {
  const { flushes, order } = await reorderQueue(manyLeases, (writes) => writes);
  expect(order).toEqual(manyLeases.map((lease) => `queue/${lease}`));
  expect(flushes).toBeLessThan(50);
});

test("a queue gets its order although rstore applies concurrent writes in another one", async () => {
  const { order } = await reorderQueue(manyLeases, (writes) => writes.toReversed());
  expect(order).toEqual(manyLeases.map((lease) => `queue/${lease}`));
});
