import "../scripts/require-own-packages.ts";
import { spawnSync } from "node:child_process";
import { Command, Option } from "commander";
import { typedPath, typedProgram } from "../scripts/typed-path.ts";
import { measureBursts } from "./bursts.ts";
import { check } from "./check.ts";
import { measureCommandLine } from "./command-line.ts";
import { type CompareOptions, compareWithEtcd } from "./compare/compare.ts";
import { measureFailover } from "./failover.ts";
import { measureFleet } from "./fleet/measure-fleet.ts";
import { measureLeased } from "./leased.ts";
import { warnOfMemoryFolder } from "./memory-folder.ts";
import { measureObserved } from "./observed.ts";
import {
  count,
  countOrZero,
  listOf,
  refuseUnusedOptions,
  seconds,
  secondsOrZero,
  workload,
} from "./options.ts";
import { measurePauses, type PauseFault, pauseFaults } from "./pauses/measure-pauses.ts";
import { median } from "./percentiles.ts";
import { type OutputFormat, print, type Row } from "./report.ts";
import { measureScanned } from "./scanned.ts";
import { measureScrapes } from "./scrape-cost.ts";
import { measureSecured } from "./secured.ts";
import { measureStartUp, startUpLimits } from "./start-up.ts";
import {
  type KeyOrder,
  keyOrders,
  measureThroughput,
  type ThroughputOptions,
  type Workload,
  workloads,
} from "./throughput.ts";
import { measureWatched } from "./watched.ts";

/** The limit for the median failover time. */
const failoverLimitMs = 3_000;
/** The limit for the CPU time per scrape, with seven members. */
const scrapeLimitMs = 5;
/** The minimum throughput with observers, as a fraction of that without them. */
const observedLeast = 0.97;
const watchedLeast = 0.95;

interface Flags {
  readonly output: OutputFormat;
  readonly smoke?: boolean;
  readonly callers: readonly number[];
  readonly workloads: readonly Workload[];
  readonly replicas: number;
  readonly clients: number;
  readonly seconds: number;
  readonly warmUp: number;
  readonly valueBytes: number;
  readonly keyOrder: KeyOrder;
  readonly profile?: string;
  readonly compare?: "etcd";
  readonly etcd: string;
  readonly etcdBenchmark?: string;
  /** Only the program has this option: its value would hide that of a command. */
  readonly rounds?: number;
}

const program = new Command("bench")
  .description("Measures a cluster of replicas on this machine through @rstore/client.")
  .addOption(new Option("-o, --output <format>").choices(["table", "json"]).default("table"))
  .option("--smoke", "everything once, quickly: only whether it works, and the limits that hold for any size")
  .option("--callers <list>", "calls under way at one time", listOf(count), [1, 50, 1_000])
  .option("--workloads <list>", "what is measured", listOf(workload), [...workloads])
  .option("--replicas <n>", "of the cluster", count, 3)
  .option("--clients <n>", "client objects that share the callers", count, 1)
  .option("--seconds <n>", "of each measurement", seconds, 5)
  .option("--warm-up <n>", "seconds before each measurement", secondsOrZero, 1)
  .option("--value-bytes <n>", "of each value", countOrZero, 256)
  .addOption(
    new Option("--key-order <order>", "of one call after another").choices(keyOrders).default("random"),
  )
  .option("--profile <directory>", "every replica leaves a CPU profile there", typedPath)
  .addOption(
    new Option("--compare <store>", "the same work for another store too, in turns; needs h2load").choices([
      "etcd",
    ]),
  )
  .option("--etcd <path>", "the program, for --compare etcd", typedProgram, "etcd")
  .option(
    "--etcd-benchmark <path>",
    "etcd's own benchmark program, for --compare etcd: runs it as well",
    typedProgram,
  )
  .option(
    "--rounds <n>",
    "of --compare, secured and scans (3), observed and watches (6), pauses (10), commands (20)",
    count,
  )
  .hook("preAction", refuseUnusedOptions)
  .hook("preAction", () => warnOfMemoryFolder())
  .action(async (flags: Flags) => {
    if (flags.smoke === true) await smoke(flags.output);
    else if (flags.compare !== undefined) await compare(flags);
    else await throughput(throughputOptions(flags), flags.output);
  });

