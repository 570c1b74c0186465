import { expect, onTestFinished, test, vi } from "vitest";
import type { Keyspace } from "../keyspace.ts";
import { Lease, type Leases } from "../leases.ts";
import { withLock } from "./lock.ts";
import { Queue } from "./queue.ts";

const ttlMs = 10_000;

/** Has a free lock and a free job. */
function freeStore(): Keyspace {
  const leases = { revoke: async () => {} } as unknown as Leases;
  const job = { key: Buffer.from("job/1"), value: Buffer.from("mail") };
  const store = {
    prefix: () => store,
    calls: {},
    watch: expect.unreachable,
    lease: async () => new Lease(leases, { id: 7n, ttlMs, endsMs: performance.now() + ttlMs }),
    put: async () => ({ revision: 5n }),
    async *rangePages() {
      yield { revision: 5n, keyValues: [{ key: Buffer.from("a/7"), createRevision: 5n, lease: 7n }] };
    },
    range: async ({ prefix }: { prefix: string }) => ({ keyValues: prefix === "job/" ? [job] : [] }),
    txn: async () => ({ succeeded: true, revision: 5n, results: [{}, { keyValue: job }] }),
  };
  return store as unknown as Keyspace;
}

/** Lets the TTL pass without running a timer. Returns whether the signal was aborted before and after that. */
function block(holder: { readonly signal: AbortSignal }): boolean[] {
  const before = holder.signal.aborted;
  const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + ttlMs + 1);
  onTestFinished(() => clock.mockRestore());
  return [before, holder.signal.aborted];
}

test.each([
  ["a lock", () => withLock(freeStore(), "a", block)],
  ["a job", () => new Queue(freeStore(), "a").take(block)],
])("the signal of %s is aborted when its task has blocked the event loop for the TTL", async (_, run) => {
  expect(await run()).toEqual([false, true]);
});
