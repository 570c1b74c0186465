import { globSync } from "node:fs";
import { configDefaults, defineConfig } from "vitest/config";
import { prepareTests, reportersTo, sharedSettings } from "../proto/testing/prepare-tests.ts";
import { sample, sampleFiles } from "./cluster/sample.ts";

prepareTests();

/** The tests of each mode. All other tests run with `npm test`. */
const modes: Readonly<Record<string, string>> = {
  /** Real processes under faults, for several minutes: `npm run test:faults`. */
  faults: "**/*.fault.test.ts",
  /** With a real API server: `npm run test:kubernetes`. */
  kubernetes: "**/*.kubernetes.test.ts",
  /** With a real cluster: `npm run test:cluster`. */
  cluster: "**/*.cluster.test.ts",
};

/**
 * Fault tests whose load, or whose short elections and leases, need the machine for themselves. RSTORE_FAULTS_PART runs
 * only these ("alone") or only the others ("beside").
 */
const aloneFaults = [
  "client/{exactly-once,recipes,watch}.fault.test.ts",
  "examples/chat.fault.test.ts",
  "faults/*.fault.test.ts",
  "promises/*.fault.test.ts",
];

/**
 * RSTORE_TEST_PART selects a part of `npm test`: the rules that `npm run check` includes ("architecture"), tests that start
 * no replicas and have no short deadlines ("computing"), or all others ("processes").
 */
const architecture = ["architecture/**/*.test.ts"];
const computing = ["{history,simulation}/**/*.test.ts", "backup/random-histories.test.ts"];

/** For each part of a test run: the only files that it runs, or the files that it leaves out. */
const parts: Readonly<Record<string, { readonly only?: string[]; readonly without?: string[] }>> = {
  alone: { only: aloneFaults },
  beside: { without: aloneFaults },
  architecture: { only: architecture },
  computing: { only: computing },
  processes: { without: [...architecture, ...computing] },
};

function partOf(mode: string): string | undefined {
  if (mode === "faults") return process.env.RSTORE_FAULTS_PART;
  return mode in modes ? undefined : process.env.RSTORE_TEST_PART;
}

/** The files of a mode that RSTORE_SAMPLE_BY leaves to other commits. `npm test` always runs all of its files. */
function filesNotChosen(mode: string): readonly string[] {
  if (mode === "kubernetes") {
    const slow = ["kubernetes/on-rstore.kubernetes.test.ts", "monitoring/monitoring.kubernetes.test.ts"];
    return [...new Set(slow).difference(new Set(sample(slow, 1)))];
  }
  if (mode !== "faults") return [];
  const all = globSync(modes.faults!, { cwd: import.meta.dirname, exclude: ["**/node_modules"] });
  return [...new Set(all).difference(new Set(sampleFiles(all)))];
}

/** Scenarios that run at the same time. With more of them, their stores don't settle in time on two busy cores. */
const lanes: Readonly<Record<string, number>> = { kubernetes: 4, cluster: 2 };

export default defineConfig(({ mode }) => {
  const files = modes[mode];
  const others = Object.values(modes).filter((pattern) => pattern !== files);
  const part = partOf(mode);
  const { only, without = [] } = parts[part ?? ""] ?? {};
  const suffix = [files && mode, part].flatMap((name) => (name ? [`-${name}`] : [])).join("");
  return {
    test: {
      ...sharedSettings,
      include: only ?? [files ?? "**/*.test.ts"],
      exclude: [...configDefaults.exclude, ...others, ...without, ...filesNotChosen(mode)],
      testTimeout: 180_000,
      hookTimeout: 180_000,
      // Most of the time is spent waiting for elections and starts, even with two cores.
      maxWorkers: files === undefined || mode === "kubernetes" || part === "beside" ? 2 : 1,
      maxConcurrency: Number(process.env.RSTORE_CLUSTER_LANES ?? lanes[mode] ?? 3),
      reporters: reportersTo(`test-results${suffix}.json`),
    },
  };
});
