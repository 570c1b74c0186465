import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { pathToFileURL } from "node:url";
import { missingOwnPackages } from "@rstore/proto/testing/own-packages";
import { isPassedToTests, prepareTests } from "@rstore/proto/testing/prepare-tests";
import { configSchema, environmentName } from "@rstore/replica/internal/runtime/config";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { isTest, loadSources, readRepositoryFile, repositoryRoot } from "./source-tree.ts";

const tests = loadSources(["proto", "replica", "client", "operator", "charts", "test"]).filter(({ path }) =>
  isTest(path),
);

describe("the variables of a developer's shell", () => {
  it("don't reach tests if they configure a program", () => {
    const ofReplica = Object.keys(configSchema.shape).map(environmentName);
    const ofOthers = ["RSTORE_ENDPOINTS", "RSTORE_USER", "ETCDCTL_ENDPOINTS", "ETCD_DATA_DIR", "AWS_PROFILE"];
    expect([...ofReplica, ...ofOthers].filter(isPassedToTests)).toEqual([]);
  });

  it("don't reach tests if they configure Helm, which would install the chart in another cluster", () => {
    expect(["HELM_KUBECONTEXT", "HELM_KUBEAPISERVER", "HELM_NAMESPACE"].filter(isPassedToTests)).toEqual([]);
  });

  it("don't reach tests if they change the output of programs or switch off the check of certificates", () => {
    expect(["FORCE_COLOR", "LC_ALL", "NODE_TLS_REJECT_UNAUTHORIZED"].filter(isPassedToTests)).toEqual([]);
  });

  it("don't reach tests if a hook of Git sets them: a clone in a test would overwrite the developer's index", () => {
    expect(["GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"].filter(isPassedToTests)).toEqual([]);
  });

  it.each([
    ["RSTORE_BACKUP_RUNS", "1,000"],
    ["RSTORE_FAULTS_MINUTES", "30m"],
    ["RSTORE_FAULTS_SEED", "random"],
    ["RSTORE_HTTP2_RUNS", ""],
  ])("stop the tests if %s is %j and not a number", (name, value) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv(name, value);
    expect(prepareTests).toThrow(`${name} must be a number`);
  });

  it("reach tests that read them: add new ones to proto/testing/prepare-tests.ts", () => {
    const read = tests.flatMap(({ text }) => text.match(/(?<=process\.env\.)RSTORE_\w+/g) ?? []);
    const documented = ["CONTRIBUTING.md", "docs/testing.md"].flatMap(
      (path) => readRepositoryFile(path).match(/\bRSTORE_\w+/g) ?? [],
    );
    // Only .ci/kubernetes reads RSTORE_KUBE.
    expect([...read, ...documented].filter((name) => !isPassedToTests(name))).toEqual(["RSTORE_KUBE"]);
  });
});

it("kubectl in tests ignores the developer's preferences, which may ask before each deletion", () => {
  expect(process.env.KUBERC).toBe("off");
});

it("tests get the real path of a temporary folder that is a symbolic link, as on macOS", () => {
  const folder = scratchDirectory("linked");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    removeScratch(folder);
  });
  symlinkSync(folder, join(folder, "link"));
  vi.stubEnv("TMPDIR", join(folder, "link"));
  prepareTests();
  expect(tmpdir()).toBe(folder);
});

it("a worktree without packages of its own is refused, since it would run the code of another checkout", () => {
  const worktree = scratchDirectory("worktree");
  onTestFinished(() => removeScratch(worktree));
  mkdirSync(join(worktree, "proto"));
  expect(missingOwnPackages(worktree)).toContain('run "npm ci"');
  symlinkSync(join(repositoryRoot, "node_modules"), join(worktree, "node_modules"));
  expect(missingOwnPackages(worktree)).toContain('run "npm ci"');
  expect(missingOwnPackages(repositoryRoot)).toBeUndefined();
});

it("a run fails if -t selects no test", () => {
  const folder = scratchDirectory("filter");
  onTestFinished(() => removeScratch(folder));
  writeFileSync(join(folder, "a.test.ts"), 'test("a write is durable (B4)", () => {});');
  const config = join(repositoryRoot, "proto/vitest.config.ts");
  const run = (name: string) =>
    spawnSync(
      join(repositoryRoot, "node_modules/.bin/vitest"),
      ["run", "--globals", "-r", folder, "-c", config, "-t", name],
      { encoding: "utf8" },
    );
  expect(run("durable (B4)")).toMatchObject({ status: 1, stderr: expect.stringContaining("No test ran") });
  expect(run("durable \\(B4\\)").status).toBe(0);
});

