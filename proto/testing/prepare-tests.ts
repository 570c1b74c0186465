import { realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import type { TestUserConfig } from "vitest/config";

/** The settings of vitest that all packages share. */
export const sharedSettings = {
  // Long timeouts for a busy machine. A normal run needs a fraction of them.
  testTimeout: 120_000,
  hookTimeout: 120_000,
  expect: { poll: { timeout: 60_000 } },
  // vitest leaves one core idle by default: half of a machine with two.
  maxWorkers: "100%",
  reporters: ["default", ["json", { outputFile: "test-results.json" }]],
} satisfies TestUserConfig;

/** Variables that configure rstore, etcd, S3 or tracing. In a developer's shell they may name a store that is in use. */
const programVariable = /^(RSTORE|ETCD|ETCDCTL|AWS|OTEL)_/;

/** Variables that steer the tests themselves. */
const testVariable = new RegExp(
  `^RSTORE_(${[
    "(ACCESS|BACKUP|ETCD|HTTP2)_(SEED|RUNS)",
    "(FAULTS|IMAGE|SCHEDULE|TEST)_.+",
    "CLUSTER_(ALL|LANES|REPORT)",
    "STORAGE_CLASS(_LOCAL)?",
    "CHART_BEFORE|CHROMIUM|MUTATION|NODE_FAULTS|PROMETHEUS_DEFINITIONS|SAMPLE_BY",
  ].join("|")})$`,
);

/** Whether tests and their processes may see a variable of the developer's shell. */
export function isPassedToTests(name: string): boolean {
  // This variable makes Node.js and the compiler put colours into the output that tests compare.
  if (name === "FORCE_COLOR") return false;
  return !programVariable.test(name) || testVariable.test(name);
}

/** Called by the configuration of vitest, whose workers inherit the environment. Throws if Node.js is too old. */
export function prepareTests(): void {
  if (!process.features.typescript) {
    throw new Error(
      `the tests need the project's own Node.js, and this is ${process.versions.node}. Run "npm ci", and start them by npm ` +
        'or npx. If npm is set to run no install scripts, also run "npm rebuild node --ignore-scripts=false".',
    );
  }
  for (const name of Object.keys(process.env)) if (!isPassedToTests(name)) delete process.env[name];
  // Programs print the real path of their folder, and tests compare it with the path that they gave.
  process.env.TMPDIR = realpathSync(tmpdir());
  // curl and gRPC would call a proxy for the tests' replicas. Tests that install packages may need the proxy.
  const direct = [process.env.no_proxy ?? process.env.NO_PROXY, "localhost,127.0.0.1,::1"];
  process.env.no_proxy = process.env.NO_PROXY = direct.filter(Boolean).join(",");
}
