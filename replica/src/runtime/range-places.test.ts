import { expect, test } from "vitest";
import { limits } from "./limits.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { RangePlaces } from "./range-places.ts";
import { ReadMemory } from "./read-memory.ts";

function setUp(): { readonly clock: ManualClock; readonly memory: ReadMemory; readonly places: RangePlaces } {
  const clock = new ManualClock();
  const memory = new ReadMemory(800, limits);
  return { clock, memory, places: new RangePlaces(clock, memory, limits) };
}

test("a free place goes to a range that has time left, and expired ranges release their bytes", async () => {
  const { clock, memory, places } = setUp();
  const [leave] = await Promise.all(
    Array.from({ length: limits.longRangesMax }, () => places.take(1, { deadlineMs: 1000 })),
  );
  const begun: number[] = [];
  const results = Promise.allSettled(
    [50, 110, 120, 1000, 2000].map(async (deadlineMs) => {
      const end = await places.take(800, { deadlineMs });
      begun.push(deadlineMs);
      end();
    }),
  );
  await clock.idle(100);
  expect(memory.waitingBytes).toBe(4 * 800);
  leave!();
  await clock.settle();
  const [expired] = await results;
  expect(begun).toEqual([1000, 2000, 120, 110]);
  expect(expired).toMatchObject({ reason: { reason: "deadline-exceeded" } });
  expect(memory.waitingBytes).toBe(0);
});

test("a range gets a free place only when callers have received earlier responses", async () => {
  const { clock, memory, places } = setUp();
  memory.unsentBytes = () => 600;
  const begunMs = places.take(1, { deadlineMs: 1000 }).then(() => clock.nowMs());
  await clock.idle(100);
  memory.unsentBytes = () => 0;
  await clock.idle(100);
  expect(await begunMs).toBeGreaterThan(100);
  expect(clock.timers).toBe(0);
});

test("a waiting range releases its bytes when its caller disconnects", async () => {
  const { clock, memory, places } = setUp();
  memory.unsentBytes = () => 600;
  const caller = { isClosed: false };
  const results = Promise.allSettled([places.take(800, { deadlineMs: 1000, caller })]);
  await clock.idle(100);
  expect(memory.waitingBytes).toBe(800);
  caller.isClosed = true;
  await clock.idle(100);
  expect(memory.waitingBytes).toBe(0);
  expect(await results).toMatchObject([{ status: "rejected" }]);
});

test("only ranges behind a backlog have the shorter deadline", async () => {
  const { clock, memory, places } = setUp();
  memory.unsentBytes = () => 600;
  for (let ranges = 0; ranges < 100; ranges++) {
    places.take(1, { deadlineMs: 1000, backlogDeadlineMs: 50 }).catch(() => {});
  }
  await clock.idle(200);
  expect(memory.waitingBytes).toBe(limits.longRangesMax + 1);
});
