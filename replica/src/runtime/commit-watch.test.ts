import { expect, test } from "vitest";
import { CommitWatch } from "./commit-watch.ts";
import { limits } from "./limits.ts";

// A character is a second. w: writes wait; c: they wait, and others are committed; t: they wait in a new term; dot: idle.
test.each([
  ["writes wait for four election timeouts", "wwwww", false],
  ["writes wait for five", "wwwwww", true],
  ["a client pauses between its attempts", "ww..ww..", true],
  ["the clients have given up", "wwwwww...........", false],
  ["an overloaded cluster commits slowly", "wwwwcwwwwcwwww", false],
  ["an idle cluster gets a write", "........w", false],
  ["a single write was lost", "ww......", false],
  ["an entry is committed again", "wwwwwwc", false],
  ["another member leads", "wwwwwwt", false],
])("%s (%s), so commits are stalled: %s", (_, seconds, isStalled) => {
  const watch = new CommitWatch(limits, 1000);
  let [term, committed] = [1n, 1n];
  for (const [second, event] of [...seconds].entries()) {
    if (event === "c") committed += 1n;
    if (event === "t") term += 1n;
    watch.turnEnded(second * 1000, { term, committed, writesWait: event !== "." });
  }
  expect(watch.isStalled).toBe(isStalled);
});