program
  .command("failover")
  .description("kills the leader again and again: time to the first acknowledged write")
  .option("--kills <n>", "", count, 10)
  .action(async ({ kills }: { kills: number }) => {
    await failover(kills, outputFormat());
  });

program
  .command("pauses")
  .description("a host falls silent, again and again: how long writers wait; needs root")
  .option("--members <n>", "of the cluster", count, 3)
  .addOption(
    new Option("--fault <kind>", "what happens").choices(Object.keys(pauseFaults)).default("leader-cut"),
  )
  .option("--events", "what happened in each round, on standard error")
  .action(async (flags: PausesFlags) => {
    await pauses(flags, outputFormat());
  });

program
  .command("start")
  .description("start-up time and anonymous memory with many small keys")
  .option("--keys <n>", "", count, 10_000_000)
  .action(async ({ keys }: { keys: number }) => startUp(keys, outputFormat()));

program
  .command("commands")
  .description("time of the command line's commands, against a Node.js that does nothing")
  .action(async () => commandLine(program.opts<Flags>().rounds ?? 20, outputFormat()));

program
  .command("scrape")
  .description("what a scrape of /metrics costs a leader")
  .option("--scrapes <n>", "", count, 100)
  .option("--members <n>", "of the cluster", count, 7)
  .action(async ({ scrapes, members }: { scrapes: number; members: number }) => {
    const rows = await measureScrapes({ replicas: members, scrapes, onRow });
    print({ title: `${members} replicas: a scrape`, rows }, outputFormat());
    for (const row of rows) {
      const cpuMs = row["cpu ms"] as number;
      check(cpuMs < scrapeLimitMs, `${row.page} took ${cpuMs.toFixed(2)} ms, the limit is ${scrapeLimitMs}`);
    }
  });

program
  .command("observed")
  .description("throughput with metrics scraped each second and consoles open, against neither")
  .addOption(new Option("--workload <name>").choices(workloads).default("put"))
  .option("--calls <n>", "under way at one time", count, 200)
  .action(async ({ workload, calls }: { workload: Workload; calls: number }) => {
    const options = throughputOptions(program.opts<Flags>());
    const rows = await measureObserved({
      ...options,
      workload,
      callers: calls,
      rounds: program.opts<Flags>().rounds ?? 6,
      idleSeconds: 10,
      onRow,
    });
    print({ title: `${options.replicas} replicas, observed`, rows }, outputFormat());
    const { ratio } = rows[0]!;
    check(
      Number(ratio) >= observedLeast,
      `observed, it does ${Number(ratio).toFixed(3)} of the work; the least is ${observedLeast}`,
    );
  });

program
  .command("secured")
  .description("calls with TLS on the client port, against plain connections")
  .action(async () => {
    const options = throughputOptions(program.opts<Flags>());
    const rows = await measureSecured({ ...options, rounds: program.opts<Flags>().rounds ?? 3, onRow });
    print({ title: `${options.replicas} replicas, TLS for clients`, rows }, outputFormat());
  });

program
  .command("watches")
  .description("throughput of puts with many watches that none of them matches, against none")
  .option("--watches <n>", "of each replica", count, 10_000)
  .option("--streams <n>", "of each replica, which share its watches", count, 10)
  .option("--calls <n>", "under way at one time", count, 200)
  .action(async ({ watches, streams, calls }: { watches: number; streams: number; calls: number }) => {
    const options = throughputOptions(program.opts<Flags>());
    const rounds = program.opts<Flags>().rounds ?? 6;
    const rows = await measureWatched({ ...options, callers: calls, watches, streams, rounds, onRow });
    print({ title: `${options.replicas} replicas, watched`, rows }, outputFormat());
    const { ratio } = rows[0]!;
    check(
      Number(ratio) >= watchedLeast,
      `watched, it does ${Number(ratio).toFixed(3)} of the work; the least is ${watchedLeast}`,
    );
  });

