import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { until } from "../rpc/rpc-harness.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";
import { KvCalls } from "./kv-calls.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

let etcd: EtcdHarness;
beforeAll(async () => {
  etcd = await startEtcdHarness();
});
afterAll(() => etcd.close());

const grant = async (): Promise<bigint> => (await etcd.lease.leaseGrant({ TTL: 600n })).ID;

async function queueOf(name: string) {
  return (await etcd.kv.range({ key: bytes(`${name}/`), rangeEnd: bytes(`${name}0`) })).kvs;
}

/** Starts a call for a lock that is held, and resolves when the call has put its key. */
async function wait(name: string, lease: bigint) {
  const revision = async () => (await etcd.kv.range({ key: bytes(name) })).header!.revision;
  const before = await revision();
  const ending = new AbortController();
  const locked = etcd.lock.lock({ name: bytes(name), lease }, { signal: ending.signal });
  locked.catch(() => {});
  await until(async () => (await revision()) > before, "the call is in the queue");
  return { locked, cancel: () => ending.abort() };
}

/** Resolves when the member has handled the calls that were cancelled before. */
async function afterCancels(name: string): Promise<void> {
  const lease = await grant();
  (await wait(name, lease)).cancel();
  await until(async () => (await queueOf(name)).every((kv) => kv.lease !== lease), "the call has left");
}

it("a cancelled call for a lock leaves the key to a later call with the same lease", async () => {
  const holder = await etcd.lock.lock({ name: bytes("retried") });
  const lease = await grant();
  const first = await wait("retried", lease);
  const retry = await wait("retried", lease);
  first.cancel();
  await afterCancels("retried");
  await etcd.lock.unlock({ key: holder.key });
  await retry.locked;
  expect(await queueOf("retried")).toMatchObject([{ lease }]);
});

it("the key is deleted when all calls with its lease are cancelled", async () => {
  await etcd.lock.lock({ name: bytes("cancelled") });
  const lease = await grant();
  const calls = [await wait("cancelled", lease), await wait("cancelled", lease)];
  for (const { cancel } of calls) cancel();
  await until(async () => (await queueOf("cancelled")).length === 1, "only the holder is left");
});

it("a campaign that fails after it has put its key leaves the queue", async () => {
  const range = vi.spyOn(KvCalls.prototype, "range");
  onTestFinished(() => range.mockRestore());
  range.mockRejectedValueOnce(new ReplicaError("not-ready", "the read failed"));
  await expect(etcd.election.campaign({ name: bytes("failed") })).rejects.toThrow();
  expect(await queueOf("failed")).toEqual([]);
});

it("candidates and observers read the queue again, with more time, if the read times out", async () => {
  const name = bytes("crowded");
  const range = vi.spyOn(KvCalls.prototype, "range");
  onTestFinished(() => range.mockRestore());
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const late = new ReplicaError("deadline-exceeded", "the read waited for other reads");

  range.mockRejectedValueOnce(late);
  const { leader } = await etcd.election.campaign({ name });
  const [firstMs, secondMs] = range.mock.calls.map(([, call]) => call.deadlineMs);
  expect(secondMs! - firstMs!).toBeGreaterThan(30_000);

  range.mockRejectedValueOnce(late);
  const observed = etcd.election.observe({ name }, { signal: ending.signal })[Symbol.asyncIterator]();
  expect((await observed.next()).value.kv.createRevision).toBe(leader!.rev);
});

it("a call that gets a lock takes its key back from a call that arrived late", async () => {
  const holder = await etcd.lock.lock({ name: bytes("late") });
  const lease = await grant();
  const retry = await wait("late", lease);
  const { key } = (await queueOf("late")).find((kv) => kv.lease === lease)!;
  // The late call has put the key at a member that hangs, and will delete it if it is unchanged.
  const late = await etcd.kv.put({ key, lease });
  await etcd.lock.unlock({ key: holder.key });
  await retry.locked;
  const [held] = await queueOf("late");
  expect(held!.modRevision).toBeGreaterThan(late.header!.revision);
});

