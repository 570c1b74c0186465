import { expect, test } from "vitest";
import type { Resources } from "../metrics/process-watch.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { MIB } from "./setting-types.ts";
import { ShortageWatch } from "./shortage-watch.ts";

/** Runs the watch for 30 seconds, and returns what it logged. */
async function linesFor(
  storeMiB: number,
  resourcesAt: (nowMs: number) => Partial<Resources>,
): Promise<unknown[]> {
  const clock = new ManualClock();
  const lines: unknown[] = [];
  const usual = { cpuWaitMs: undefined, memoryBytes: 512 * MIB, anonymousBytes: 200 * MIB };
  const watch = new ShortageWatch({
    resources: () => ({ ...usual, ...resourcesAt(clock.nowMs()) }),
    storeBytes: () => storeMiB * MIB,
    clock,
    log: { isDebug: false, record: (id, fields) => void lines.push([id, fields]) },
  });
  watch.start();
  await clock.idle(30_000);
  watch.stop();
  expect(clock.timers).toBe(0);
  return lines;
}

test("a replica warns while it waits for a processor most of the time, and not afterwards", async () => {
  const lines = await linesFor(1, (nowMs) => ({ cpuWaitMs: 50_000 + 0.9 * Math.min(nowMs, 15_000) }));
  expect(lines).toEqual([["cpu.low", { percent: 90 }]]);
});

test("a replica warns if the store does not fit into the memory that the process leaves", async () => {
  expect(await linesFor(312, () => ({}))).toEqual([]);
  expect(await linesFor(313, () => ({}))).toContainEqual([
    "memory.low",
    { storeMiB: 313, processMiB: 200, memoryMiB: 512 },
  ]);
});
