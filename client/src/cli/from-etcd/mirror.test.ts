import { expect, onTestFinished, test, vi } from "vitest";
import type { Client } from "../../client.ts";
import type { LeaseCalls } from "../lease/lease-calls.ts";
import type { EtcdClient } from "./etcd-client.ts";
import type { EtcdRange } from "./etcd-range.ts";
import { LeaseCopies } from "./lease-copies.ts";
import { Mirror } from "./mirror.ts";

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
    put: async (key: Buffer) => ({ revision: BigInt(puts.push(key.toString())) }),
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
