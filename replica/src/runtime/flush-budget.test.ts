import { expect, test } from "vitest";
import { FlushBudget } from "./flush-budget.ts";

const rules = { min: 10, max: 1000, growth: 2, extraMs: 100, totalMs: 5000 };

/** The budget after many flushes that use all of it. */
function settled(budget: FlushBudget, baseMs: number, eachMs: number): number {
  for (let flush = 0; flush < 50; flush++) budget.flushed(budget.amount, baseMs + eachMs * budget.amount);
  return budget.amount;
}

test.each([
  { disk: "a fast disk", baseMs: 0, eachMs: 0, amount: 1000 },
  { disk: "a disk with a long delay", baseMs: 2000, eachMs: 0.1, amount: 1000 },
  { disk: "a disk with little throughput", baseMs: 0, eachMs: 2, amount: 62 },
  { disk: "a disk that is near its deadline", baseMs: 0, eachMs: 500, amount: 10 },
])("on $disk the budget becomes $amount, also if the disk was fast before", ({ baseMs, eachMs, amount }) => {
  expect(settled(new FlushBudget(rules), baseMs, eachMs)).toBe(amount);
  const budget = new FlushBudget(rules);
  expect(settled(budget, 20, 0)).toBe(1000);
  expect(settled(budget, baseMs, eachMs)).toBe(amount);
});

test("the budget starts small, and grows step by step", () => {
  const budget = new FlushBudget(rules);
  expect(budget.amount).toBe(10);
  budget.flushed(10, 1);
  expect(budget.amount).toBe(20);
});

test("one slow flush at the start does not permit slow flushes later", () => {
  const budget = new FlushBudget(rules);
  budget.flushed(10, 2000);
  expect(settled(budget, 0, 2)).toBeLessThan(100);
});

test("the budget grows on a disk whose delay varies", () => {
  const budget = new FlushBudget(rules);
  for (let flush = 0; flush < 30; flush++) budget.flushed(budget.amount, flush % 3 === 0 ? 200 : 2000);
  expect(budget.amount).toBe(1000);
});

test("slow flushes of other changes do not permit slow flushes later", () => {
  const budget = new FlushBudget(rules);
  for (let flush = 0; flush < 8; flush++) budget.flushed(0, 2000);
  expect(settled(budget, 0, 2)).toBeLessThan(100);
});