it("turbo repeats cached tests when a document that they read has changed", () => {
  const { tasks } = JSON.parse(readRepositoryFile("turbo.json")) as {
    tasks: Record<string, { readonly cache?: boolean; readonly inputs?: readonly string[] }>;
  };
  const unseen = tests.flatMap(({ path, text }) => {
    const { cache = true, inputs = [] } = tasks[`@rstore/${path.split("/")[0]}#test`] ?? {};
    return [...text.matchAll(/new URL\("(\.\.\/[^"]+\.md)"/g)]
      .map(([, relative]) => posix.join("$TURBO_ROOT$", posix.dirname(path), relative!))
      .filter((document) => cache && !inputs.some((input) => posix.matchesGlob(document, input)))
      .map((document) => `${path} reads ${document}`);
  });
  expect(unseen).toEqual([]);
});

it("turbo passes the limit for vitest's workers on to the tests", () => {
  const args = ["run", "test", "--filter=@rstore/proto", "--dry=json"];
  const env = { ...process.env, VITEST_MAX_WORKERS: "1", TURBO_TELEMETRY_DISABLED: "1" };
  const turbo = join(repositoryRoot, "node_modules/.bin/turbo");
  const { stdout } = spawnSync(turbo, args, { cwd: repositoryRoot, env, encoding: "utf8" });
  expect(stdout).toContain('"VITEST_MAX_WORKERS=');
});

it("npm installs the project's Node.js also with NODE_ENV=production", () => {
  // Without the npm_* variables, in which npm passes its settings on to this test.
  const env = { PATH: process.env.PATH, HOME: process.env.HOME, NODE_ENV: "production" };
  const { stdout } = spawnSync("npm", ["ls", "--depth=0", "node"], { cwd: repositoryRoot, env });
  expect(String(stdout)).toMatch(/ node@\d+/);
});

it("the lock file has the native packages of every platform", () => {
  const { packages } = JSON.parse(readRepositoryFile("package-lock.json")) as {
    packages: Record<string, { readonly optionalDependencies?: Readonly<Record<string, string>> }>;
  };
  const locked = new Set(Object.keys(packages).map((path) => path.split("node_modules/").at(-1)));
  const optional = Object.values(packages).flatMap((one) => Object.keys(one.optionalDependencies ?? {}));
  expect(optional.filter((name) => !locked.has(name))).toEqual([]);
});

it("the programs need no library that is installed only as a peer, which Yarn leaves out of a build from Git", () => {
  const { packages } = JSON.parse(readRepositoryFile("package-lock.json")) as {
    packages: Record<string, { readonly peer?: boolean; readonly dev?: boolean }>;
  };
  expect(Object.keys(packages).filter((path) => packages[path]!.peer && !packages[path]!.dev)).toEqual([]);
});

it("a program says how to get the project's Node.js if npm ran no install scripts", () => {
  const folder = scratchDirectory("no-scripts");
  onTestFinished(() => removeScratch(folder));
  mkdirSync(join(folder, "node_modules/node"), { recursive: true });
  writeFileSync(join(folder, "node_modules/node/package.json"), "{}");
  copyFileSync(join(repositoryRoot, "replica/bin/bundled-node.js"), join(folder, "bundled-node.mjs"));
  const script = `(await import("./bundled-node.mjs")).runOnBundledNode("rstore", import.meta.url, "LAUNCHER")`;
  const { status, stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", script], {
    cwd: folder,
  });
  expect(String(stderr)).toMatch(/^rstore: .* run "npm rebuild node --ignore-scripts=false", because/);
  expect(status).toBe(1);
});

it("a program says to install a package that is missing, as after git pull", () => {
  const folder = scratchDirectory("pulled");
  onTestFinished(() => removeScratch(folder));
  writeFileSync(join(folder, "main.mjs"), 'import "added-later";');
  const launcher = JSON.stringify(pathToFileURL(join(repositoryRoot, "replica/bin/launch.js")));
  const script = `const source = new URL("main.mjs", import.meta.url);
    await (await import(${launcher})).launch({ script: "bin/rstore.js", source });`;
  // With a hook for modules, the sources run instead of this checkout's bundle.
  const args = ["--import=node:fs", "--input-type=module", "--eval", script];
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: folder });
  expect(String(stderr)).toBe('rstore: the package added-later is not installed: run "npm ci"\n');
  expect(status).toBe(1);
});

it("settings in ~/.npmrc that break the installation are overridden", () => {
  const env = { PATH: process.env.PATH, HOME: scratchDirectory("npm") };
  onTestFinished(() => removeScratch(env.HOME));
  writeFileSync(join(env.HOME, ".npmrc"), "engine-strict=true\nlegacy-peer-deps=true\n");
  const args = ["config", "get", "engine-strict", "legacy-peer-deps"];
  const { stdout } = spawnSync("npm", args, { cwd: repositoryRoot, env, encoding: "utf8" });
  expect(stdout).toBe("engine-strict=false\nlegacy-peer-deps=false\n");
});