program
  .command("leases")
  .description("point reads, memory and start-up with many leases that are kept alive, and many watches")
  .option("--leases <n>", "with a key each", count, 100_000)
  .option("--ttl <seconds>", "of each lease", seconds, 60)
  .option("--watches <n>", "of each replica", countOrZero, 10_000)
  .option("--calls <n>", "under way at one time", count, 50)
  .action(async (flags: { leases: number; ttl: number; watches: number; calls: number }) => {
    const { leases, watches, calls: callers } = flags;
    const options = throughputOptions(program.opts<Flags>());
    const standing = { leases, watches, streams: 10, ttlMs: 1000 * flags.ttl };
    const { reads, start } = await measureLeased({ ...options, ...standing, callers, onRow });
    print(
      { title: `${options.replicas} replicas: reads beside leases and watches`, rows: reads },
      outputFormat(),
    );
    print({ title: `a follower starts with ${leases} leases`, rows: [start] }, outputFormat());
  });

program
  .command("scans")
  .description("point reads while every key of the store is read, again and again, against reads alone")
  .option("--keys <n>", "of the store", count, 1_000_000)
  .option("--calls <n>", "under way at one time", count, 50)
  .action(async ({ keys, calls }: { keys: number; calls: number }) => {
    const options = throughputOptions(program.opts<Flags>());
    const rounds = program.opts<Flags>().rounds ?? 3;
    const rows = await measureScanned({ ...options, keys, callers: calls, rounds, onRow });
    print({ title: `${options.replicas} replicas, ${keys} keys: reads beside scans`, rows }, outputFormat());
  });

program
  .command("bursts")
  .description("many expensive reads at once: the leader's memory, elections, and the wait of other calls")
  .action(async () => {
    const flags = program.opts<Flags>();
    const rows = await measureBursts(flags.replicas, flags.seconds, onRow);
    print({ title: `${flags.replicas} replicas: bursts at the leader`, rows }, outputFormat());
  });

program
  .command("fleet")
  .description(
    "an operator that looks after many healthy stores: requests, processor, memory, time to follow an edit",
  )
  .option("--stores <n>", "of three replicas each, which are played", count, 500)
  .option("--at-rest <seconds>", "for which requests are counted", seconds, 120)
  .option("--edits <n>", "of one store after another", count, 50)
  .addHelpText("after", "\nNeeds KUBEBUILDER_ASSETS, a folder with kube-apiserver, etcd and kubectl.")
  .action(async (options: { stores: number; atRest: number; edits: number }) => {
    const rows = await measureFleet({ ...options, onProgress: progress });
    print({ title: `${options.stores} stores at rest`, rows }, outputFormat());
    check(rows[0]!["get/s"] === 0, "an operator reads while nothing happens");
  });

function outputFormat(): OutputFormat {
  return program.opts<Flags>().output;
}

function throughputOptions(flags: Flags): ThroughputOptions {
  return {
    workloads: flags.workloads,
    callers: flags.callers,
    replicas: flags.replicas,
    clients: flags.clients,
    seconds: flags.seconds,
    warmUpSeconds: flags.warmUp,
    valueBytes: flags.valueBytes,
    // All keys are put at once before the measurement, so together they have at most 100 MB.
    keys: Math.min(10_000, Math.floor(100e6 / flags.valueBytes)),
    keyOrder: flags.keyOrder,
    ...(flags.profile !== undefined && { profileDirectory: flags.profile }),
  };
}

const progress = (line: string): void => console.error(line);
const cellText = (cell: unknown): string => String(typeof cell === "number" ? Number(cell.toFixed(2)) : cell);
const onRow = (row: Row): void =>
  progress(
    Object.entries(row)
      .map(([name, cell]) => `${name}: ${cellText(cell)}`)
      .join(", "),
  );

async function throughput(options: ThroughputOptions, format: OutputFormat): Promise<void> {
  const rows = await measureThroughput({ ...options, onRow });
  const title = `${options.replicas} replicas, values of ${options.valueBytes} bytes`;
  print({ title, rows }, format);
}

