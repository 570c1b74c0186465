import { randomBytes } from "node:crypto";
import { Cluster } from "../../cluster/cluster.ts";
import { eventually } from "../../cluster/eventually.ts";
import { median } from "../percentiles.ts";
import { cpuSeconds, rssAnonBytes } from "../process-usage.ts";
import type { Row } from "../report.ts";
import { loadKeys, measureCalls, type ThroughputOptions, type Workload } from "../throughput.ts";
import type { Contender } from "./contender.ts";
import { EtcdCluster } from "./etcd.ts";
import { compareWithBenchmark } from "./etcd-benchmark.ts";
import { callOnce } from "./grpc-call.ts";
import { h2load, type Measured } from "./h2load.ts";
import { RstoreContender } from "./rstore.ts";

export interface CompareOptions extends ThroughputOptions {
  /** The path of the `etcd` program. */
  readonly etcd: string;
  readonly rounds: number;
  readonly kills: number;
  /** The path of etcd's own benchmark program. */
  readonly etcdBenchmark?: string | undefined;
}

interface Sample extends Measured {
  /** CPU time of the servers per call, in microseconds. */
  readonly cpuUs: number;
}

/** etcd and rstore are called by the same gRPC client. rstore is also called by its own client, which uses batches. */
const ways = ["etcd", "rstore", "rstore client"] as const;
type Way = (typeof ways)[number];

interface Stage {
  readonly cluster: Cluster;
  readonly contenders: Readonly<Record<"etcd" | "rstore", Contender>>;
  readonly options: CompareOptions;
}

interface Comparison {
  readonly calls: Row[];
  readonly steady: Row[];
  /** Empty without `etcdBenchmark`. */
  readonly benchmark: Row[];
  readonly processes: Row[];
}

/**
 * Runs the same workload on etcd and rstore on this machine. The rounds alternate, so that other load affects all of
 * them. Only the ratios are comparable between machines.
 */
export async function compareWithEtcd(options: CompareOptions): Promise<Comparison> {
  const record = { key: Buffer.from("bench/00000001"), value: randomBytes(options.valueBytes) };
  const cluster = await Cluster.boot(options.replicas, { settings: { logLevel: "warn" } });
  const rstore = new RstoreContender(cluster, record);
  const disposables: Contender[] = [rstore];
  try {
    const etcd = await EtcdCluster.boot(options.etcd, options.replicas, record);
    disposables.push(etcd);
    const stage = { cluster, contenders: { etcd, rstore }, options };
    return {
      calls: await compareCalls(stage),
      steady: await compareSteady(stage),
      benchmark: await compareBenchmark(stage),
      processes: await compareProcesses(stage),
    };
  } finally {
    await Promise.all(disposables.map((one) => one.dispose()));
  }
}

async function compareCalls(stage: Stage): Promise<Row[]> {
  const { cluster, contenders, options } = stage;
  await loadKeys(cluster.client(), options);
  await callOnce(await contenders.etcd.leaderUrl(), contenders.etcd.callFor("put"));
  const rows: Row[] = [];
  for (const workload of options.workloads) {
    for (const callers of options.callers) {
      const samples: Record<Way, Sample[]> = { etcd: [], rstore: [], "rstore client": [] };
      for (let round = 0; round < options.rounds; round++) {
        // The order changes in each round.
        for (let at = 0; at < ways.length; at++) {
          const way = ways[(round + at) % ways.length]!;
          samples[way].push(await sampleOf(stage, way, workload, callers));
        }
      }
      const row = rowOf(workload, callers, samples);
      options.onRow?.(row);
      rows.push(row);
    }
  }
  return rows;
}

async function sampleOf(stage: Stage, way: Way, workload: Workload, callers: number): Promise<Sample> {
  const { cluster, contenders, options } = stage;
  const contender = contenders[way === "etcd" ? "etcd" : "rstore"];
  const call = contender.callFor(workload);
  const url = await contender.leaderUrl();
  await callOnce(url, call);
  const cpu = (): number => contender.pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const [before, beganMs] = [cpu(), performance.now()];
  const measured =
    way === "rstore client" ? await ownClient() : await h2load(url, call, { ...options, callers });
  const seconds = (performance.now() - beganMs) / 1000;
  return { ...measured, cpuUs: (1e6 * (cpu() - before)) / seconds / measured.perSecond };

  async function ownClient(): Promise<Measured> {
    const client = cluster.client();
    const row = await measureCalls(cluster, [client], { workload, callers, options });
    client.close();
    return {
      perSecond: row["ops/s"] as number,
      p50Ms: row["p50 ms"] as number,
      p99Ms: row["p99 ms"] as number,
    };
  }
}

