import { realpathSync } from "node:fs";
import { devNull, tmpdir } from "node:os";
import { resolve } from "node:path";
import type { TestUserConfig } from "vitest/config";
import { NameFilterCheck } from "./name-filter.ts";
import { missingOwnPackages } from "./own-packages.ts";
import { ResultsFile } from "./results-file.ts";
import { RunningFiles } from "./running-files.ts";

/** The reporters of a run that writes its results to this file. */
export function reportersTo(outputFile: string): NonNullable<TestUserConfig["reporters"]> {
  return ["default", new ResultsFile({ outputFile }), new NameFilterCheck(), new RunningFiles()];
}

/** The settings of vitest that all packages share. */
export const sharedSettings = {
  include: ["**/*.test.ts"],
  // Long timeouts for a busy machine. A normal run needs a fraction of them.
  testTimeout: 120_000,
  hookTimeout: 120_000,
  expect: { poll: { timeout: 60_000 } },
  // A failed assertion shows values up to this length. The default of 40 hides why a command failed, and the diff of
  // toMatchObject({ code: 0 }) has no other property than the code.
  chaiConfig: { truncateThreshold: 10_000 },
  // Values in the names of `test.each`. The default of 40 cuts titles, and `-t` then finds no test by its whole title.
  taskTitleValueFormatTruncate: 200,
  // vitest leaves one core idle by default: half of a machine with two.
  maxWorkers: "100%",
  reporters: reportersTo("test-results.json"),
} satisfies TestUserConfig;

/** Variables that configure rstore, etcd, S3, Helm or tracing. They may name a store or cluster that is in use. */
const programVariable = /^(RSTORE|ETCD|ETCDCTL|AWS|HELM|OTEL)_/;

/** Git sets these for its hooks. With them, a clone in a temporary folder changes the developer's repository. */
const repositoryVariable = /^GIT_(DIR|COMMON_DIR|WORK_TREE|INDEX_FILE|OBJECT_DIRECTORY|PREFIX)$/;

/** Variables that steer the tests themselves. */
const testVariable = new RegExp(
  `^RSTORE_(${[
    "(ACCESS|BACKUP|ETCD|HTTP2|NONSENSE)_(SEED|RUNS)",
    "(FAULTS|IMAGE|SCHEDULE|TEST)_.+",
    "CLUSTER_(ALL|LANES|REPORT)",
    "STORAGE_CLASS(_LOCAL)?",
    "CHART_BEFORE|CHROMIUM|MUTATION|NODE_FAULTS|PROMETHEUS_DEFINITIONS|SAMPLE_BY",
  ].join("|")})$`,
);

/** Variables that tests read as numbers. With another text, a random search would make no run and pass. */
const numberVariable = /^RSTORE_\w+_(SEED|RUNS|SECONDS|MINUTES|LANES)$/;

function checkNumber(name: string, value: string | undefined): void {
  if (!numberVariable.test(name) || /^\d+(\.\d+)?$/.test(value ?? "")) return;
  if (name === "RSTORE_SCHEDULE_SEED" && value === "random") return;
  throw new Error(`${name} must be a number such as 30, not "${value}"`);
}

/** Whether tests and their processes may see a variable of the developer's shell. */
export function isPassedToTests(name: string): boolean {
  // The first puts colours into the output that tests compare. The second makes clients accept every certificate.
  if (name === "FORCE_COLOR" || name === "NODE_TLS_REJECT_UNAUTHORIZED") return false;
  // If this locale is not installed, as often after a login with ssh, each Bash adds a warning to the output.
  if (name === "LC_ALL") return false;
  if (repositoryVariable.test(name)) return false;
  return !programVariable.test(name) || testVariable.test(name);
}

/** Called by the configuration of vitest, whose workers inherit the environment. Throws if the tests can't run as asked. */
export function prepareTests(): void {
  if (!process.features.typescript) {
    throw new Error(
      `the tests need the project's own Node.js, and this is ${process.versions.node}. Run "npm ci", and start them by npm ` +
        'or npx. If npm is set to run no install scripts, also run "npm rebuild node --ignore-scripts=false".',
    );
  }
  const missing = missingOwnPackages(resolve(import.meta.dirname, "../.."));
  if (missing !== undefined) throw new Error(missing);
  for (const [name, value] of Object.entries(process.env)) {
    if (isPassedToTests(name)) checkNumber(name, value);
    else delete process.env[name];
  }
  // The S3 library and curl would read the developer's files, which may have keys, another endpoint or another output.
  process.env.AWS_CONFIG_FILE = process.env.AWS_SHARED_CREDENTIALS_FILE = devNull;
  process.env.CURL_HOME = import.meta.dirname;
  // With `delete --interactive` among its preferences, kubectl would delete nothing and succeed.
  process.env.KUBERC = "off";
  // Programs print the real path of their folder, and tests compare it with the path that they gave.
  process.env.TMPDIR = realpathSync(tmpdir());
  // curl and gRPC would call a proxy for the tests' replicas. Tests that install packages may need the proxy.
  const direct = [process.env.no_proxy ?? process.env.NO_PROXY, "localhost,127.0.0.1,::1"];
  process.env.no_proxy = process.env.NO_PROXY = direct.filter(Boolean).join(",");
}
