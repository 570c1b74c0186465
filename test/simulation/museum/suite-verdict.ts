import { isBrokenCode } from "./is-broken-code.ts";

/** The parts of vitest's JSON report that the verdict needs. */
export interface SuiteReport {
  readonly testResults: readonly {
    /** The error of a file that did not load. */
    readonly message: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly title: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

export interface Verdict {
  /** The names of the tests that noticed a wrong behavior. */
  readonly failed: readonly string[];
  /** Other failures. They don't show that a test notices a missing guard. */
  readonly errors: readonly string[];
}

/** Random schedules report an unexpected error in this way, without its class. */
const THROWN_IN_SCHEDULE = /^AssertionError: threw: /;

/** On a busy machine, a test can time out without any mutation. */
const TIMED_OUT = /^\w+: (Test|Hook) timed out in /;

/** Sorts the failures of a run of vitest: tests that noticed the mutation, and other errors. */
export function suiteVerdict({ testResults }: SuiteReport): Verdict {
  const failed: string[] = [];
  const errors: string[] = [];
  for (const { message, assertionResults } of testResults) {
    if (message !== "") errors.push(`a test file does not load: ${firstLine(message)}`);
    for (const { status, title, failureMessages } of assertionResults) {
      if (status !== "failed") continue;
      const other = failureMessages.find(isInconclusive);
      if (other === undefined) failed.push(title);
      else errors.push(`${title}: ${firstLine(other)}`);
    }
  }
  if (failed.length + errors.length === 0) errors.push("vitest failed outside of a test");
  return { failed, errors };
}

function isInconclusive(message: string): boolean {
  return isBrokenCode({ message }) || THROWN_IN_SCHEDULE.test(message) || TIMED_OUT.test(message);
}

function firstLine(text: string): string {
  return text.split("\n")[0]!;
}
