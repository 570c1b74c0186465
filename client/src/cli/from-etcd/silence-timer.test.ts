import { expect, onTestFinished, test, vi } from "vitest";
import { SilenceTimer } from "./silence-timer.ts";

test("the silence begins again when one of several calls ends", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const onSilence = vi.fn();
  const silence = new SilenceTimer(onSilence);
  void silence.during(new Promise(() => {}));
  await vi.advanceTimersByTimeAsync(9_000);
  await silence.during(Promise.resolve());
  await vi.advanceTimersByTimeAsync(9_000);
  expect(onSilence).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(onSilence).toHaveBeenCalledOnce();
});
