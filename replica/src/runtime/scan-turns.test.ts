import { expect, test } from "vitest";
import { systemClock } from "./clock.ts";
import { ScanTurns } from "./scan-turns.ts";

/** Runs scans at once. Returns the number of the turn in which each one ends. A turn takes 1 ms. */
function endsOf(
  scans: readonly { readonly steps: number; readonly deadlineMs?: number }[],
): Promise<number[]> {
  let nowMs = 0;
  const soon = (run: () => void): void =>
    systemClock.soon(() => {
      nowMs++;
      run();
    });
  const turns = new ScanTurns({ ...systemClock, nowMs: () => nowMs, soon });
  return Promise.all(
    scans.map(async ({ steps, deadlineMs = 10_000 }) => {
      const turn = turns.open({ deadlineMs });
      for (let step = 0; step < steps && nowMs < deadlineMs; step++) await turn();
      return nowMs;
    }),
  );
}

test("eight scans take steps at a time, and finish before the next ones continue", async () => {
  expect(await endsOf(Array(17).fill({ steps: 10 }))).toEqual([
    ...Array(8).fill(10),
    ...Array(8).fill(20),
    30,
  ]);
});

test("very long scans let others pass, and a waiting scan wakes at its deadline", async () => {
  const ends = await endsOf([...Array(8).fill({ steps: 200 }), { steps: 2 }, { steps: 2, deadlineMs: 5 }]);
  expect(ends.slice(8)).toEqual([66, 5]);
});
