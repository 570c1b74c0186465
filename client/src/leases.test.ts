import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Calls } from "./calls.ts";
import { timeoutText } from "./error-texts.ts";
import { RstoreError } from "./errors.ts";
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

test("the TTL of a lease that was granted late counts from the request of its first renewal", async () => {
  const unary = async ({ name }: { name: string }) => {
    const isRenewal = name === "KeepAlive";
    vi.advanceTimersByTime(isRenewal ? 1_000 : 3_000);
    return isRenewal ? { ttlMs: [4_000n] } : { lease: 1n, ttlMs: 4_000n };
  };
  const calls = { unary, limits: { timeoutMs: 5_000 }, closed: new AbortController().signal };
  expect((await new Leases(calls as unknown as Calls).grant({ ttlMs: 4_000 })).remainingMs).toBe(3_000);
});

test("a lease that ended before its grant was answered is replaced by another", async () => {
  expect((await leases([1n]).grant({ ttlMs: 4_000 })).id).toBe(2n);
});

test("the timeout of a call includes the leases that ended meanwhile", async () => {
  await expect(leases([1n, 2n, 3n, 4n]).grant({ ttlMs: 4_000 })).rejects.toThrow("too late");
});

interface Attempt {
  readonly timeoutMs: number;
  readonly pick: (nowMs: number) => string;
}

/** Grants leases of 9 s. `answerAfterMs` returns the time that a member needs for a renewal, which fails at its timeout. */
function slowCluster(answerAfterMs: (member: string) => number) {
  const attempts: Attempt[] = [];
  const unary = async ({ name }: { name: string }, _: unknown, attempt: Attempt) => {
    if (name !== "KeepAlive") return { lease: 1n, ttlMs: 9_000n };
    attempts.push(attempt);
    const neededMs = answerAfterMs(attempt.pick(0));
    // The timers are fake, so the answer comes when the test advances the clock.
    const answered = Promise.withResolvers<void>();
    setTimeout(answered.resolve, Math.min(neededMs, attempt.timeoutMs));
    await answered.promise;
    if (neededMs > attempt.timeoutMs) throw new Error("too late");
    return { ttlMs: [9_000n] };
  };
  const endpoints = { forLeader: () => "leader", otherThan: () => "follower" };
  const calls = { unary, endpoints, limits: { timeoutMs: 5_000 }, closed: new AbortController().signal };
  return { attempts, leases: new Leases(calls as unknown as Calls) };
}

test.each([0, 3_500, 5_800])("a lease of 9 s lives by one renewal in 3 s if each takes %d ms", async (ms) => {
  const { attempts, leases } = slowCluster(() => ms);
  const lease = await leases.grant({});
  await vi.advanceTimersByTimeAsync(92_000);
  expect(lease.signal.aborted).toBe(false);
  expect(attempts).toHaveLength(30);
});

test("a renewal goes to another member while the leader has not answered the previous one", async () => {
  const { leases } = slowCluster((member) => (member === "leader" ? Number.POSITIVE_INFINITY : 10));
  const lease = await leases.grant({});
  await vi.advanceTimersByTimeAsync(90_000);
  expect(lease.signal.aborted).toBe(false);
});

test("the late answer to an earlier renewal does not shorten a lease", async () => {
  const { leases } = slowCluster((member) => (member === "leader" ? 4_000 : 10));
  const lease = await leases.grant({});
  await vi.advanceTimersByTimeAsync(7_500);
  expect(lease.remainingMs).toBeGreaterThan(7_000);
});

test("a lease without answers is lost after its TTL, and its renewals are not retried", async () => {
  const { attempts, leases } = slowCluster(() => Number.POSITIVE_INFINITY);
  const { signal } = await leases.grant({});
  await vi.advanceTimersByTimeAsync(8_999);
  expect(signal.aborted).toBe(false);
  await vi.advanceTimersByTimeAsync(1);
  expect(signal.aborted).toBe(true);
  expect(() => attempts.at(-1)!.pick(0)).toThrow("no more renewals");
  await vi.advanceTimersByTimeAsync(60_000);
  expect(attempts).toHaveLength(2);
});

test("a lease is lost one TTL after its last answered renewal was sent", async () => {
  const { attempts, leases } = slowCluster((): number =>
    attempts.length === 1 ? 1_000 : Number.POSITIVE_INFINITY,
  );
  const { signal } = await leases.grant({});
  while (attempts.length === 0) await vi.advanceTimersToNextTimerAsync();
  await vi.advanceTimersByTimeAsync(8_999);
  expect(signal.aborted).toBe(false);
  await vi.advanceTimersByTimeAsync(1);
  expect(signal.aborted).toBe(true);
});

test("a lease is lost before its TTL has passed if a renewal finds that it has ended", async () => {
  const ended: bigint[] = [];
  const lease = await leases(ended).grant({ ttlMs: 4_000 });
  ended.push(lease.id);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(lease.signal.reason).toMatchObject({ message: "lease 1 has ended, and its keys were deleted" });
});

test("a call that times out after a late grant names its whole timeout", async () => {
  const unary = async ({ name }: { name: string }, _: unknown, { timeoutMs }: Attempt) => {
    if (name === "KeepAlive") throw new RstoreError("deadline-exceeded", timeoutText(timeoutMs));
    vi.advanceTimersByTime(4_900);
    return { lease: 1n, ttlMs: 4_000n };
  };
  const calls = { unary, limits: { timeoutMs: 5_000 }, closed: new AbortController().signal };
  await expect(new Leases(calls as unknown as Calls).grant({})).rejects.toThrow("timeout of 5000 ms");
});