async function compare(flags: Flags): Promise<void> {
  const callers = program.getOptionValueSource("callers") === "default" ? [1, 1_000] : flags.callers;
  const { etcd, etcdBenchmark, rounds = 3, output } = flags;
  requireProgram(etcd, "`.ci/etcd-programs FOLDER` builds it, and --etcd names it");
  requireProgram("h2load", "apt-get install nghttp2-client");
  if (etcdBenchmark !== undefined)
    requireProgram(etcdBenchmark, "it is tools/benchmark in the sources of etcd");
  const options: CompareOptions = {
    ...throughputOptions(flags),
    callers,
    etcd,
    etcdBenchmark,
    rounds,
    kills: 5,
    onRow,
  };
  const { calls, steady, benchmark, processes } = await compareWithEtcd(options);
  const title = `${options.replicas} members each, values of ${options.valueBytes} bytes, medians of ${rounds} rounds`;
  print({ title, rows: calls }, output);
  print(
    { title: "calls that begin evenly, at half of what etcd does with 50 callers", rows: steady },
    output,
  );
  if (benchmark.length > 0) print({ title: "etcd's own benchmark program", rows: benchmark }, output);
  print({ title: "processes", rows: processes }, output);
}

function requireProgram(path: string, advice: string): void {
  const { error } = spawnSync(path, ["--help"], { stdio: "ignore" });
  if (error !== undefined) program.error(`error: can't run ${path} (${advice}): ${error.message}`);
}

async function failover(kills: number, format: OutputFormat): Promise<number> {
  const timesMs = await measureFailover({ kills, replicas: 3, onRow });
  const row = { kills, "median ms": median(timesMs), "worst ms": Math.max(...timesMs) };
  print({ title: "leader killed: first write again", rows: [row] }, format);
  return row["median ms"];
}

interface PausesFlags {
  readonly members: number;
  readonly fault: PauseFault;
  readonly events?: true;
}

async function pauses(flags: PausesFlags, format: OutputFormat): Promise<void> {
  const { members: replicas, fault, events } = flags;
  const rows = await measurePauses({
    rounds: program.opts<Flags>().rounds ?? 10,
    replicas,
    fault,
    onRow,
    ...(events === true && { onEvent: progress }),
  });
  print({ title: `${replicas} replicas, ${fault}: until writes are acknowledged again`, rows }, format);
}

async function startUp(keys: number, format: OutputFormat): Promise<void> {
  const rows = await measureStartUp({ keys, onRow, onProgress: progress });
  print({ title: "start-up", rows }, format);
  // While loading, memory also contains the overlay, the log's cache and requests in progress. The limits apply only
  // afterwards.
  for (const row of rows.filter(({ phase }) => phase !== "load")) {
    const { phase, seconds } = row as { phase: string; seconds: number };
    const rssAnonMib = row["RssAnon MiB"] as number;
    check(
      seconds <= startUpLimits.seconds,
      `${phase} took ${seconds.toFixed(2)} s, the limit is ${startUpLimits.seconds}`,
    );
    check(
      rssAnonMib <= startUpLimits.rssAnonMib,
      `${phase}: RssAnon of ${rssAnonMib.toFixed(1)} MiB, the limit is ${startUpLimits.rssAnonMib}`,
    );
  }
}

async function commandLine(rounds: number, format: OutputFormat): Promise<void> {
  print({ title: "the command line", rows: await measureCommandLine({ rounds, onRow }) }, format);
}

async function smoke(format: OutputFormat): Promise<void> {
  const options: ThroughputOptions = {
    workloads,
    callers: [1, 50, 1_000],
    replicas: 3,
    clients: 1,
    seconds: 1,
    warmUpSeconds: 0.3,
    valueBytes: 256,
    keys: 1_000,
    keyOrder: "random",
  };
  await throughput(options, format);
  const medianMs = await failover(3, format);
  check(
    medianMs <= failoverLimitMs,
    `first write after ${Math.round(medianMs)} ms, the limit is ${failoverLimitMs}`,
  );
  await startUp(1_000_000, format);
  await commandLine(2, format);
  const scrapes = await measureScrapes({ replicas: 3, scrapes: 10, onRow });
  print({ title: "3 replicas: a scrape", rows: scrapes }, format);
  const observed = { ...options, workload: "put", callers: 50, rounds: 2, idleSeconds: 2, onRow } as const;
  print({ title: "3 replicas, observed", rows: await measureObserved(observed) }, format);
}

await program.parseAsync();
