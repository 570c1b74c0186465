import { expect, onTestFinished, test, vi } from "vitest";
import { Pace } from "./pace.ts";

test.for([
  { hasOutput: true, expected: 1 },
  { hasOutput: false, expected: 3 },
])("rests after $expected short steps if their output is $hasOutput", async ({ hasOutput, expected }) => {
  const usage = vi.spyOn(process, "cpuUsage").mockReturnValue({ user: 200, system: 0 });
  onTestFinished(() => usage.mockRestore());
  const pace = new Pace({ withoutRests: false });
  const step = (): Promise<void> => {
    pace.work(
      () => {},
      () => hasOutput,
    );
    // Only a rest notices the signal.
    return pace.rest(AbortSignal.abort());
  };
  for (let left = expected - 1; left > 0; left--) await step();
  await expect(step()).rejects.toThrow("aborted");
});
