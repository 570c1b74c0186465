import { expect, test } from "vitest";
import { shortened } from "./shortened.ts";

test.each([
  ["abc", "abc"],
  ["abcd", "abc…"],
  ["a😀b", "a😀…"],
  ["ab😀", "ab…"],
])("%s is shortened to %s, without half of a surrogate pair", (text, expected) => {
  expect(shortened(text, 3)).toBe(expected);
});
