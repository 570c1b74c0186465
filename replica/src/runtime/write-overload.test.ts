import { describe, expect, test } from "vitest";
import type { WriteOperation } from "../apply/operation.ts";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { type Role, SlowCluster } from "./write-overload-harness.ts";

const ROLES: readonly Role[] = ["leader", "follower"];
const SLOW = { bytesPerMs: 5000, delayMs: 5 };
const RUN_MS = 30_000;
const renewal: WriteOperation = { type: "lease-renew", lease: 1n };

function putOf(valueBytes: number) {
  return { ...anyPut(), value: new Uint8Array(valueBytes) };
}

describe.each<[readonly Role[]]>([[["leader"]], [["follower"]], [ROLES]])(
  "more writes at %s than the links carry",
  (roles) => {
    test.each([
      [50, 1_000_000],
      [500, 100_000],
    ])(
      "%i callers with %i bytes go on succeeding, and so do all renewals and small writes",
      async (count, bytes) => {
        const cluster = new SlowCluster(SLOW);
        const bulk = roles.map((role) => cluster.callers(count, role, putOf(bytes)));
        await cluster.run(limits.passingAfterMs);
        const others = ROLES.flatMap((role) =>
          [renewal, putOf(100)].map((write) => cluster.callers(1, role, write)),
        );
        await cluster.run(RUN_MS);
        const answeredBytes = bulk.reduce((sum, { answered }) => sum + answered * bytes, 0);
        expect(answeredBytes / (SLOW.bytesPerMs * RUN_MS)).toBeGreaterThan(0.8);
        for (const { answered } of bulk) expect(answered * bytes).toBeGreaterThan(answeredBytes / 30);
        for (const { failed, slowestMs } of others) {
          expect(failed).toBe(0);
          // A lease of 5 s is lost when a renewal takes two thirds of that.
          expect(slowestMs).toBeLessThan(3333);
        }
      },
    );
  },
);

test.each(ROLES)("a backlog at the %s that can finish in time fails no write", async (role) => {
  const cluster = new SlowCluster(SLOW);
  const bulk = cluster.callers(23, role, putOf(1_000_000));
  await cluster.run(RUN_MS);
  expect(bulk.slowestMs).toBeGreaterThan(4500);
  expect(bulk.failed).toBe(0);
});

test.each(ROLES)("a write at the %s with a long timeout keeps its place in a backlog", async (role) => {
  const cluster = new SlowCluster(SLOW);
  for (const other of ROLES) cluster.callers(6, other, putOf(1_000_000));
  const patient = cluster.callers(1, role, putOf(1_000_000), 60_000);
  await cluster.run(RUN_MS);
  expect(patient.answered).toBeGreaterThan(5);
});

test("renewals succeed while the queues are full", async () => {
  const cluster = new SlowCluster(SLOW);
  for (const role of ROLES) cluster.callers(1000, role, putOf(100_000));
  const renewals = ROLES.map((role) => cluster.callers(1, role, renewal));
  await cluster.run(8000);
  expect(renewals.map(({ failed }) => failed)).toEqual([0, 0]);
});

test("one slow batch before an overload does not make all later ones late", async () => {
  const speed = { ...SLOW, bytesPerMs: 500 };
  const cluster = new SlowCluster(speed);
  cluster.callers(1, "leader", putOf(1_000_000));
  await cluster.run(limits.tickMs);
  speed.bytesPerMs = SLOW.bytesPerMs;
  const bulk = cluster.callers(200, "leader", putOf(250_000), 2000);
  await cluster.run(RUN_MS);
  expect((bulk.answered * 250_000) / (SLOW.bytesPerMs * RUN_MS)).toBeGreaterThan(0.7);
});

test("renewals become fast again during an overload with slow flushes and long timeouts", async () => {
  const cluster = new SlowCluster({ ...SLOW, delayMs: 1700 });
  cluster.callers(200, "leader", putOf(250_000), 60_000);
  const first = cluster.callers(1, "leader", renewal);
  await cluster.run(RUN_MS);
  const renewals = cluster.callers(1, "leader", renewal);
  await cluster.run(RUN_MS);
  expect(first.failed).toBe(0);
  expect(renewals.slowestMs).toBeLessThan(3333);
});

test("the window grows although each flush takes a second", async () => {
  const cluster = new SlowCluster({ bytesPerMs: 100_000, delayMs: 1000 });
  const bulk = cluster.callers(30, "leader", putOf(1_000_000));
  await cluster.run(10_000);
  expect(bulk.failed).toBe(0);
  expect(bulk.answered).toBeGreaterThan(150);
});

test.each([1200, 2600])(
  "flushes of %i ms don't keep the window small, nor does an impatient caller",
  async (delayMs) => {
    const cluster = new SlowCluster({ bytesPerMs: 100_000, delayMs });
    const bulk = cluster.callers(60, "leader", putOf(250_000));
    cluster.callers(1, "leader", putOf(100), 500);
    await cluster.run(RUN_MS);
    const before = bulk.answered;
    await cluster.run(5 * delayMs);
    expect(bulk.answered - before).toBeGreaterThanOrEqual(4 * 60);
  },
);

test("a fast link with a long delay is filled", async () => {
  const speed = { bytesPerMs: 40_000, delayMs: 300 };
  const cluster = new SlowCluster(speed);
  const bulk = cluster.callers(30, "leader", putOf(1_000_000));
  await cluster.run(8000);
  expect((bulk.answered * 1_000_000) / (speed.bytesPerMs * 8000)).toBeGreaterThan(0.8);
});
