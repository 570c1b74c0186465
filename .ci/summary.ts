/**
 * Shows how long each step and the slowest test files took, and adds up the results that each test run left behind.
 * --steps: a file with a line for each step, written by `.ci/run`; --skipped: what was left out, and how to run it.
 */
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import type { Failure, FileDuration } from "../proto/testing/results-file.ts";

const SLOWEST_FILES = 15;
const CAUSE_MAX_CHARACTERS = 400;

interface Results {
  failures: Failure[];
  durations: FileDuration[];
  numPassedTests: number;
  numFailedTests: number;
  numPendingTests: number;
  numTodoTests: number;
}

const { values } = parseArgs({
  options: {
    steps: { type: "string", default: "" },
    skipped: { type: "string", multiple: true, default: [] },
  },
});

const steps = readFileSync(values.steps, "utf8")
  .split("\n")
  .filter((line) => line !== "")
  .map((line) => {
    const [began, seconds, code, command] = line.split("\t");
    return { began: Number(began), seconds: Number(seconds), failed: code !== "0", command };
  })
  .sort((a, b) => a.began - b.began);

console.log("\n began  took  step (seconds; some run beside others)");
for (const { began, seconds, command } of steps) {
  const short = command?.replace(/\b([0-9a-f]{7})[0-9a-f]{33}\b/g, "$1");
  console.log(`${String(began).padStart(6)}${String(seconds).padStart(6)}  ${short}`);
}

/** What must be there: a run that left none did not come to its end. */
const expected = [
  "charts/test-results.json",
  "client/test-results.json",
  "operator/test-results.json",
  "proto/test-results.json",
  "replica/test-results.json",
  "test/test-results-architecture.json",
  "test/test-results-computing.json",
  "test/test-results-processes.json",
  "test/test-results-faults-alone.json",
  "test/test-results-faults-beside.json",
  ...(values.skipped.length > 0
    ? []
    : ["test/test-results-kubernetes.json", "test/test-results-cluster.json"]),
];

const failures = steps.filter(({ failed }) => failed).map(({ command }) => `step failed: ${command}`);
for (const file of expected) if (!existsSync(file)) failures.push(`missing: ${file}`);

/** A run that fails while it writes its results leaves a part of the file, or a file without `failures`. */
function readResults(file: string): Results | undefined {
  try {
    const results = JSON.parse(readFileSync(file, "utf8")) as Results;
    return "failures" in results ? results : undefined;
  } catch {
    return undefined;
  }
}

const failedTests: Failure[] = [];
const totals = { passed: 0, failed: 0, skipped: values.skipped.length };
const durations: FileDuration[] = [];
for (const file of globSync("*/test-results*.json")) {
  const results = readResults(file);
  if (results === undefined) {
    failures.push(`incomplete: ${file}`);
    continue;
  }
  failedTests.push(...results.failures.map((one) => ({ ...one, where: `${dirname(file)}/${one.where}` })));
  durations.push(...results.durations.map((one) => ({ ...one, file: join(dirname(file), one.file) })));
  totals.passed += results.numPassedTests;
  totals.failed += results.numFailedTests;
  totals.skipped += results.numPendingTests + results.numTodoTests;
}

const { RSTORE_SAMPLE_BY } = process.env;
const ran = new Set(durations.map(({ file }) => file));
const notRun = globSync("**/*.test.ts", { exclude: ["**/node_modules"] }).filter((file) => !ran.has(file));
// A step that has failed or was skipped explains the files that did not run.
if (failures.length === 0 && values.skipped.length === 0) {
  const isSampled = (file: string) =>
    RSTORE_SAMPLE_BY !== undefined && /\.(fault|kubernetes)\.test\.ts$/.test(file);
  for (const file of notRun) if (!isSampled(file)) failures.push(`no step runs this file: ${file}`);
}

console.log("\n  took  slowest test files (seconds)");
for (const { file, seconds } of durations.sort((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_FILES)) {
  console.log(`${String(seconds).padStart(6)}  ${file}`);
}

console.log();
for (const what of values.skipped) console.log(`SKIPPED: ${what}`);
if (RSTORE_SAMPLE_BY !== undefined) {
  console.log(
    `NOT RUN, and not counted below: ${notRun.length} test files, and most scenarios with Kubernetes. ` +
      'The lines with "NOT RUN" above name them, and .ci/run --all runs them.',
  );
}
for (const failure of failures) console.log(failure);
// A CI service may show only the last lines, so each failure is repeated here. The text of one can fill those lines.
for (const { where, text } of failedTests) console.log(`${where}\n${text.replace(/^(?=.)/gm, "    ")}`);
if (RSTORE_SAMPLE_BY !== undefined && (failedTests.length > 0 || steps.some(({ failed }) => failed))) {
  console.log(
    "Some tests draw new cases for each commit or run, so a fault can be older than this commit and pass unnoticed in the next.\n" +
      `This run had RSTORE_SAMPLE_BY=${RSTORE_SAMPLE_BY}. See "A failure that seems unrelated" in CONTRIBUTING.md.`,
  );
}
// The first failure of a file often causes the later ones, so it comes last.
for (const { where, text } of failedTests.toReversed()) {
  console.log(`FAILED: ${where}: ${text.replace(/\s+/g, " ").slice(0, CAUSE_MAX_CHARACTERS)}`);
}
if (totals.failed === 0) totals.failed = failures.length + failedTests.length;
console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
process.exitCode = totals.failed > 0 ? 1 : 0;
