import { expect, test } from "vitest";
import { type SuiteReport, suiteVerdict } from "./suite-verdict.ts";

function reportOf(failure: string): SuiteReport {
  const assertionResults = [
    { status: "passed", title: "elects a leader", failureMessages: [] },
    { status: "failed", title: "votes once", failureMessages: [`${failure}\n    at raft.ts:1:1`] },
  ];
  return { testResults: [{ message: "", assertionResults }] };
}

test("a failed assertion catches a mutation", () => {
  const verdict = suiteVerdict(reportOf("AssertionError: expected 2 to be 1"));
  expect(verdict).toEqual({ failed: ["votes once"], errors: [] });
});

test.each([
  ["votes once: ReferenceError: gone is not defined", reportOf("ReferenceError: gone is not defined")],
  [
    "a test file does not load: Parse error",
    { testResults: [{ message: "Parse error", assertionResults: [] }] },
  ],
  ["votes once: AssertionError: threw: no id", reportOf("AssertionError: threw: no id")],
  ["vitest failed outside of a test", { testResults: [] }],
])("broken code catches no mutation: %s", (error, report) => {
  expect(suiteVerdict(report)).toEqual({ failed: [], errors: [error] });
});

test("a test that exceeds its timeout catches no mutation", () => {
  const timeout = "TestTimeoutError: Test timed out in 120000ms.";
  expect(suiteVerdict(reportOf(timeout))).toEqual({ failed: [], errors: [`votes once: ${timeout}`] });
});
