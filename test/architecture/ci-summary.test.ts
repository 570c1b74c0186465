import { execFileSync, spawn, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { repositoryRoot } from "./source-tree.ts";

const failingTests = `
  const succeeded = (stderr) => expect({ code: 4, stdout: "", stderr }).toMatchObject({ code: 0 });
  test("command", () => succeeded("rstore: the store has no leader"));
  test("long output", () => succeeded("-".repeat(8000) + "the last words"));
  test("list", () => {
    const keys = Array.from({ length: 3000 }, (_, i) => "key " + i);
    expect(keys.with(1500, "another key")).toEqual(keys);
  });
  test("cause", () => Promise.reject(new Error("fetch failed", { cause: new Error("connection refused") })));
  test("no error", () => Promise.reject({ reason: "no space" }));
  test("no stack", () => Promise.reject(Object.assign(new Error("no frames"), { stack: null })));
  test("hasty", () => new Promise((resolve) => {
    void Promise.reject(new Error("nobody waited"));
    setImmediate(resolve);
  }));
  describe("group", () => {
    beforeAll(() => Promise.reject(new Error("the store did not start")));
    test("skipped", () => {});
  });`;

const commit = "0123456789".repeat(4);
let summary = "";

beforeAll(() => {
  const folder = scratchDirectory("summary");
  const root = join(folder, "proto");
  mkdirSync(root);
  writeFileSync(join(root, "a.test.ts"), failingTests);
  writeFileSync(join(root, "test-results-cut.json"), '{"numPassedTests":');
  writeFileSync(join(root, "test-results-plain.json"), '{"numPassedTests":1}');
  writeFileSync(join(folder, "steps"), "");
  const config = join(repositoryRoot, "proto/vitest.config.ts");
  spawnSync(join(repositoryRoot, "node_modules/.bin/vitest"), ["run", "--globals", "-r", root, "-c", config]);
  const args = [join(repositoryRoot, ".ci/summary.ts"), "--steps", "steps"];
  const env = { ...process.env, RSTORE_SAMPLE_BY: commit };
  summary = spawnSync(process.execPath, args, { cwd: folder, env, encoding: "utf8" }).stdout;
  return () => removeScratch(folder);
});

it.each([
  ["the output of a failed command", "stderr: 'rstore: the store has no leader'"],
  ["the end of a long output", "the last words"],
  ["the difference in the middle of a long list", '+   "another key"'],
  ["the cause of an error", "caused by Error: connection refused"],
  ["a thrown value that is no error", "reason: 'no space'"],
  ["an error without a stack", "Error: no frames"],
  ["results that are cut off", "incomplete: proto/test-results-cut.json"],
  ["results without their failures", "incomplete: proto/test-results-plain.json"],
  ["an unhandled error and its test", 'a.test.ts, unhandled in or after "hasty"\n    Error: nobody waited'],
  ["the error of a group's hook", "a.test.ts > group\n    Error: the store did not start"],
])("the summary of CI shows %s", (_, text) => {
  expect(summary).toContain(text);
});

it("the summary of CI names the slowest test files", () => {
  expect(summary).toMatch(/slowest test files.*\n +\d+ {2}proto\/a\.test\.ts\n/);
});

it("the summary of CI ends with a line for each failed test and its error, the first failure last", () => {
  expect(summary).toMatch(
    /> cause: Error: fetch failed.*\n(FAILED: .*\n)*FAILED: .* > command: .*has no leader.*\n/,
  );
  expect(summary).toMatch(/\nFAILED: .*\n\d+ passed.*\n$/);
});

it("the summary of CI names what chose its cases, and the section that says how to repeat them", () => {
  expect(summary).toContain(`RSTORE_SAMPLE_BY=${commit}`);
  const [, section] = /"(.*)" in CONTRIBUTING\.md/.exec(summary) ?? [];
  expect(readFileSync(join(repositoryRoot, "CONTRIBUTING.md"), "utf8")).toContain(`# ${section}\n`);
});

it("the summary of CI shortens long values", () => {
  expect(summary).toContain("characters left out");
  expect(summary.length).toBeLessThan(10_000);
});

/** The summary of a run in which each step has passed, and none has run these files. */
function summaryWithout(files: readonly string[], sampleBy: string | undefined): string {
  const folder = scratchDirectory("not-run");
  onTestFinished(() => removeScratch(folder));
  const write = (file: string, text: string) => {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  };
  for (const file of ["steps", ...files]) write(file, "");
  const args = [join(repositoryRoot, ".ci/summary.ts"), "--steps", "steps"];
  const env = { ...process.env, RSTORE_SAMPLE_BY: sampleBy };
  const summarize = () => spawnSync(process.execPath, args, { cwd: folder, env, encoding: "utf8" }).stdout;
  const counts = { numPassedTests: 1, numFailedTests: 0, numPendingTests: 0, numTodoTests: 0 };
  for (const [file] of summarize().matchAll(/(?<=^missing: ).+/gm))
    write(file, JSON.stringify({ ...counts, failures: [], durations: [] }));
  return summarize();
}

it("CI counts the slow test files that a commit has not chosen", () => {
  const files = ["test/a.fault.test.ts", "test/b.kubernetes.test.ts", "node_modules/c/c.test.ts"];
  expect(summaryWithout(files, commit)).toMatch(/^NOT RUN.* 2 test files.*\n\d+ passed, 0 failed/m);
});

it.each([
  ["examples/chat/a.test.ts", commit],
  ["test/a.fault.test.ts", undefined],
])("CI fails if no step runs %s, with RSTORE_SAMPLE_BY=%s", (file, sampleBy) => {
  const output = summaryWithout([file], sampleBy);
  expect(output).toContain(`no step runs this file: ${file}\n`);
  expect(output).toContain(" passed, 1 failed");
});

/** Starts `.ci/run` as this user on a machine with few programs, and cancels it at the build. Resolves to its output. */
function cancelledRun(uid: number, ...args: string[]): Promise<string> {
  const folder = scratchDirectory("cancelled");
  onTestFinished(() => removeScratch(folder));
  const ci = join(folder, ".ci");
  mkdirSync(ci);
  copyFileSync(join(repositoryRoot, ".ci/run"), join(ci, "run"));
  symlinkSync(join(repositoryRoot, ".ci/summary.ts"), join(ci, "summary.ts"));
  symlinkSync(process.execPath, join(ci, "node"));
  const program = (name: string, line: string) =>
    writeFileSync(join(ci, name), `#!/bin/sh\n${line}`, { mode: 0o755 });
  for (const name of ["apt-get", "micromamba", "git", "etcd-programs", "kubernetes"]) program(name, "exit 1");
  // A CI service signals the whole process group.
  program("npm", 'case "$*" in "run check") exit 1 ;; "run build") kill -TERM 0 ;; esac');
  program("id", `echo ${uid}`);
  const basics = "command -v bash cat df dirname env mktemp rm sed tail touch";
  for (const path of execFileSync("bash", ["-c", basics], { encoding: "utf8" }).trim().split("\n"))
    symlinkSync(path, join(ci, basename(path)));
  const env = { ...process.env, PATH: ci };
  const run = spawn(join(ci, "run"), args, { env, detached: true, stdio: ["ignore", "pipe", "ignore"] });
  return textOf(run.stdout);
}

it("a cancelled run of CI ends with its summary", async () => {
  const output = await cancelledRun(0);
  expect(output).toMatch(/=== npm run build\n=== cancelled after.*step failed: npm run check\n/s);
});

it("CI says that it has run only a part of the tests, unless it has run all", async () => {
  expect(await cancelledRun(0)).toMatch(/^NOT RUN.* \.ci\/run --all runs them/m);
  expect(await cancelledRun(0, "--all")).toMatch(/^=== cancelled(?!.*NOT RUN)/ms);
});

it("CI answers an unknown argument with its usage, and runs nothing", async () => {
  expect(await cancelledRun(0, "--al")).toMatch(/^(?!.*===).*\.ci\/run --all/s);
});

it("CI installs missing programs if it runs as root", async () => {
  expect(await cancelledRun(0)).toMatch(/^=== env .* apt-get .* install .* chromium/m);
});

it("without root, CI lists the missing programs and does not try to install them", async () => {
  const output = await cancelledRun(1000);
  expect(output).not.toMatch(/^=== .*apt-get/m);
  expect(output).toMatch(/sudo apt-get install .*chromium/);
});
