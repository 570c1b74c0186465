import { expect, test } from "vitest";
import type { Exhibit } from "./exhibit.ts";
import { quickLimits, withExhibits } from "./known-seeds.ts";

const exhibit = (name: string, property: string | undefined, seed: number): Exhibit => ({
  mutation: { name, faults: [], file: "a.ts", search: "a", replace: "" },
  caught: { property, message: "", seed, seeds: 3, seconds: 1 },
});

test("a quick search tries the known seed first, and then a limited number of others for as long as they take", () => {
  const { seeds, seconds } = quickLimits({ seed: 77, seeds: 3 }, 1);
  expect(seeds.slice(0, 3)).toEqual([77, 1, 2]);
  expect(seeds.length).toBeGreaterThanOrEqual(300);
  expect(seconds).toBeUndefined();
  expect(quickLimits({ seed: 77, seeds: 100 }, 1).seeds.length).toBe(3001);
});

test("new results replace the known seeds, and an undetected mutation has no known seed any more", () => {
  const known = { a: { seed: 1, seeds: 1 }, b: { seed: 2, seeds: 2 }, c: { seed: 5, seeds: 5 } };
  const tried = [exhibit("b", undefined, 9), exhibit("a", "stale-read", 4), exhibit("c", "stale-read", 5)];
  expect(withExhibits(known, tried)).toEqual({
    a: { seed: 4, seeds: 3 },
    c: { seed: 5, seeds: 5 },
  });
});
