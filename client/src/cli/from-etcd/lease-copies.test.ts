import { expect, test, vi } from "vitest";
import type { LeaseCalls } from "../lease/lease-calls.ts";
import type { EtcdClient } from "./etcd-client.ts";
import { LeaseCopies } from "./lease-copies.ts";

test("a copy is renewed while etcd's answer about its original is late, and no longer after the original has ended", async () => {
  const late = Promise.withResolvers<object>();
  const call = vi.fn(() => late.promise).mockResolvedValueOnce({ TTL: 1n, grantedTTL: 1n });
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