it("an earlier call for an election does not bring its old value back", async () => {
  const name = bytes("replaced");
  const { leader } = await etcd.election.campaign({ name });
  const lease = await grant();
  const earlier = etcd.election.campaign({ name, lease, value: bytes("old") });
  await until(async () => (await queueOf("replaced")).length === 2, "the call is in the queue");
  const { key, createRevision: rev } = (await queueOf("replaced")).find((kv) => kv.lease === lease)!;
  // The caller has repeated its call at another member.
  await etcd.election.proclaim({ leader: { name, key, rev, lease }, value: bytes("new") });
  await etcd.election.resign({ leader: leader! });
  await earlier;
  const { kv } = await etcd.election.leader({ name });
  expect(Buffer.from(kv!.value).toString()).toBe("new");
});

it("the oldest candidate leads, even if the key of a later one sorts first", async () => {
  const name = bytes("seniority");
  for (const ID of [1n, 2n]) await etcd.lease.leaseGrant({ ID, TTL: 600n });
  await etcd.election.campaign({ name, lease: 2n });
  const later = await wait("seniority", 1n);
  onTestFinished(later.cancel);
  expect((await etcd.election.leader({ name })).kv).toMatchObject({ lease: 2n });
});

it("a leader that proclaims without naming its lease still ends with the lease", async () => {
  const lease = await grant();
  const { leader } = await etcd.election.campaign({ name: bytes("election"), lease });
  await etcd.election.proclaim({ leader: { ...leader!, lease: 0n }, value: bytes("new") });
  expect(await queueOf("election")).toMatchObject([{ lease }]);
});

it("a caller whose lease ended while it waited does not get the lock", async () => {
  const holder = await etcd.lock.lock({ name: bytes("expired") });
  const lease = await grant();
  const { locked } = await wait("expired", lease);
  await etcd.lease.leaseRevoke({ ID: lease });
  await etcd.lock.unlock({ key: holder.key });
  await expect(locked).rejects.toThrow("lease not found");
});

it("a leader that has resigned can neither proclaim nor resign for a later campaign with its lease", async () => {
  const campaign = { name: bytes("resigned"), lease: await grant() };
  const leader = (await etcd.election.campaign(campaign)).leader!;
  await etcd.election.resign({ leader });
  await etcd.election.campaign(campaign);
  const before = await queueOf("resigned");
  await expect(etcd.election.proclaim({ leader, value: bytes("late") })).rejects.toThrow("not leader");
  await etcd.election.resign({ leader });
  expect(await queueOf("resigned")).toEqual(before);
});

it("observers and candidates wait without polling if the leader's key is older than the last compaction", async () => {
  const name = bytes("compacted");
  const { leader } = await etcd.election.campaign({ name, value: bytes("old") });
  await etcd.kv.put({ key: bytes("other") });
  const { header } = await etcd.kv.put({ key: bytes("other") });
  await etcd.kv.compact({ revision: header!.revision });

  // A watch from a compacted revision ends at once. Failing the read ends a loop that would block the test.
  const original = KvCalls.prototype.range;
  let reads = 0;
  const range = vi.spyOn(KvCalls.prototype, "range").mockImplementation(function (this: KvCalls, ...call) {
    if (call[0].limit === 1n && ++reads > 2) throw new Error("the queue was read again without a change");
    return original.apply(this, call);
  });
  onTestFinished(() => range.mockRestore());
  const ending = new AbortController();
  onTestFinished(() => ending.abort());

  const observed = etcd.election.observe({ name }, { signal: ending.signal })[Symbol.asyncIterator]();
  await observed.next();
  const { cancel } = await wait("compacted", await grant());
  onTestFinished(cancel);
  await until(() => reads >= 2, "both have read the queue");
  await etcd.election.proclaim({ leader: leader!, value: bytes("new") });
  expect(Buffer.from((await observed.next()).value.kv.value).toString()).toBe("new");
  expect(reads).toBe(2);
});
