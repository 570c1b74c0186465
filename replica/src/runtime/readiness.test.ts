import { beforeEach, expect, test } from "vitest";
import { limits } from "./limits.ts";
import { LinearizableReads } from "./linearizable-reads.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { Readiness } from "./readiness.ts";

const cutOffMs = 3000;
const noLeader = "no leader is known";
const behind = "has not caught up since its start";

let clock: ManualClock;
let reads: LinearizableReads;
let readiness: Readiness;
let lacksRoom: boolean;

beforeEach(() => {
  clock = new ManualClock();
  reads = new LinearizableReads(limits, () => clock.nowMs());
  lacksRoom = false;
  readiness = new Readiness({
    clock,
    limits,
    reads,
    electionTimeoutMs: cutOffMs / limits.cutOffTimeouts,
    lacksRoomForSnapshot: () => lacksRoom,
    isDiskStalled: () => false,
  });
});

const ask = (): bigint[] => {
  const asked: bigint[] = [];
  readiness.confirm();
  reads.request((id) => {
    asked.push(id);
    return { ok: true };
  });
  return asked;
};

async function catchUp(): Promise<void> {
  readiness.leaderIs("reachable");
  for (const requestId of ask()) reads.confirmed([{ requestId, index: 5n }]);
  reads.serve(5n);
  await clock.settle();
}

test("a member is not ready before a linearizable read has succeeded", async () => {
  expect(readiness.problems("long")).toEqual([behind]);
  readiness.leaderIs("reachable");
  for (const requestId of ask()) reads.confirmed([{ requestId, index: 5n }]);
  reads.serve(4n);
  await clock.settle();
  expect(readiness.problems("long")).toEqual([behind]);
  reads.serve(5n);
  await clock.settle();
  expect(readiness.problems("long")).toEqual([]);
});

test("a member is starting until it has caught up for the first time", async () => {
  expect(readiness.isStarting).toBe(true);
  await catchUp();
  readiness.leaderIs("unknown");
  expect(readiness.isStarting).toBe(false);
  readiness.snapshotOffered();
  expect(readiness.isStarting).toBe(false);
});

test("a read that could not be confirmed is repeated", async () => {
  readiness.leaderIs("reachable");
  expect(ask()).toHaveLength(1);
  await clock.advance(limits.catchUpAskMs + 1);
  reads.expire(clock.nowMs());
  await clock.settle();
  expect(ask()).toHaveLength(1);
});

test("a member that hears its leader but can't send to it is not ready, as if it had no leader (C1)", async () => {
  await catchUp();
  readiness.leaderIs("unreachable");
  await clock.advance(cutOffMs - 1);
  expect(readiness.problems("long")).toEqual([]);
  await clock.advance(1);
  expect(readiness.problems("long")).toEqual(["has no connection to the peer port of the leader"]);
  readiness.leaderIs("unknown");
  expect(readiness.isCutOffFor(cutOffMs), "losing that leader does not make it ready").toBe(true);
  await catchUp();
  expect(readiness.problems("long")).toEqual([]);
});

test.each([
  [cutOffMs - 1, []],
  [cutOffMs, ["has not caught up since it was cut off"]],
])(
  "a member that finds its leader after %i ms has the problems %j until it has caught up",
  async (ms, problems) => {
    await catchUp();
    readiness.leaderIs("unknown");
    await clock.advance(ms);
    readiness.leaderIs("reachable");
    expect(readiness.problems("long")).toEqual(problems);
    await catchUp();
    expect(readiness.problems("long")).toEqual([]);
  },
);

test("a running member that is offered a snapshot is not ready until it has caught up again", async () => {
  await catchUp();
  readiness.snapshotOffered();
  expect(readiness.problems("long")).toEqual(["is behind the leader, and catches up by a snapshot"]);
  expect(readiness.isCaughtUp).toBe(false);
  await catchUp();
  expect(readiness.problems("long")).toEqual([]);
});

test("a member that needs a snapshot sends readers to other members long before their deadline", async () => {
  await catchUp();
  readiness.snapshotOffered();
  const read = reads.add(Number.POSITIVE_INFINITY, () => {}).catch((error: unknown) => error);
  for (const requestId of ask()) reads.confirmed([{ requestId, index: 900n }]);
  await clock.advance(limits.catchUpAskMs);
  reads.expire(clock.nowMs());
  expect(reads.pending).toBe(0);
  expect(await read).toMatchObject({ reason: "not-ready" });
});

test.each([
  [60_000, limits.catchUpWriteWaitMs],
  [400, 200],
])(
  "with %i ms left, a member that catches up waits %i ms to apply a forwarded write",
  async (leftMs, waitMs) => {
    const isOver = readiness.writeWaitLimit(clock.nowMs() + leftMs);
    await clock.advance(waitMs - 1);
    expect(isOver()).toBe(false);
    await clock.advance(1);
    expect(isOver()).toBe(true);
  },
);

test("a member waits to apply a forwarded write as long as it is caught up", async () => {
  await catchUp();
  const isOver = readiness.writeWaitLimit(clock.nowMs() + 60_000);
  await clock.advance(59_000);
  expect(isOver()).toBe(false);
  readiness.snapshotOffered();
  expect(isOver()).toBe(true);
});

test("an election does not make a member unready, but three election timeouts without a leader do (C4)", async () => {
  await catchUp();
  await clock.advance(60_000);
  readiness.leaderIs("unknown");
  await clock.advance(cutOffMs - 1);
  readiness.leaderIs("unknown");
  expect(readiness.problems("long")).toEqual([]);
  expect(readiness.problems("all")).toEqual([noLeader]);
  await clock.advance(1);
  expect(readiness.problems("long")).toEqual([noLeader]);
  await catchUp();
  expect(readiness.problems("long")).toEqual([]);
  readiness.leaderIs("unknown");
  expect(readiness.problems("long"), "each period without a leader starts again").toEqual([]);
});

test("a member whose disk has no room for a snapshot says so, and not that it catches up", async () => {
  readiness.leaderIs("reachable");
  readiness.snapshotOffered();
  lacksRoom = true;
  expect(readiness.problems("long")).toEqual([expect.stringMatching(/^is behind the leader.*no room/)]);
  await catchUp();
  expect(readiness.problems("long")).toEqual([]);
});

test.each([
  ["has not arrived", 8n, true],
  ["takes long to apply", 9n, false],
])("a member whose reads wait for an entry that %s", async (_, lastIndex, isBehind) => {
  await catchUp();
  const read = reads.add(Number.POSITIVE_INFINITY, () => "served");
  for (const requestId of ask()) reads.confirmed([{ requestId, index: 9n }]);
  await clock.advance(4999);
  readiness.logEndsAt(lastIndex);
  expect(readiness.isCaughtUp).toBe(true);
  await clock.advance(1);
  readiness.logEndsAt(lastIndex);
  expect([readiness.isFarBehind, readiness.isCaughtUp]).toEqual([isBehind, !isBehind]);
  reads.expire(clock.nowMs());
  reads.serve(9n);
  expect(await read).toBe("served");
});
