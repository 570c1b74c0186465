import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Calls } from "./calls.ts";
import { Leases } from "./leases.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Answers requests for leases of 4 s only after 9 s, as after an outage. `ended` has the ids of those that ended by then. */
function leases(ended: readonly bigint[]): Leases {
  let id = 0n;
  const limits = { timeoutMs: 20_000 };
  const unary = async ({ name }: { name: string }, _: unknown, { timeoutMs = limits.timeoutMs }) => {
    if (name === "KeepAlive") return { ttlMs: [ended.includes(id) ? 0n : 4_000n] };
    if (timeoutMs < 9_000) throw new Error("too late");
    vi.advanceTimersByTime(9_000);
    return { lease: ++id, ttlMs: 4_000n };
  };
  return new Leases({ unary, limits, closed: new AbortController().signal } as unknown as Calls);
}

test("a lease whose request waited for longer than its TTL is renewed before a key can be put with it", async () => {
  const lease = await leases([]).grant({ ttlMs: 4_000 });
  expect(lease.remainingMs).toBe(4_000);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(lease.signal.aborted).toBe(false);
});

test("a lease with the default TTL that is granted just before the default timeout needs no further answer", async () => {
  const unary = async ({ name }: { name: string }) => {
    if (name === "KeepAlive") throw new Error("too late");
    vi.advanceTimersByTime(4_900);
    return { lease: 1n, ttlMs: 10_000n };
  };
  const calls = { unary, limits: { timeoutMs: 5_000 }, closed: new AbortController().signal };
  expect((await new Leases(calls as unknown as Calls).grant({})).remainingMs).toBe(5_100);
});

test("a lease that ended before its grant was answered is replaced by another", async () => {
  expect((await leases([1n]).grant({ ttlMs: 4_000 })).id).toBe(2n);
});

test("the timeout of a call includes the leases that ended meanwhile", async () => {
  await expect(leases([1n, 2n, 3n, 4n]).grant({ ttlMs: 4_000 })).rejects.toThrow("too late");
});
