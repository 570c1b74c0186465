import { expect, test, vi } from "vitest";
import type { KeyValue } from "../mvcc/types.ts";
import { systemClock } from "./clock.ts";
import { limits } from "./limits.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { ReadMemory } from "./read-memory.ts";
import { ReadPacer } from "./read-pacer.ts";

const half = { key: new Uint8Array(1), value: new Uint8Array(limits.readTurnMaxBytes / 2) } as KeyValue;

const large = (): boolean => false;
const small = (): boolean => true;

function setUp(): { readonly clock: ManualClock; readonly memory: ReadMemory; readonly pacer: ReadPacer } {
  const clock = new ManualClock();
  const memory = new ReadMemory(800, limits);
  return { clock, memory, pacer: new ReadPacer(clock, memory, limits) };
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
    void pacer.run({ deadlineMs: 1000 }, large, () => {
      pacer.count(half);
      order.push(read);
    });
  }
  await clock.settle();
  expect(order).toEqual([1, 2, "turn", 3, 4, "turn", 5]);
  expect(pacer.run({ deadlineMs: 1000 }, large, () => "at once")).toBe("at once");
});

test("reads wait for the memory of waiting ranges, each until its own deadline", async () => {
  const { clock, memory, pacer } = setUp();
  memory.waitingBytes = 100;
  const results = Promise.allSettled([
    pacer.run({ deadlineMs: 1000 }, large, () => JSON.parse("no JSON")),
    pacer.run({ deadlineMs: 50 }, large, () => "late"),
    pacer.run({ deadlineMs: 1000 }, large, () => clock.nowMs()),
  ]);
  await clock.settle();
  await clock.idle(100);
  memory.waitingBytes = 0;
  await clock.idle(100);
  expect(await results).toMatchObject([
    { reason: expect.any(SyntaxError) },
    { reason: { reason: "deadline-exceeded" } },
    { value: 100 + limits.tickMs },
  ]);
  expect(clock.timers).toBe(0);
});

test("reads wait for memory also if only their second operation is large", async () => {
  const { clock, memory, pacer } = setUp();
  let finished = 0;
  memory.unsentBytes = () => finished * half.value.length;
  const reads = Array.from({ length: 20 }, () =>
    pacer.run({ deadlineMs: 1000, isComposite: true }, large, async () => {
      await Promise.resolve();
      pacer.count(half);
      finished++;
    }),
  );
  await reads[0];
  await clock.settle();
  expect(finished).toBe(4);
  memory.unsentBytes = () => 0;
  await clock.idle(100);
  await Promise.all(reads);
});

test("small composite reads do not wait for another turn", async () => {
  const pacer = new ReadPacer(
    { ...systemClock, nowMs: () => 0, soon: () => expect.unreachable() },
    new ReadMemory(800, limits),
    limits,
  );
  const numbers = Array.from({ length: 20 }, (_, number) => number);
  expect(
    await Promise.all(
      numbers.map((number) => pacer.run({ deadlineMs: 1000, isComposite: true }, large, async () => number)),
    ),
  ).toEqual(numbers);
});

test("a small read passes large ones, unless only the room for writes is left", async () => {
  const { clock, memory, pacer } = setUp();
  const begun: string[] = [];
  for (const unsent of [600, 750]) {
    memory.unsentBytes = () => unsent;
    void pacer.run({ deadlineMs: 1000 }, large, () => begun.push("large"));
    await clock.settle();
    void pacer.run({ deadlineMs: 1000 }, small, () => begun.push(`small at ${unsent}`));
    await clock.settle();
  }
  expect(begun).toEqual(["small at 600"]);
  memory.unsentBytes = () => 0;
  await clock.idle(100);
  expect(begun).toHaveLength(4);
});

test("a small read that had to wait for memory still passes large ones", async () => {
  const { clock, memory, pacer } = setUp();
  const begun: string[] = [];
  memory.unsentBytes = () => 750;
  void pacer.run({ deadlineMs: 1000 }, large, () => begun.push("large"));
  void pacer.run({ deadlineMs: 1000 }, small, () => begun.push("small"));
  await clock.settle();
  await clock.idle(100);
  memory.unsentBytes = () => 600;
  await clock.idle(100);
  expect(begun).toEqual(["small"]);
});

test.each([600, 750])("a read fails at its deadline while %i bytes stay unsent", async (unsent) => {
  const { clock, memory, pacer } = setUp();
  memory.unsentBytes = () => unsent;
  const results = Promise.allSettled([pacer.run({ deadlineMs: 50 }, large, () => {})]);
  await clock.settle();
  await clock.idle(100);
  expect(clock.timers).toBe(0);
  expect(await results).toMatchObject([{ reason: { reason: "deadline-exceeded" } }]);
});

test.each([
  ["large", large, 1],
  ["small", small, 2],
])("%s reads that take long and return nothing are spread over turns", async (_, isSmall, turnMaxReads) => {
  let nowMs = 0;
  const turns: (() => void)[] = [];
  const clock = { ...systemClock, nowMs: () => nowMs, soon: (run: () => void) => void turns.push(run) };
  const pacer = new ReadPacer(clock, new ReadMemory(800, limits), limits);
  const slowRead = (): void => {
    nowMs += limits.readTurnMaxMs;
  };
  for (let read = 0; read < 10; read++) void pacer.run({ deadlineMs: 1000 }, isSmall, slowRead);
  turns.shift()?.();
  expect(nowMs).toBe((1 + turnMaxReads) * limits.readTurnMaxMs);
  for (const turn of turns) turn();
  expect(nowMs).toBe(10 * limits.readTurnMaxMs);
});

test("a read whose size can't be checked reports its own error", async () => {
  const { clock, memory, pacer } = setUp();
  memory.unsentBytes = () => 600;
  const fail = () => JSON.parse("no JSON");
  const results = Promise.allSettled([pacer.run({ deadlineMs: 1000 }, fail, fail)]);
  await clock.settle();
  expect(await results).toMatchObject([{ reason: expect.any(SyntaxError) }]);
});

test("small reads stop passing when their own responses fill the memory", async () => {
  const { clock, memory, pacer } = setUp();
  let begun = 0;
  memory.unsentBytes = () => 700 + begun;
  for (let read = 0; read < 200; read++) void pacer.run({ deadlineMs: 1000 }, small, () => begun++);
  await clock.settle();
  expect(begun).toBe(128);
});

test("the time of a composite read includes its later operations", async () => {
  let nowMs = 0;
  const soon = vi.fn(systemClock.soon);
  const pacer = new ReadPacer(
    { ...systemClock, nowMs: () => nowMs, soon },
    new ReadMemory(800, limits),
    limits,
  );
  const slowRead = async (): Promise<void> => {
    await Promise.resolve();
    nowMs += limits.readTurnMaxMs;
  };
  await Promise.all(
    Array.from({ length: 5 }, () => pacer.run({ deadlineMs: 1000, isComposite: true }, large, slowRead)),
  );
  expect(soon).toHaveBeenCalledOnce();
});
