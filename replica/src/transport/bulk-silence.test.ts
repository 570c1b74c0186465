import { expect, test } from "vitest";
import { watchBulkSilence } from "./bulk-silence.ts";

test.each<[string, number[], (nowMs: number) => number | undefined]>([
  ["carries pings", [], (nowMs) => nowMs],
  ["falls silent", [30_000, 50_000], (nowMs) => Math.min(nowMs, 10_000)],
  ["is missing", [20_000, 40_000, 60_000], () => undefined],
])("a bulk connection that %s is reported at the times %j", (_, expected, bytesAt) => {
  let nowMs = 0;
  let fire: (() => void) | undefined;
  const after = (delayMs: number, callback: () => void) => {
    fire = () => {
      nowMs += delayMs;
      callback();
    };
    return () => {
      fire = undefined;
    };
  };
  const reports: number[] = [];
  const stop = watchBulkSilence({
    clock: { nowMs: () => nowMs, after },
    stallTimeoutMs: 30_000,
    bytesRead: () => bytesAt(nowMs),
    stalled: () => reports.push(nowMs),
  });
  while (nowMs < 60_000) fire!();
  stop();
  expect([reports, fire]).toEqual([expected, undefined]);
});
