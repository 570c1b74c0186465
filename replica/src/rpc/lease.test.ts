import { Reason } from "@rstore/proto/rstore/v1/kv";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { type MemberHarness, startMemberHarness } from "./member-harness.ts";
import { detailOf, failureOf, until } from "./rpc-harness.ts";

let harness: MemberHarness;
beforeAll(async () => {
  harness = await startMemberHarness({ limits: { leaseMinTtlMs: 300 } });
});
afterAll(() => harness.close());

const bytes = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);
const isThere = async (key: string) => (await harness.kv.get({ key: bytes(key) })).keyValue !== undefined;

it("the server chooses the id of a lease, and raises a TTL below the minimum", async () => {
  const drawn = await harness.lease.grant({ ttlMs: 1n });
  expect(drawn.ttlMs).toBe(300n);
  expect(drawn.lease).toBeGreaterThan(0n);
  expect(drawn.lease).toBeLessThan(1n << 63n);
  const chosen = await harness.lease.grant({ ttlMs: 60_000n, lease: 5n });
  expect(chosen).toMatchObject({ lease: 5n, ttlMs: 60_000n });
  const error = await failureOf(harness.lease.grant({ ttlMs: 1n, lease: 5n }));
  expect(detailOf(error)).toMatchObject({ reason: Reason.LEASE_EXISTS });
  await harness.lease.revoke({ lease: 5n });
});

it("GetLease returns the keys and the remaining time, and the keys are deleted with the lease", async () => {
  const { lease } = await harness.lease.grant({ ttlMs: 60_000n });
  for (const key of ["k/1", "k/2", "k/3"]) await harness.kv.put({ key: bytes(key), lease });
  await harness.kv.put({ key: bytes("k/3") });
  const shown = await harness.lease.getLease({ lease, keys: true });
  expect(shown).toMatchObject({ ttlMs: 60_000n, keys: [bytes("k/1"), bytes("k/2")], more: false });
  expect(shown.remainingMs).toBeGreaterThan(30_000n);
  expect(shown.remainingMs).toBeLessThanOrEqual(60_000n);
  const rest = await harness.lease.getLease({ lease, keys: true, afterKey: bytes("k/1") });
  expect(rest.keys).toEqual([bytes("k/2")]);
  const tooLong = harness.lease.getLease({ lease, keys: true, afterKey: new Uint8Array(5000) });
  expect(detailOf(await failureOf(tooLong))).toMatchObject({ reason: Reason.INVALID_ARGUMENT });

  const { revision } = (await harness.kv.get({ key: bytes("k/1") })).header!;
  const revoked = await harness.lease.revoke({ lease });
  expect(revoked).toMatchObject({ deleted: 2n, revision: revision + 1n });
  expect([await isThere("k/1"), await isThere("k/3")]).toEqual([false, true]);
  for (const call of [harness.lease.getLease({ lease }), harness.lease.revoke({ lease })]) {
    expect(detailOf(await failureOf(call))).toMatchObject({ reason: Reason.LEASE_NOT_FOUND });
  }
});

it("leases are listed in pages", async () => {
  const ids = [11n, 12n, (1n << 64n) - 1n];
  for (const lease of ids) await harness.lease.grant({ ttlMs: 60_000n, lease });
  const first = await harness.lease.listLeases({ after: 10n, limit: 1 });
  expect(first).toMatchObject({ leases: [11n], more: true });
  const all = await harness.lease.listLeases({ after: 11n });
  expect(all.leases).toEqual(expect.arrayContaining(ids.slice(1)));
  expect(all.more).toBe(false);
  expect((await harness.lease.listLeases({ after: ids[2]! })).leases).toEqual([]);
  for (const lease of ids) await harness.lease.revoke({ lease });
});

it("many leases are renewed together, and the response reports ended leases", async () => {
  const ids = [21n, 22n, 23n];
  for (const lease of ids) await harness.lease.grant({ ttlMs: 60_000n, lease });
  const before = harness.member.machine.appliedIndex;
  const { ttlMs } = await harness.lease.keepAlive({ leases: [21n, 99n, 22n, 23n] });
  expect(ttlMs).toEqual([60_000n, 0n, 60_000n, 60_000n]);
  // One entry, and at most one for a lease of another test that ended meanwhile.
  expect(harness.member.machine.appliedIndex - before).toBeLessThan(3n);
  for (const lease of ids) await harness.lease.revoke({ lease });
});

it("a renewed lease outlives its first TTL, and then ends with its keys", async () => {
  const { time } = harness.member;
  await until(() => !time.isHeld, "the cluster time runs");
  // The test moves the cluster time itself, so that a pause of this process does not end the lease.
  let timeMs = time.nowMs();
  const stepped = vi.spyOn(time, "nowMs").mockImplementation(() => timeMs);
  onTestFinished(() => stepped.mockRestore());
  const { lease, ttlMs } = await harness.lease.grant({ ttlMs: 400n });
  await harness.kv.put({ key: bytes("mine"), lease });
  for (let renewals = 0; renewals < 6; renewals++) {
    timeMs += Number(ttlMs) - 1;
    expect((await harness.lease.keepAlive({ leases: [lease] })).ttlMs).toEqual([ttlMs]);
  }
  expect(await isThere("mine")).toBe(true);

  // The real clock continues from the time of the last renewal.
  const renewedMs = performance.now();
  stepped.mockRestore();
  await until(async () => !(await isThere("mine")), "the key goes with its lease");
  expect(performance.now() - renewedMs).toBeGreaterThanOrEqual(Number(ttlMs));
  expect((await harness.lease.keepAlive({ leases: [lease] })).ttlMs).toEqual([0n]);
});
