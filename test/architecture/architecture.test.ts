import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import {
  resourceSchema,
  type Schema,
} from "@rstore/operator/internal/api/v1alpha1/custom-resource-definition";
import { announced } from "@rstore/proto/testing/skips";
import { configSchema, environmentName } from "@rstore/replica/internal/runtime/config";
import { describe, expect, it } from "vitest";
import { checkDeadFiles, checkDirections, checkLibraries } from "./check-imports.ts";
import { checkAdrNames, checkImageBuild, checkLockFile } from "./check-repository.ts";
import { checkAmbience, checkMarks, checkPurity, checkSleeps } from "./check-text.ts";
import {
  describeViolations,
  isTest,
  listRepositoryFolder,
  loadSources,
  readRepositoryFile,
  repositoryRoot,
  type Violation,
} from "./source-tree.ts";

const packages = ["proto", "replica", "client", "operator", "charts", "test", "examples"].filter((name) =>
  existsSync(join(repositoryRoot, name)),
);
const sources = loadSources(packages);

function expectNone(violations: readonly Violation[]): void {
  expect(describeViolations(violations)).toBe("");
}

const withoutGit = !existsSync(join(repositoryRoot, ".git")) && "they need a clone with Git";

/** The words in the production code of a folder, without the files whose paths match `except`. */
function wordsIn(folder: string, except: RegExp): ReadonlySet<string> {
  const files = sources.filter(({ path }) => path.startsWith(folder) && !isTest(path) && !except.test(path));
  return new Set(files.flatMap(({ text }) => text.match(/\w+/g) ?? []));
}

describe("architecture rules of the repository", () => {
  it("imports between folders follow the table of allowed directions", () =>
    expectNone(checkDirections(sources)));
  it("each library is imported only in its folders", () => expectNone(checkLibraries(sources)));
  it("pure folders use no clock, random numbers, I/O, timers or promises", () =>
    expectNone(checkPurity(sources)));
  it("simulated code has no clock, random numbers, files or timers of its own", () =>
    expectNone(checkAmbience(sources)));
  it("every file is imported by another one", () => expectNone(checkDeadFiles(sources)));
  it("every setting of a replica has an effect: code outside of the configuration reads it", () => {
    const words = wordsIn("replica/src/", /\/config(-rules)?\.ts$/);
    // Settings for TLS are read as `${port}TlsCertFile`.
    const isRead = (key: string) => words.has(key) || words.has(key.replace(/^[a-z]+(?=Tls)/, ""));
    expect(Object.keys(configSchema.shape).filter((key) => !isRead(key))).toEqual([]);
  });
  it("every field of the spec has an effect: code of the operator outside of api/ names it", () => {
    const words = wordsIn("operator/src/", /\/api\//);
    // Kubernetes gets these as they are.
    const passedOn = ["resources", "affinity", "topologySpreadConstraints", "ipBlock"];
    const unread = (schema: Schema, path: string): string[] =>
      Object.entries((schema.items ?? schema).properties ?? {}).flatMap(([name, field]) => {
        if (passedOn.includes(name)) return [];
        return words.has(name) ? unread(field, `${path}.${name}`) : [`${path}.${name}`];
      });
    expect(unread(resourceSchema().properties.spec, "spec")).toEqual([]);
  });
  it("every variable in the template of pods is a setting of the replica, which ignores other variables", () => {
    const template = readRepositoryFile("operator/src/platform/kubernetes/pod-template.ts");
    const settings = Object.keys(configSchema.shape).map(environmentName);
    expect(template.match(/\bRSTORE_\w+/g)?.filter((name) => !settings.includes(name))).toEqual([]);
  });
  it("the client does not call Map.groupBy, which its type check permits and older browsers lack", () => {
    const callers = sources.filter(
      ({ path, text }) =>
        /^(client|proto)\/src\//.test(path) && !isTest(path) && text.includes("Map.groupBy("),
    );
    expect(callers.map(({ path }) => path)).toEqual([]);
  });
  it("the operator's tests share their loaded modules, and so use a spy or a parameter instead of vi.mock", () => {
    const mocking = sources.filter(
      ({ path, code }) => path.startsWith("operator/") && /\bvi\s*\.\s*(mock|doMock)\b/.test(code),
    );
    expect(mocking.map(({ path }) => path)).toEqual([]);
  });
  it("no test waits for a fixed time", () => expectNone(checkSleeps(sources)));
  it("there are no to-do marks and no disabled checks", () => expectNone(checkMarks(sources)));
  it("every module that a comment names exists", () => {
    const modules = new Set(sources.map(({ path }) => basename(path)));
    const missing = sources.flatMap(({ path, comments }) =>
      [...comments.matchAll(/(?<![\w./*-])[a-z][\w-]*\.ts\b/g)]
        .filter(([name]) => !modules.has(name))
        .map(([name]) => `${path}: ${name}`),
    );
    expect(missing).toEqual([]);
  });
  it.skipIf(announced(withoutGit))("no file has the markers of a merge conflict", () => {
    const search = ["grep", "--untracked", "-I", "-n", "-E", "^(<{7}|>{7}|[|]{7}) "];
    // Code 1: nothing was found.
    expect(spawnSync("git", search, { cwd: repositoryRoot, encoding: "utf8" })).toMatchObject({
      status: 1,
      stdout: "",
    });
  });
  it.skipIf(announced(withoutGit))("Git for Windows checks out files with their own line ends", () => {
    const files = execFileSync("git", ["ls-files", "--eol"], { cwd: repositoryRoot, encoding: "utf8" });
    const changed = files
      .split("\n")
      .filter((line) => line !== "" && !line.includes("attr/text=auto eol=lf"));
    expect(changed).toEqual([]);
  });
  it("the lock file contains no host name of a registry", () =>
    expectNone(checkLockFile("package-lock.json", readRepositoryFile("package-lock.json"))));
  it.skipIf(announced(withoutGit))("Git ignores the default folders for private keys and data", () => {
    const paths = ["certificates/ca.key", "data/store/data.mdb", ".rstore/store.yaml"];
    const { stdout } = spawnSync("git", ["check-ignore", ...paths], {
      cwd: repositoryRoot,
      encoding: "utf8",
    });
    expect(stdout.trim().split("\n")).toEqual(paths);
  });
  it.each([".dockerignore", "replica/Dockerfile", "operator/Dockerfile"])(
    "%s works with every builder",
    (path) => expectNone(checkImageBuild(path, readRepositoryFile(path))),
  );
  it("each decision record has its own number", () =>
    expectNone(checkAdrNames("docs/adr", listRepositoryFolder("docs/adr"))));
});
