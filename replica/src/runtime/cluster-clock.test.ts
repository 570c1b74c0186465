import { expect, test } from "vitest";
import { ClusterClock } from "./cluster-clock.ts";

const electionTimeoutMs = 1000;

function createClock() {
  const state = { nowMs: 50, appliedMs: 700, appliedTerm: 1n };
  const time = new ClusterClock({
    clock: { nowMs: () => state.nowMs },
    appliedMs: () => state.appliedMs,
    appliedTerm: () => state.appliedTerm,
    savedEveryMs: 10_000,
    electionTimeoutMs,
  });
  const after = (ms: number): number => {
    state.nowMs += ms;
    return time.nowMs();
  };
  return { state, time, after };
}

test("the time continues from the log, one election timeout after an election (C6)", () => {
  const { state, time, after } = createClock();
  after(5000);
  state.appliedMs = 900;
  time.leads(2n);
  expect(time.isHeld).toBe(true);
  expect(after(999)).toBe(900);
  expect(after(1)).toBe(900);
  expect(time.isHeld).toBe(false);
  expect(after(300)).toBe(1200);
  state.appliedMs = 2000;
  expect(after(10), "an entry of the leader before was applied late").toBe(2000);
});

test("time while the process was suspended counts at most as one election timeout (C5)", () => {
  const { time, after } = createClock();
  time.leads(2n);
  after(electionTimeoutMs);
  expect(after(3_600_000)).toBe(700 + electionTimeoutMs);
  expect(after(20)).toBe(720 + electionTimeoutMs);
});

test("a former leader that counted on its own starts its new term with the applied time (C6)", () => {
  const { state, time, after } = createClock();
  time.leads(2n);
  for (let i = 0; i < 10; i += 1) after(electionTimeoutMs);
  state.appliedMs = 3000;
  time.leads(4n);
  expect(time.nowMs()).toBe(3000);
  after(electionTimeoutMs + 100);
  time.leads(4n);
  expect(time.nowMs(), "the same term").toBe(3100);
});

test("the estimate does not include the time without a leader once an entry of the next leader is applied", () => {
  const { state, time } = createClock();
  time.follow();
  state.nowMs += 30_000;
  state.appliedTerm = 2n;
  expect(time.estimateMs()).toBe(700);
});
