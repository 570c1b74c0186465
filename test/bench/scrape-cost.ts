import { Latencies } from "./percentiles.ts";
import { cpuSeconds } from "./process-usage.ts";
import type { Row } from "./report.ts";
import { withCluster } from "./with-cluster.ts";

/** After a shorter pause the replica may return the previous page (replica/src/reused.ts). */
const PAUSE_MS = 300;
const IDLE_MAX_SECONDS = 10;

export interface ScrapeCostOptions {
  readonly replicas: number;
  readonly scrapes: number;
  readonly onRow?: (row: Row) => void;
}

/**
 * Measures the cost of a scrape for the leader, compared to other requests to that port. `cpu ms` is the CPU time per
 * scrape, which is also the longest time that a scrape can block the event loop.
 */
export async function measureScrapes(options: ScrapeCostOptions): Promise<Row[]> {
  return withCluster(options.replicas, { settings: { logLevel: "warn" } }, async (cluster) => {
    const client = cluster.client({ timeoutMs: 60_000 });
    await Promise.all(Array.from({ length: 2_000 }, (_, at) => client.put(`bench/${at}`, "value")));
    const leader = await cluster.leader();
    const rows: Row[] = [];
    for (const page of ["livez", "metrics", "livez", "metrics"]) {
      const row = await measure(`${leader.metricsUrl}/${page}`, leader.pid!, options.scrapes);
      options.onRow?.(row);
      rows.push(row);
    }
    return rows;
  });
}

async function measure(url: string, pid: number, count: number): Promise<Row> {
  const latencies = new Latencies();
  const beganMs = performance.now();
  const cpuBefore = cpuSeconds(pid);
  let bytes = 0;
  for (let at = 0; at < count; at++) {
    const startMs = performance.now();
    bytes = (await (await fetch(url)).arrayBuffer()).byteLength;
    latencies.add(performance.now() - startMs);
    await elapsed(PAUSE_MS);
  }
  const cpu = cpuSeconds(pid) - cpuBefore;
  const seconds = (performance.now() - beganMs) / 1000;
  const idle = await idleShare(pid, Math.min(seconds, IDLE_MAX_SECONDS));
  const [p50, p99] = latencies.percentiles([0.5, 0.99]);
  return {
    page: new URL(url).pathname,
    bytes,
    "p50 ms": p50!,
    "p99 ms": p99!,
    // With few scrapes, the noise of the idle usage can exceed their cost.
    "cpu ms": Math.max(0, (1000 * (cpu - idle * seconds)) / count),
  };
}

/** The CPU usage of a process without requests, in seconds per second. */
async function idleShare(pid: number, seconds: number): Promise<number> {
  const beganMs = performance.now();
  const before = cpuSeconds(pid);
  await elapsed(seconds * 1000);
  return (1000 * (cpuSeconds(pid) - before)) / (performance.now() - beganMs);
}

function elapsed(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
