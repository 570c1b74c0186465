import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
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
  test("unhandled", () => new Promise((resolve) => {
    void Promise.reject(new Error("nobody waited"));
    setImmediate(resolve);
  }));
  describe("group", () => {
    beforeAll(() => Promise.reject(new Error("the store did not start")));
    test("skipped", () => {});
  });`;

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
  summary = spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" }).stdout;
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
  ["an unhandled error", "a.test.ts, unhandled\n    Error: nobody waited"],
  ["the error of a group's hook", "a.test.ts > group\n    Error: the store did not start"],
])("the summary of CI shows %s", (_, text) => {
  expect(summary).toContain(text);
});

it("the summary of CI shortens long values", () => {
  expect(summary).toContain("characters left out");
  expect(summary.length).toBeLessThan(10_000);
});
