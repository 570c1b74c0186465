import { expect, test } from "vitest";
import type { Due } from "../apply/due-times.ts";
import type { WriteOperation } from "../apply/operation.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { Expiry } from "./expiry.ts";
import { limits } from "./limits.ts";

function createExpiry() {
  const state = { nowMs: 0, appliedMs: 0, isLeader: true, due: [] as Due[] };
  const proposed: { operations: readonly WriteOperation[]; end: (ok: boolean) => void }[] = [];
  const time = new ClusterClock({
    appliedTerm: () => 1n,
    clock: { nowMs: () => state.nowMs },
    appliedMs: () => state.appliedMs,
    savedEveryMs: 10_000,
    electionTimeoutMs: 1000,
  });
  const expiry = new Expiry({
    time,
    limits,
    requestTimeoutMs: 5000,
    isActive: () => state.isLeader,
    first: () => state.due[0],
    due: (byMs, limit) => state.due.filter(({ atMs }) => atMs <= byMs).slice(0, limit),
    propose: (operations) =>
      new Promise((resolve, reject) => {
        proposed.push({ operations, end: (ok) => (ok ? resolve([]) : reject(new Error("not the leader"))) });
      }),
  });
  /** Runs in steps of a heartbeat, like the loop. */
  const run = (ms: number): void => {
    for (const endMs = state.nowMs + ms; state.nowMs < endMs;) {
      state.nowMs += 100;
      expiry.tick(state.nowMs);
    }
  };
  return { state, proposed, time, expiry, run };
}

test("the log ends expired leases and sessions, with one proposal at a time, which is repeated after a failure", async () => {
  const { state, proposed, run } = createExpiry();
  state.due = [
    { atMs: 500, kind: "lease", id: 1n },
    { atMs: 600, kind: "session", id: 2n },
  ];
  run(400);
  expect(proposed).toEqual([]);
  run(300);
  expect(proposed.map(({ operations }) => operations)).toEqual([[{ type: "expire", kind: "lease", id: 1n }]]);
  proposed[0]!.end(false);
  await expect
    .poll(() => {
      run(100);
      return proposed.length;
    })
    .toBe(2);
  expect(proposed[1]!.operations).toHaveLength(2);
});

test("only a leader ends leases, after others had an election timeout to renew them (C7)", () => {
  const { state, proposed, time, run } = createExpiry();
  state.due = [{ atMs: 500, kind: "lease", id: 1n }];
  state.isLeader = false;
  run(3000);
  state.isLeader = true;
  state.appliedMs = 800;
  time.leads(2n);
  run(900);
  expect(proposed).toEqual([]);
  run(200);
  expect(proposed).toHaveLength(1);
});

test("the time is recorded in the log periodically while there are leases", () => {
  const { state, proposed, expiry, run } = createExpiry();
  run(60_000);
  expect(proposed).toEqual([]);
  expect(expiry.dueMs(state.nowMs)).toBe(Number.POSITIVE_INFINITY);
  state.appliedMs = 60_000;
  state.due = [{ atMs: 999_000, kind: "lease", id: 1n }];
  run(limits.clusterTimeSavedMs - 200);
  expect(proposed).toEqual([]);
  run(400);
  expect(proposed.map(({ operations }) => operations)).toEqual([[]]);
});

test.each([2500, 4000, 7000, 10_500])(
  "a lease in an idle store ends although the leader changes every %i ms",
  async (termMs) => {
    const { state, proposed, time, run } = createExpiry();
    const ttlMs = 30_000;
    state.due = [{ atMs: ttlMs, kind: "lease", id: 1n }];
    let applied = 0;
    for (let term = 1n; state.nowMs < 4 * ttlMs; term++) {
      time.leads(term);
      for (let ledMs = 0; ledMs < termMs; ledMs += 100) {
        run(100);
        if (applied === proposed.length) continue;
        state.appliedMs = time.nowMs();
        proposed[applied++]!.end(true);
        await new Promise(setImmediate);
      }
    }
    expect(proposed.flatMap(({ operations }) => operations)).toContainEqual({
      type: "expire",
      kind: "lease",
      id: 1n,
    });
  },
);
