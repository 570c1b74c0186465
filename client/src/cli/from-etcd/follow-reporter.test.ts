import { expect, onTestFinished, test, vi } from "vitest";
import type { Follower } from "./follow.ts";
import { followReporter } from "./follow-reporter.ts";

test("the report says once that a quiet etcd answers again", () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const follower = { newest: 5n, behind: 0n, changes: 0, problem: undefined as string | undefined };
  const lines: string[] = [];
  const report = followReporter(follower as Follower, (line) => lines.push(line));
  for (const problem of [undefined, "no leader", undefined, undefined]) {
    follower.problem = problem;
    vi.advanceTimersByTime(11_000);
    report();
  }
  const usual = "etcd is at revision 5; rstore is 0 behind; 0 changes copied";
  expect(lines).toEqual([usual, "etcd does not answer: no leader. Trying again", usual]);
});
