import { expect, onTestFinished, test, vi } from "vitest";
import type { Follower } from "./follow.ts";
import { followReporter } from "./follow-reporter.ts";

/** The report about a quiet etcd, for one state of the follower in each interval. */
function linesFor(states: readonly Partial<Follower>[], intervalMs = 11_000): string[] {
  vi.useFakeTimers({ toFake: ["performance"] });
  vi.advanceTimersByTime(60_000);
  onTestFinished(() => void vi.useRealTimers());
  const follower = { newest: 5n, behind: 0n, changes: 0 };
  const lines: string[] = [];
  const report = followReporter(follower as Follower, (line) => lines.push(line));
  for (const state of states) {
    Object.assign(follower, { behind: 0n, problem: undefined }, state);
    vi.advanceTimersByTime(intervalMs);
    report();
  }
  return lines;
}

const caughtUp = "following etcd, which is at revision 5; rstore is 0 behind; 0 changes copied";

test("there is no report at the start, when the follower knows only the revision of the copy", () => {
  expect(linesFor([{}], 0)).toEqual([]);
});

test("the report says once that a quiet etcd answers again", () => {
  const lines = linesFor([{}, { problem: "no leader" }, {}, {}]);
  expect(lines).toEqual([caughtUp, "the import can't follow etcd: no leader. Trying again", caughtUp]);
});

test("the report says once that rstore has caught up with a quiet etcd", () => {
  expect(linesFor([{ behind: 2n }, {}, {}])).toEqual([expect.stringContaining("2 behind"), caughtUp]);
});

test("each report says that the import follows etcd, because kubectl may lose the first lines of output", () => {
  expect(linesFor([{}])).toEqual([expect.stringContaining("following etcd")]);
});
