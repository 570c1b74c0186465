import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Watchdog } from "./watchdog.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

test("a suspension does not count as a hang", () => {
  const expired = vi.fn();
  new Watchdog(1000, expired);
  // After a suspension of any length, each overdue timer fires once.
  vi.runOnlyPendingTimers();
  expect(expired).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1000);
  expect(expired).toHaveBeenCalledOnce();
});

test("the limit applies from the last restart, and expires once", () => {
  const expired = vi.fn();
  const watchdog = new Watchdog(1000, expired);
  vi.advanceTimersByTime(900);
  watchdog.restart();
  vi.advanceTimersByTime(999);
  expect(expired).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(expired).toHaveBeenCalledOnce();
  expect(vi.getTimerCount()).toBe(0);
});
