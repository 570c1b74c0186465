import { expect, test } from "vitest";
import { contradict } from "./landmarks.ts";

const at = (index: number, term: number, timeMs = 0) => ({ index, term, timeMs });

test.each([
  ["the same entry", at(5, 2, 100), at(5, 2, 100), false],
  ["the same entry, once without its time", at(5, 2, 100), at(5, 2), false],
  ["two entries of one term", at(5, 2, 200), at(9, 2, 100), false],
  ["a later entry of a later term", at(5, 2), at(9, 3), false],
  ["a later entry of an earlier term", at(5, 3), at(9, 2), true],
  ["two terms at one index", at(5, 2), at(5, 3), true],
  ["two times at one index and term", at(5, 2, 100), at(5, 2, 101), true],
])("contradiction of %s: %j and %j", (_, one, other, expected) => {
  expect([contradict([one], [other]), contradict([other], [one])]).toEqual([expected, expected]);
});

test("one contradiction among other landmarks suffices", () => {
  expect(contradict([at(1, 1), at(7, 1), at(8, 4)], [at(1, 1), at(6, 2), at(20, 4)])).toBe(true);
});
