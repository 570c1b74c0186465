import { expect, test } from "vitest";
import type { KeyValue } from "../mvcc/types.ts";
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
    void pacer.run(1000, () => {
      pacer.count(half);
      order.push(read);
    });
  }
  await clock.settle();
  expect(order).toEqual([1, 2, "turn", 3, 4, "turn", 5]);
  expect(pacer.run(1000, () => "at once")).toBe("at once");
});

test("reads wait for unsent responses and unfinished ranges, each until its own deadline", async () => {
  const { clock, pacer } = setUp();
  pacer.unsentBytes = () => 600;
  const leave = await pacer.continueRange(100);
  const results = Promise.allSettled([
    pacer.run(1000, () => JSON.parse("no JSON")),
    pacer.run(50, () => "late"),
    pacer.run(1000, () => clock.nowMs()),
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
