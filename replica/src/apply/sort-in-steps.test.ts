import { expect, it } from "vitest";
import { sortInSteps } from "./sort-in-steps.ts";

it.each([0, 1, 2048, 2049, 50_001])("sorts %i items stably, with few comparisons in each step", (length) => {
  const compare = (a: number, b: number): number => ((a * 7919) % 1000) - ((b * 7919) % 1000);
  const items = Array.from({ length }, (_, at) => at);
  const expected = items.toSorted(compare);
  const comparisons = [0];
  const steps = sortInSteps(items, (a, b) => {
    comparisons[0]!++;
    return compare(a, b);
  });
  for (const _ of steps) comparisons.unshift(0);
  expect(items.join()).toBe(expected.join());
  expect(Math.max(...comparisons)).toBeLessThan(25_000);
});
