import { getEventListeners } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { anySignal } from "./any-signal.ts";

test("without AbortSignal.any, a signal follows an earlier or a later abort, and leaves no listener", () => {
  vi.stubGlobal("AbortSignal", {});
  onTestFinished(() => void vi.unstubAllGlobals());
  const lasting = new AbortController().signal;
  const call = new AbortController();
  const signal = anySignal([lasting, call.signal]);
  expect(signal.aborted).toBe(false);
  call.abort("stopped");
  expect(signal.reason).toBe("stopped");
  expect(anySignal([lasting, call.signal]).reason).toBe("stopped");
  expect(getEventListeners(lasting, "abort")).toEqual([]);
});
