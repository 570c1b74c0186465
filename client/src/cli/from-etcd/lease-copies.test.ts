import { expect, onTestFinished, test, vi } from "vitest";
import type { LeaseCalls } from "../lease/lease-calls.ts";
import type { EtcdClient } from "./etcd-client.ts";
import { LeaseCopies } from "./lease-copies.ts";

const alive = { TTL: 1n, grantedTTL: 1n };

test("a copy is renewed while etcd's answer about its original is late, and no longer after the original has ended", async () => {
  const late = Promise.withResolvers<object>();
  const call = vi.fn(() => late.promise).mockResolvedValueOnce(alive);
  const keepAliveAll = vi.fn(async () => [10n]);
  const rstore = { keepAlive: async () => 10n, keepAliveAll } as unknown as LeaseCalls;
  const leases = new LeaseCopies({ call } as unknown as EtcdClient, rstore, { isSameStore: false });
  await leases.ensure(7n);
  const ending = new AbortController();
  const tending = leases.tend(ending.signal);
  await vi.waitUntil(() => keepAliveAll.mock.calls.length >= 2, { timeout: 10_000 });
  late.resolve({ TTL: -1n });
  await vi.waitUntil(() => leases.ttlLeastMs === undefined, { timeout: 10_000 });
  ending.abort();
  await tending;
  expect(leases.takeLost()).toBe(false);
}, 30_000);

test("a lease exists in its last second, for which etcd reports a TTL of 0", async () => {
  const etcd = { call: async () => ({ TTL: 0n, grantedTTL: 5n }) } as unknown as EtcdClient;
  expect(await new LeaseCopies(etcd, {} as LeaseCalls, { isSameStore: false }).exists(7n)).toBe(true);
});

test.each([
  ["is revoked if it has no keys", [], false, 1],
  ["stays if it has keys", [Buffer.from("k")], false, 0],
  ["stays if the original was granted again", [], true, 0],
])("a copy whose original has ended %s", async (_, keys, isGrantedAgain, revokes) => {
  const call = vi
    .fn()
    .mockResolvedValueOnce(alive)
    .mockResolvedValueOnce({ TTL: -1n })
    .mockResolvedValue(alive);
  const revoke = vi.fn();
  const rstore = {
    keepAlive: async () => 10n,
    get: async () => ({ keys }),
    revoke,
  } as unknown as LeaseCalls;
  const leases = new LeaseCopies({ call } as unknown as EtcdClient, rstore, { isSameStore: false });
  await leases.ensure(7n);
  await leases.renewAll();
  if (isGrantedAgain) await leases.ensure(7n);
  await leases.revokeEnded();
  expect(revoke).toHaveBeenCalledTimes(revokes);
});

/** Copies of 250 leases in a store that answers no renewal until the test ends. */
async function copiesOnSlowDisks(call: () => Promise<object>) {
  const flushed = Promise.withResolvers<void>();
  onTestFinished(() => flushed.resolve());
  const asked = new Set<bigint>();
  async function keepAliveAll(ids: readonly bigint[]): Promise<bigint[]> {
    for (const id of ids) asked.add(id);
    await flushed.promise;
    return ids.map(() => 10n);
  }
  const rstore = { keepAlive: async () => 10n, keepAliveAll } as unknown as LeaseCalls;
  const etcd = { call: async (): Promise<object> => alive };
  const leases = new LeaseCopies(etcd as unknown as EtcdClient, rstore, { isSameStore: false });
  for (let id = 1n; id <= 250n; id++) await leases.ensure(id);
  etcd.call = call;
  return { leases, asked };
}

test("the renewals of many copies don't wait for each other", async () => {
  const { leases, asked } = await copiesOnSlowDisks(async () => alive);
  void leases.renewAll();
  await expect.poll(() => asked.size, { timeout: 10_000 }).toBe(250);
}, 30_000);

test("the renewals of many copies don't wait for each other while etcd's answers are late", async () => {
  const { leases, asked } = await copiesOnSlowDisks(() => new Promise(() => {}));
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  // All copies are overdue at the first check.
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  vi.advanceTimersByTime(3_600_000);
  void leases.tend(ending.signal);
  await expect.poll(() => asked.size, { timeout: 10_000 }).toBe(250);
}, 30_000);
