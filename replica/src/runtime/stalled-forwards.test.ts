import { expect, test } from "vitest";
import { StalledForwards } from "./stalled-forwards.ts";

const voters = [1n, 2n, 3n];

test("a leader hands over once when the writes of a majority of the voters have stalled", () => {
  const stalls = new StalledForwards();
  const learner = 4n;
  const verdicts = [2n, 2n, learner, 3n, 3n].map((peer) => stalls.add(peer, voters, 0));
  expect(verdicts).toEqual([false, false, false, true, false]);
});

test("stalls that are far apart don't add up", () => {
  const stalls = new StalledForwards();
  stalls.add(2n, voters, 0);
  expect(stalls.add(3n, voters, 3_600_000)).toBe(false);
});
