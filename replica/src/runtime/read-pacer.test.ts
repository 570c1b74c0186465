import { expect, test } from "vitest";
import type { KeyValue } from "../mvcc/types.ts";
import { systemClock } from "./clock.ts";
import { limits } from "./limits.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { ReadPacer } from "./read-pacer.ts";

const half = { key: new Uint8Array(1), value: new Uint8Array(limits.readTurnMaxBytes / 2) } as KeyValue;

function setUp(): { readonly clock: ManualClock; readonly pacer: ReadPacer } {
  const clock = new ManualClock();
  return { clock, pacer: new ReadPacer(clock, 800, limits) };
}

test("large reads are spread over turns, in the order of their arrival", async () => {
  const { clock, pacer } = setUp();
  const order: (number | "turn")[] = [];
  const soon = clock.soon.bind(clock);
  clock.soon = (callback) => {
    order.push("turn");
    soon(callback);
  };
  for (let read = 1; read <= 5; read++) {
    void pacer.run({ deadlineMs: 1000 }, () => {
      pacer.count(half);
      order.push(read);
    });
  }
  await clock.settle();
  expect(order).toEqual([1, 2, "turn", 3, 4, "turn", 5]);
  expect(pacer.run({ deadlineMs: 1000 }, () => "at once")).toBe("at once");
});

test("reads wait for unsent responses and unfinished ranges, each until its own deadline", async () => {
  const { clock, pacer } = setUp();
  pacer.unsentBytes = () => 600;
  const leave = await pacer.continueRange(100, 1000);
  const results = Promise.allSettled([
    pacer.run({ deadlineMs: 1000 }, () => JSON.parse("no JSON")),
    pacer.run({ deadlineMs: 50 }, () => "late"),
    pacer.run({ deadlineMs: 1000 }, () => clock.nowMs()),
  ]);
  await clock.settle();
  await clock.idle(100);
  leave();
  await clock.idle(100);
  expect(await results).toMatchObject([
    { reason: expect.any(SyntaxError) },
    { reason: { reason: "deadline-exceeded" } },
    { value: 100 + limits.tickMs },
  ]);
  expect(clock.timers).toBe(0);
});

test("reads wait for memory also if only their second operation is large", async () => {
  const { clock, pacer } = setUp();
  let finished = 0;
  pacer.unsentBytes = () => finished * half.value.length;
  const reads = Array.from({ length: 20 }, () =>
    pacer.run({ deadlineMs: 1000, isComposite: true }, async () => {
      await Promise.resolve();
      pacer.count(half);
      finished++;
    }),
  );
  await reads[0];
  await clock.settle();
  expect(finished).toBe(4);
  pacer.unsentBytes = () => 0;
  await clock.idle(100);
  await Promise.all(reads);
});

test("small composite reads do not wait for another turn", async () => {
  const pacer = new ReadPacer(
    { ...systemClock, nowMs: () => 0, soon: () => expect.unreachable() },
    800,
    limits,
  );
  const numbers = Array.from({ length: 20 }, (_, number) => number);
  expect(
    await Promise.all(
      numbers.map((number) => pacer.run({ deadlineMs: 1000, isComposite: true }, async () => number)),
    ),
  ).toEqual(numbers);
});

test("a free place goes to a range that has time left, and expired ranges release their bytes", async () => {
  const { clock, pacer } = setUp();
  const holders = Array.from({ length: limits.longRangesMax }, () => pacer.continueRange(1, 1000));
  const [leave] = await Promise.all(holders);
  const begun: number[] = [];
  const results = Promise.allSettled(
    [50, 110, 120, 1000, 2000].map(async (deadlineMs) => {
      const end = await pacer.continueRange(800, deadlineMs);
      begun.push(deadlineMs);
      end();
    }),
  );
  await clock.idle(100);
  leave!();
  const [expired] = await results;
  expect(begun).toEqual([1000, 2000, 120, 110]);
  expect(expired).toMatchObject({ reason: { reason: "deadline-exceeded" } });
  expect(pacer.run({ deadlineMs: 1000 }, () => "at once")).toBe("at once");
});
