import { type Command, InvalidArgumentError } from "commander";
import { type Workload, workloads } from "./throughput.ts";

function numberLike(form: RegExp, advice: string): (text: string) => number {
  return (text) => {
    if (!form.test(text)) throw new InvalidArgumentError(advice);
    return Number(text);
  };
}

export const count = numberLike(/^[1-9]\d*$/, "use a whole number above 0, such as 1000");
export const countOrZero = numberLike(/^\d+$/, "use a whole number, such as 1000");
export const seconds = numberLike(/^(?=.*[1-9])\d*\.?\d+$/, "use seconds above 0, such as 2.5");
export const secondsOrZero = numberLike(/^\d*\.?\d+$/, "use seconds, such as 2.5");

export function workload(text: string): Workload {
  const known = workloads.find((name) => name === text);
  if (known === undefined) throw new InvalidArgumentError(`the workloads are ${workloads.join(", ")}`);
  return known;
}

export function listOf<T>(parse: (text: string) => T): (text: string) => T[] {
  return (text) => text.split(",").map((part) => parse(part.trim()));
}

const load = ["--replicas", "--seconds", "--warm-up", "--value-bytes", "--key-order"];

/** The options of the program that each benchmark reads, besides `--output`. */
const sharedOptions: Readonly<Record<string, readonly string[]>> = {
  throughput: [...load, "--callers", "--workloads", "--clients", "--profile"],
  "--smoke": ["--smoke"],
  "--compare": [...load, "--callers", "--workloads", "--rounds", "--compare", "--etcd", "--etcd-benchmark"],
  pauses: ["--rounds"],
  commands: ["--rounds"],
  observed: [...load, "--clients", "--rounds"],
  secured: [...load, "--callers", "--workloads", "--rounds"],
  watches: [...load, "--clients", "--rounds"],
  leases: load,
  bursts: ["--replicas", "--seconds"],
  scans: [...load, "--rounds"],
};

/** The program accepts its options with every benchmark. One without an effect would give figures of another setup. */
export function refuseUnusedOptions(program: Command, command: Command): void {
  const given = program.options
    .filter((option) => program.getOptionValueSource(option.attributeName()) === "cli")
    .map(({ long }) => long!);
  const isProgram = command === program;
  const mode = ["--smoke", "--compare"].find((name) => given.includes(name)) ?? "throughput";
  const benchmark = isProgram ? mode : command.name();
  const own = isProgram ? [] : command.options.map(({ long }) => long!);
  const used = [...own, ...(sharedOptions[benchmark] ?? []), "--output"];
  const unused = given.find((name) => !used.includes(name));
  if (unused !== undefined)
    program.error(`error: ${unused} has no effect on ${benchmark}, whose options are ${used.join(", ")}`);
}
