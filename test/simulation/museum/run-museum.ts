/** `npm run museum` removes one guard after another and checks that the simulator detects it. */
import "../../scripts/require-own-packages.ts";
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { Command, Option } from "commander";
import { type Exhibit, exhibit, type HuntLimits } from "./exhibit.ts";
import { museumPage } from "./exhibit-table.ts";
import { quickLimits, readKnownSeeds, writeKnownSeeds } from "./known-seeds.ts";
import { museum } from "./museum.ts";
import type { Mutation } from "./mutation.ts";
import { pickMutations } from "./pick-mutations.ts";
import { wholeNumber } from "./whole-number.ts";

const document = fileURLToPath(new URL("../../../docs/reference/museum.md", import.meta.url));

const command = new Command("npm run museum --")
  .description(
    "Removes the guards of the production code one after another and shows that the simulator notices.\n" +
      "Ends with 1 when a mutation was not caught, with 64 on a wrong flag.",
  )
  .option("--only <part...>", "only mutations whose name contains one of these")
  .option("--pick <n>", "so many of them, chosen by --by", wholeNumber)
  .option("--by <text>", "what chooses, such as a commit", "")
  .option("--all", "also those that no seed has caught yet; with --only they are there anyway")
  .addOption(
    new Option("--quick", "each by its known seed or another; bounded by seeds").conflicts([
      "seeds",
      "seconds",
    ]),
  )
  .option("--seeds <n>", "most seeds for each", wholeNumber, 500)
  .option("--seconds <n>", "most seconds of processor time for each", wholeNumber, 90)
  .option("--first-seed <n>", "where the seeds begin", wholeNumber, 1)
  .option("--workers <n>", "at the same time", wholeNumber, availableParallelism())
  .option("--write", "writes the results into docs/reference/museum.md, and the seeds for --quick")
  .option("--list", "lists the mutations")
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 64))
  .parse();

const options = command.opts<{
  only?: string[];
  pick?: number;
  by: string;
  all?: boolean;
  quick?: boolean;
  seeds: number;
  seconds: number;
  firstSeed: number;
  workers: number;
  write?: boolean;
  list?: boolean;
}>();

const known = readKnownSeeds();

function chosen(): Mutation[] {
  const { quick, all, only } = options;
  const withCandidates = !quick && (all === true || only !== undefined);
  const caught = museum.filter(({ name }) => known[name] !== undefined);
  const offered = withCandidates ? museum : caught;
  const unmatched = only?.find((part) => pickMutations(offered, { only: [part], by: "" }).length === 0);
  if (unmatched !== undefined) command.error(`error: --only ${unmatched} ${whyUnmatched(unmatched)}`);
  return pickMutations(offered, options);
}

function whyUnmatched(part: string): string {
  const mutation = museum.find(({ name }) => name.includes(part));
  if (mutation === undefined) return "matches no mutation; --list shows their names";
  const { name, outsideOfSimulation } = mutation;
  if (outsideOfSimulation === undefined) return `matches ${name}, which has no known seed for --quick`;
  return `matches ${name}, which is left to the tests of its package (${outsideOfSimulation})`;
}

function limitsOf({ name }: Mutation): HuntLimits {
  const { quick, seeds, seconds, firstSeed } = options;
  if (quick) return quickLimits(known[name]!, firstSeed);
  return { seeds: Array.from({ length: seeds }, (_, i) => firstSeed + i), seconds };
}

async function runAll(mutations: readonly Mutation[]): Promise<Exhibit[]> {
  const waiting = [...mutations];
  const exhibits = new Map<Mutation, Exhibit>();
  const worker = async () => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const done = await exhibit(next, limitsOf(next));
      exhibits.set(next, done);
      const { property, message, seed, seeds, seconds } = done.caught;
      const verdict = property === undefined ? `NOT CAUGHT ${message}` : `${property}, seed ${seed}`;
      const spent = `${seeds} seeds, ${seconds.toFixed(1)} s`;
      console.log(`[${exhibits.size}/${mutations.length}] ${next.name}: ${verdict} (${spent})`);
    }
  };
  await Promise.all(Array.from({ length: options.workers }, worker));
  return mutations.map((mutation) => exhibits.get(mutation)!);
}

async function main(): Promise<void> {
  const mutations = chosen();
  if (options.list) {
    for (const { name, faults, file } of mutations) console.log([name, faults.join(","), file].join("\t"));
    return;
  }
  const exhibits = await runAll(mutations);
  if (options.write) {
    writeFileSync(document, museumPage(exhibits, museum, readFileSync(document, "utf8")));
    writeKnownSeeds(exhibits);
  }
  const missed = exhibits.filter(({ caught }) => caught.property === undefined);
  console.log(`${exhibits.length - missed.length} of ${exhibits.length} mutations caught`);
  process.exitCode = missed.length === 0 ? 0 : 1;
}

await main();
