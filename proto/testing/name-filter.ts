import type { Reporter, TestModule, Vitest } from "vitest/node";

/**
 * Fails a run in which `-t` selects no test, which vitest counts as a success. This happens easily: `-t` takes a regular
 * expression, and many names end with an id in brackets.
 */
export class NameFilterCheck implements Reporter {
  #pattern: RegExp | undefined;

  onInit({ config }: Vitest): void {
    this.#pattern = config.testNamePattern;
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const pattern = this.#pattern;
    if (pattern === undefined) return;
    const tests = modules.flatMap(({ children }) => [...children.allTests()]);
    if (tests.some((test) => test.result().state !== "skipped")) return;
    console.error(
      `No test ran for -t ${pattern}. It is a regular expression, so write ( and ) as \\( and \\).`,
    );
    process.exitCode = 1;
  }
}
