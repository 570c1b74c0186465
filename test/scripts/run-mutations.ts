/** `npm run mutations -w @rstore/test` removes the guards of the consensus core in a copy, and runs the core's tests. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Command } from "commander";
import { applyMutation } from "../simulation/museum/apply-mutation.ts";
import { museum } from "../simulation/museum/museum.ts";
import type { Mutation } from "../simulation/museum/mutation.ts";
import { type SuiteReport, suiteVerdict, type Verdict } from "../simulation/museum/suite-verdict.ts";
import { wholeNumber } from "../simulation/museum/whole-number.ts";
import { Watchdog } from "./watchdog.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const RANDOMISED = ["schedule.test.ts", "schedule-partitions.test.ts"];
const PASSED: Verdict = { failed: [], errors: [] };

const command = new Command("npm run mutations -w @rstore/test --")
  .description(
    "Removes the guards of the consensus core one after another, in a copy, and reports which tests notice.\n" +
      "Ends with 1 when a mutation was not caught, with 2 when the tests fail without one, with 64 on a wrong flag.",
  )
  .option("--only <part...>", "only mutations whose name contains one of these")
  .option("--seconds <n>", "of randomised schedules, each kind", wholeNumber)
  .option("--schedules", "only the randomised schedules, not the examples")
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 64))
  .parse();

const options = command.opts<{ only?: string[]; seconds?: number; schedules?: boolean }>();

/** 15 minutes, plus `--seconds` for each test of random schedules. There are fewer than ten such tests. */
const suiteTimeoutSeconds = 15 * 60 + 10 * (options.seconds ?? 0);

function chosen(): Mutation[] {
  const { only } = options;
  const ofCore = museum.filter(({ file }) => file.startsWith("raft/"));
  const unmatched = only?.find((part) => !ofCore.some(({ name }) => name.includes(part)));
  if (unmatched !== undefined) command.error(`error: --only ${unmatched} matches no mutation of the core`);
  return ofCore.filter(({ name }) => only === undefined || only.some((part) => name.includes(part)));
}

async function main(): Promise<void> {
  const mutations = chosen();
  const scratch = mkdtempSync(join(tmpdir(), "rstore-mutations-"));
  process.once("exit", () => rmSync(scratch, { recursive: true, force: true, maxRetries: 3 }));
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => process.exit(128 + constants.signals[signal]));
  }
  prepare(scratch);
  process.exitCode = await run(scratch, mutations);
}

/** Copies the replica's sources. The copy uses the packages of this repository. */
function prepare(scratch: string): void {
  const keep = (path: string) => !["node_modules", "test-results.json"].includes(basename(path));
  cpSync(join(root, "replica"), join(scratch, "replica"), { recursive: true, filter: keep });
  cpSync(join(root, "tsconfig.json"), join(scratch, "tsconfig.json"));
  symlinkSync(join(root, "node_modules"), join(scratch, "node_modules"));
  const config = 'export default { test: { include: ["src/raft/**/*.test.ts"], testTimeout: 1_000_000 } };\n';
  writeFileSync(join(scratch, "replica", "vitest.config.ts"), config);
}

async function run(scratch: string, mutations: readonly Mutation[]): Promise<number> {
  console.log("running the tests without a mutation, and then once for each mutation");
  const unharmed = (await suites(scratch)).flatMap(({ failed, errors }) => [...failed, ...errors]);
  if (unharmed.length > 0) {
    console.error(`the tests fail without any mutation: ${unharmed.join("; ")}`);
    return 2;
  }
  const missed: string[] = [];
  for (const mutation of mutations) {
    const [examples, schedules] = await tryMutation(scratch, mutation);
    if (examples.failed.length + schedules.failed.length === 0) missed.push(mutation.name);
    console.log(
      `${mark(examples)} examples  ${mark(schedules)} schedules  ${mutation.name} (${[mutation.rule, ...mutation.faults].filter(Boolean).join(", ")})`,
    );
    for (const { failed, errors } of [examples, schedules]) {
      for (const title of failed.slice(0, 3)) console.log(`      ${title}`);
      if (errors.length > 0) console.log(`      not counted: ${errors[0]}`);
    }
  }
  console.log(`${mutations.length - missed.length} of ${mutations.length} mutations caught`);
  for (const name of missed) console.log(`not caught: ${name}`);
  return missed.length === 0 ? 0 : 1;
}

function mark({ failed }: Verdict): string {
  return failed.length > 0 ? "caught" : "   -  ";
}

async function tryMutation(scratch: string, mutation: Mutation): Promise<[Verdict, Verdict]> {
  const path = join(scratch, "replica", "src", mutation.file);
  const source = readFileSync(path, "utf8");
  writeFileSync(path, applyMutation(mutation, source));
  try {
    return await suites(scratch);
  } finally {
    writeFileSync(path, source);
  }
}

async function suites(scratch: string): Promise<[examples: Verdict, schedules: Verdict]> {
  return [options.schedules ? PASSED : await suite(scratch, "examples"), await suite(scratch, "schedules")];
}

/** Runs the transcripts and unit tests, or the random schedules. */
async function suite(scratch: string, kind: "examples" | "schedules"): Promise<Verdict> {
  const output = join(scratch, "results.json");
  rmSync(output, { force: true });
  const which = kind === "schedules" ? RANDOMISED : RANDOMISED.flatMap((file) => ["--exclude", `**/${file}`]);
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const flags = ["run", "--reporter=json", `--outputFile=${output}`, "--bail=3", "--passWithNoTests"];
  const child = spawn(process.execPath, [vitest, ...flags, ...which], {
    cwd: join(scratch, "replica"),
    env: {
      ...process.env,
      RSTORE_SCHEDULE_SECONDS: options.seconds?.toString(),
      RSTORE_SCHEDULE_SHRINK: "0",
    },
    stdio: "ignore",
  });
  const stop = () => child.kill();
  const watchdog = new Watchdog(suiteTimeoutSeconds * 1000, stop);
  process.prependOnceListener("exit", stop);
  const [code, signal] = (await once(child, "exit")) as [number | null, string | null];
  watchdog.stop();
  process.off("exit", stop);
  if (child.killed)
    return { failed: [], errors: [`the ${kind} did not end within ${suiteTimeoutSeconds} s`] };
  if (code === 0) return PASSED;
  if (!existsSync(output))
    return { failed: [], errors: [`vitest ended with ${signal ?? code} and no report`] };
  return suiteVerdict(JSON.parse(readFileSync(output, "utf8")) as SuiteReport);
}

await main();
