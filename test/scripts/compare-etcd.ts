/** npm run etcd-compare -w @rstore/test -- [options]: the same calls to an etcd and to rstore, answers compared. */
import "./require-own-packages.ts";
import { Command, InvalidArgumentError, Option } from "commander";
import { describeFinding } from "../etcd/describe-difference.ts";
import { findComparableEtcd } from "../etcd/find-etcd.ts";
import { type Subject, subjects } from "../etcd/generate-calls.ts";
import { runComparison } from "../etcd/run-comparison.ts";
import { bootEtcd, bootRstore } from "../etcd/servers.ts";
import { typedProgram } from "./typed-path.ts";

interface Flags {
  readonly seed: number;
  readonly calls: number;
  readonly replicas: number;
  readonly about: readonly Subject[];
  readonly etcd?: string;
  readonly against: "rstore" | "etcd";
}

function integer(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) throw new InvalidArgumentError("must be a whole number");
  return value;
}

const { seed, calls, replicas, about, etcd, against } = new Command("etcd-compare")
  .description("Sends the same calls to an etcd and to rstore, and compares the answers.")
  .option("--seed <number>", "of the first round; new calls without it", integer, Date.now() % 1e9)
  .option("--calls <number>", "how many have to agree", integer, 10_000)
  .option("--replicas <number>", "of rstore", integer, 1)
  .addOption(
    new Option("--about <subjects...>", "what the calls are about").choices(subjects).default(subjects),
  )
  .option("--etcd <path>", "the program, of any version; by default etcd 3.6 is looked for", typedProgram)
  .addOption(
    new Option("--against <program>", "what etcd is compared with")
      .choices(["rstore", "etcd"])
      .default("rstore"),
  )
  .parse()
  .opts<Flags>();

const found = etcd === undefined ? findComparableEtcd() : { program: etcd };
if ("missing" in found) {
  console.error(found.missing);
  process.exit(69);
}
const { program } = found;
console.log(`seed ${seed}`);
const beganMs = performance.now();
let shown = 0;
const { agreed, findings } = await runComparison({
  seed,
  calls,
  about,
  bootReference: () => bootEtcd(program),
  bootSubject: () => (against === "etcd" ? bootEtcd(program) : bootRstore(replicas)),
  onFinding: (finding) => console.log(`\n${describeFinding(finding)}`),
  onProgress: (count) => {
    if (count < shown + 10_000) return;
    shown = count;
    console.error(`${count} calls`);
  },
});
const seconds = Math.round((performance.now() - beganMs) / 1_000);
console.log(`\n${agreed} calls agree, ${findings.length} kinds of differences, ${seconds} s`);
process.exitCode = findings.length === 0 ? 0 : 1;