/** With one caller the latency counts. With many callers the throughput counts. */
function rowOf(workload: Workload, callers: number, samples: Record<Way, Sample[]>): Row {
  const figure = callers === 1 ? "p50Ms" : "perSecond";
  const of = (way: Way, name: keyof Sample): number => median(samples[way].map((sample) => sample[name]));
  const ratios = (way: Way): number[] =>
    samples[way].map((sample, round) => sample[figure] / samples.etcd[round]![figure]);
  const spread = ratios("rstore client");
  return {
    operation: workload,
    callers,
    figure: callers === 1 ? "p50 ms" : "calls/s",
    etcd: of("etcd", figure),
    rstore: of("rstore", figure),
    ratio: median(ratios("rstore")),
    "own client": of("rstore client", figure),
    "its ratio": median(spread),
    lowest: Math.min(...spread),
    highest: Math.max(...spread),
    "etcd cpu µs": of("etcd", "cpuUs"),
    "rstore cpu µs": of("rstore", "cpuUs"),
    "own client's": of("rstore client", "cpuUs"),
  };
}

const steadyCallers = 50;

/** Measures latencies at a fixed rate that etcd can sustain. A closed loop would hide waiting times. */
async function compareSteady({ contenders, options }: Stage): Promise<Row[]> {
  const rows: Row[] = [];
  for (const workload of options.workloads) {
    const run = async (name: "etcd" | "rstore", beginPerSecond?: number): Promise<Measured> => {
      const contender = contenders[name];
      const load = {
        ...options,
        callers: steadyCallers,
        ...(beginPerSecond !== undefined && { beginPerSecond }),
      };
      return h2load(await contender.leaderUrl(), contender.callFor(workload), load);
    };
    const beginPerSecond = (await run("etcd")).perSecond / 2;
    const samples: Record<"etcd" | "rstore", Measured[]> = { etcd: [], rstore: [] };
    for (let round = 0; round < options.rounds; round++) {
      for (const name of round % 2 === 0 ? (["etcd", "rstore"] as const) : (["rstore", "etcd"] as const)) {
        samples[name].push(await run(name, beginPerSecond));
      }
    }
    const of = (name: "etcd" | "rstore", figure: "p50Ms" | "p99Ms"): number =>
      median(samples[name].map((sample) => sample[figure]));
    const row = {
      operation: workload,
      "calls/s": Math.round(beginPerSecond),
      "etcd p50 ms": of("etcd", "p50Ms"),
      "rstore p50 ms": of("rstore", "p50Ms"),
      "etcd p99 ms": of("etcd", "p99Ms"),
      "rstore p99 ms": of("rstore", "p99Ms"),
    };
    options.onRow?.(row);
    rows.push(row);
  }
  return rows;
}

async function compareBenchmark({ contenders, options }: Stage): Promise<Row[]> {
  const { etcdBenchmark: program } = options;
  return program === undefined ? [] : compareWithBenchmark(contenders, { ...options, program });
}

async function compareProcesses({ contenders, options }: Stage): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, contender] of Object.entries(contenders)) {
    const { pids } = contender;
    const anonymousBytes = pids.reduce((sum, pid) => sum + rssAnonBytes(pid), 0) / pids.length;
    const row = {
      store: name,
      "idle cpu %": await idlePercent(contender, options.seconds),
      "RssAnon MiB": anonymousBytes / 2 ** 20,
      // Fewer members have no majority without their leader.
      ...(options.replicas >= 3 && {
        "first write after the leader's death, ms": await failoverMs(contender, options.kills),
      }),
    };
    options.onRow?.(row);
    rows.push(row);
  }
  return rows;
}

/** CPU usage of each member without calls, in percent of one core. */
async function idlePercent({ pids }: Contender, seconds: number): Promise<number> {
  const cpu = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const [before, beganMs] = [cpu(), performance.now()];
  await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  return (1e5 * (cpu() - before)) / (performance.now() - beganMs) / pids.length;
}

/** A member without a leader may delay a write until it has one. */
const attemptMs = 250;

async function failoverMs(contender: Contender, kills: number): Promise<number> {
  const timesMs: number[] = [];
  for (let kill = 0; kill < kills; kill++) {
    const { others, restart } = await contender.killLeader();
    const beganMs = performance.now();
    const put = contender.callFor("put");
    await eventually(
      "a write is acknowledged again",
      () => Promise.any(others.map((url) => callOnce(url, put, attemptMs))).then(() => true),
      { intervalMs: 1 },
    );
    timesMs.push(performance.now() - beganMs);
    await restart();
  }
  return median(timesMs);
}
