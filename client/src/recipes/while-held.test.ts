import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Keyspace } from "../keyspace.ts";
import type { Lease } from "../leases.ts";
import { whileHeld } from "./while-held.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([
  ["lives if its key is unchanged", { createRevision: 5n, lease: 7n }, false],
  ["is lost if its key was deleted", undefined, true],
  ["is lost if its key was created again with the same lease", { createRevision: 6n, lease: 7n }, true],
  ["is lost if its key has another lease", { createRevision: 5n, lease: 8n }, true],
])("the lease of a holder %s", async (_, keyValue, isLost) => {
  const store = { get: async () => ({ keyValue }) } as unknown as Keyspace;
  const lose = vi.fn();
  const lease = { id: 7n, ttlMs: 3_000, signal: new AbortController().signal, lose } as unknown as Lease;
  await whileHeld(store, { key: "job/7", token: 5n, lease }, () => vi.advanceTimersByTimeAsync(1_000));
  expect(lose).toHaveBeenCalledTimes(isLost ? 1 : 0);
});
