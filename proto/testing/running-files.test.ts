import { expect, it, onTestFinished, vi } from "vitest";
import { RunningFiles } from "./running-files.ts";

it("a test file is named every five minutes until it or the run ends", () => {
  vi.useFakeTimers();
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  onTestFinished(() => {
    vi.useRealTimers();
    log.mockRestore();
  });
  const reporter = new RunningFiles();
  reporter.onTestModuleQueued({ relativeModuleId: "hangs.test.ts" });
  reporter.onTestModuleQueued({ relativeModuleId: "ends.test.ts" });
  reporter.onTestModuleEnd({ relativeModuleId: "ends.test.ts" });
  vi.advanceTimersByTime(10 * 60_000);
  reporter.onTestRunEnd();
  vi.advanceTimersByTime(10 * 60_000);
  expect(log.mock.calls.flat()).toEqual([
    " … hangs.test.ts is still running after 5 minutes",
    " … hangs.test.ts is still running after 10 minutes",
  ]);
});
