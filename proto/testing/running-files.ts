import type { Reporter, TestModule } from "vitest/node";

const REPORT_EVERY_MINUTES = 5;

type File = Pick<TestModule, "relativeModuleId">;

/**
 * Names the test files that run for a long time. Without a terminal, vitest names a file only when it has ended. No timeout
 * ends a test that is in an endless loop, so the log of a cancelled run would not show which file hung.
 */
export class RunningFiles implements Reporter {
  readonly #timers = new Map<string, NodeJS.Timeout>();

  onTestModuleQueued({ relativeModuleId: file }: File): void {
    let minutes = 0;
    const report = () => {
      minutes += REPORT_EVERY_MINUTES;
      console.log(` … ${file} is still running after ${minutes} minutes`);
    };
    this.#timers.set(file, setInterval(report, REPORT_EVERY_MINUTES * 60_000).unref());
  }

  onTestModuleEnd({ relativeModuleId: file }: File): void {
    clearInterval(this.#timers.get(file));
    this.#timers.delete(file);
  }

  /** A file whose process was killed has no end of its own. */
  onTestRunEnd(): void {
    for (const timer of this.#timers.values()) clearInterval(timer);
    this.#timers.clear();
  }
}
