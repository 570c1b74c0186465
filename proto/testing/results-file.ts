import { readFileSync, writeFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { inspect, stripVTControlCharacters } from "node:util";
import type { SerializedError } from "vitest";
import { JsonReporter, type TestModule } from "vitest/node";

/** The bound of each message and each diff. */
const TEXT_MAX_CHARACTERS = 2000;
const FRAMES_MAX = 4;
/** The number of errors that are shown for one test. Causes count as errors. */
const ERRORS_MAX = 3;

export interface Failure {
  /** The path of the test file, followed by the name of the test or group that failed. */
  readonly where: string;
  readonly text: string;
}

export interface FileDuration {
  readonly file: string;
  readonly seconds: number;
}

/**
 * Writes vitest's JSON report, and adds `failures` and `durations` for the summary of `.ci/run`. The report itself lacks
 * diffs, causes, unhandled errors, and the errors and the time of a group's hooks.
 */
export class ResultsFile extends JsonReporter {
  override async onTestRunEnd(
    modules: readonly TestModule[],
    unhandled: readonly SerializedError[] = [],
  ): Promise<void> {
    await super.onTestRunEnd(modules);
    const { root } = this.ctx.config;
    const failures: Failure[] = [
      ...modules.flatMap(failuresOf),
      ...unhandled.map((error) => ({ where: originOf(error, root), text: describeErrors([error]) })),
    ];
    const durations = modules.map(durationOf);
    const path = resolve(root, this.options.outputFile!);
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, "utf8")), failures, durations }));
  }
}

/** vitest records the file and the test that ran last. An earlier test may have caused the error. */
function originOf({ VITEST_TEST_PATH: file, VITEST_TEST_NAME: test }: SerializedError, root: string): string {
  const when = typeof test === "string" ? `unhandled in or after "${test}"` : "unhandled";
  return typeof file === "string" ? `${relative(root, file)}, ${when}` : when;
}

function durationOf(module: TestModule): FileDuration {
  const { collectDuration, duration } = module.diagnostic();
  return { file: module.relativeModuleId, seconds: Math.round((collectDuration + duration) / 1000) };
}

function failuresOf(module: TestModule): Failure[] {
  const { relativeModuleId: file, children } = module;
  const failedTests = [...children.allTests("failed")];
  return [
    { where: file, errors: module.errors() },
    ...[...children.allSuites()].map((one) => ({ where: `${file} > ${one.fullName}`, errors: one.errors() })),
    ...failedTests.map((one) => ({ where: `${file} > ${one.fullName}`, errors: one.result().errors ?? [] })),
  ]
    .filter(({ errors }) => errors.length > 0)
    .map(({ where, errors }) => ({ where, text: describeErrors(errors) }));
}

function describeErrors(errors: readonly SerializedError[]): string {
  const texts = errors.flatMap((error) => {
    const chain = [describeError(error)];
    for (let cause = error.cause; cause && chain.length < ERRORS_MAX; cause = cause.cause) {
      chain.push(`caused by ${describeError(cause)}`);
    }
    return chain;
  });
  return texts.slice(0, ERRORS_MAX).join("\n");
}

function describeError(error: SerializedError): string {
  // A thrown value or a cause need not be an `Error`, and then has no message.
  if (typeof error.message !== "string") return bounded(inspect(error));
  const { name = "Error", message, diff, stack } = error;
  // vitest's default reporter has put this prefix into the names of causes.
  const title = `${name}: ${message}`.replace(/^(Caused by: )+/, "");
  const texts = typeof diff === "string" ? [title, diff] : [title];
  const frames = String(stack)
    .replace(message, "")
    .split("\n")
    .filter((line) => /^\s+at .*:\d+/.test(line) && !/node_modules|node:/.test(line));
  return [...texts.map(bounded), ...frames.slice(0, FRAMES_MAX)].join("\n");
}

/** Keeps both ends: a program often prints the reason of its failure last. */
function bounded(colored: string): string {
  const text = stripVTControlCharacters(colored);
  const excess = text.length - TEXT_MAX_CHARACTERS;
  if (excess <= 0) return text;
  const half = TEXT_MAX_CHARACTERS / 2;
  return `${text.slice(0, half)} [${excess} characters left out] ${text.slice(-half)}`;
}
