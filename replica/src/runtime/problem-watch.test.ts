import { expect, test } from "vitest";
import type { Logger } from "../log.ts";
import { systemClock } from "./clock.ts";
import { ProblemWatch } from "./problem-watch.ts";

test("problems of the first seconds are not logged, because a start always has some", () => {
  const lines: unknown[] = [];
  const log: Logger = { isDebug: false, record: (id) => void lines.push(id) };
  const due: { ms: number; call: () => void }[] = [];
  let problems = ["no leader is known"];
  const after = (ms: number, call: () => void) => {
    due.push({ ms, call });
    return () => {};
  };
  const watch = new ProblemWatch({ problems: () => problems, clock: { nowMs: () => 0, after }, log });
  watch.start();
  expect(due.at(-1)!.ms).toBeGreaterThanOrEqual(5000);
  problems = [];
  due.at(-1)!.call();
  expect(lines).toEqual([]);
  problems = ["the disk is full"];
  expect(due.at(-1)!.ms).toBe(1000);
  due.at(-1)!.call();
  expect(lines).toEqual(["problem.raised"]);
});

test("a problem is logged when it begins and when it ends, not at each check", () => {
  const lines: unknown[] = [];
  const log: Logger = { isDebug: false, record: (id, fields) => void lines.push([id, fields]) };
  let problems: string[] = [];
  let nowMs = 0;
  const watch = new ProblemWatch({
    problems: () => problems,
    clock: { ...systemClock, nowMs: () => nowMs },
    log,
  });
  for (const found of [[], ["a"], ["a", "b"], ["a", "b"], ["b"], []]) {
    problems = found;
    watch.check();
    nowMs += 1000;
  }
  expect(lines).toEqual([
    ["problem.raised", { problem: "a" }],
    ["problem.raised", { problem: "b" }],
    ["problem.cleared", { problem: "a", lastedMs: 3000 }],
    ["problem.cleared", { problem: "b", lastedMs: 3000 }],
  ]);
});

const certificate = "the TLS certificate for";
const authority = 'the authority "CN=a" for certificates of callers on the port for';

test.each([
  [`${certificate} clients expires at noon`, `${certificate} clients expired at noon`, false],
  [`${certificate} clients expires at noon`, `${certificate} members expired at noon`, true],
  [`${authority} clients expires at noon`, `${authority} clients expired at noon`, false],
  [`${authority} clients expires at noon`, `${authority} metrics expired at noon`, true],
  [
    "the new TLS certificate for members is not used: a.key contains no private key",
    "the new TLS certificate for members is not used: it expired at noon",
    false,
  ],
  ["the store has reached its quota (--quota-bytes)", "the disk is almost full with other files", false],
  ["no leader is known", "removed from the cluster", false],
  ["no leader is known", "has no connection to the peer port of the leader", false],
  ["has not caught up since its start", "is behind the leader, and catches up by a snapshot", false],
  ["writes wait, and this member has seen no commit", "no leader is known", false],
  ["no leader is known", "the disk is almost full", true],
])('when "%s" gives way to "%s", it is logged as solved: %s', (before, after, isSolved) => {
  const ids: string[] = [];
  const log: Logger = { isDebug: false, record: (id) => void ids.push(id) };
  let problems = [before];
  const watch = new ProblemWatch({ problems: () => problems, clock: systemClock, log });
  watch.check();
  problems = [after];
  watch.check();
  expect(ids).toEqual(["problem.raised", "problem.raised", ...(isSolved ? ["problem.cleared"] : [])]);
});
