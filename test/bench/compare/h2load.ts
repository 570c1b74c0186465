import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { removeScratch, scratchDirectory } from "../../cluster/reaper.ts";
import { checkAnswered } from "../check.ts";
import { Latencies } from "../percentiles.ts";
import { callOnce, type GrpcCall, grpcBody, grpcHeaders } from "./grpc-call.ts";

export interface Load {
  /** Concurrent calls. */
  readonly callers: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  /**
   * Starts this many calls per second at regular intervals, regardless of the response times. By default, each caller
   * waits for its previous call.
   */
  readonly beginPerSecond?: number;
}

export interface Measured {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Streams per connection, if there are many callers. */
const streamsPerConnection = 100;

/** The call after a measurement waits behind those that were still in progress. */
const lastCallMs = 30_000;

/**
 * Runs nghttp2's `h2load` (Debian: nghttp2-client), a gRPC client without batches. It needs little CPU time and treats
 * every server in the same way.
 */
export async function h2load(url: string, call: GrpcCall, load: Load): Promise<Measured> {
  const folder = scratchDirectory("h2load");
  const [body, log] = [join(folder, "body"), join(folder, "log")];
  try {
    writeFileSync(body, grpcBody(call));
    const connections = Math.ceil(load.callers / streamsPerConnection);
    const flags = {
      clients: connections,
      "max-concurrent-streams": Math.ceil(load.callers / connections),
      duration: `${load.seconds * 1_000}ms`,
      "warm-up-time": `${load.warmUpSeconds * 1_000}ms`,
      data: body,
      "log-file": log,
      ...(load.beginPerSecond !== undefined && { rps: Math.ceil(load.beginPerSecond / connections) }),
    };
    const headers = Object.entries(grpcHeaders).map(([name, value]) => `--header=${name}: ${value}`);
    const options = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    await promisify(execFile)("h2load", [...options, ...headers, `${url}${call.path}`]);
    // gRPC refuses calls with HTTP status 200, too. One more call shows whether the store has begun to refuse them.
    await callOnce(url, call, lastCallMs);
    const measured = measuredIn(readFileSync(log, "latin1"), load.seconds);
    checkAnswered(measured.perSecond, `${call.path} with ${load.callers} callers`);
    return measured;
  } finally {
    removeScratch(folder);
  }
}

/** The log has a line for each response: its start time, its HTTP status, and its duration in microseconds. */
function measuredIn(log: string, seconds: number): Measured {
  const latencies = new Latencies();
  for (const line of log.split("\n")) {
    const [, status, us] = line.split("\t");
    if (status === "200") latencies.add(Number(us) / 1_000);
  }
  const [p50Ms, p99Ms] = latencies.percentiles([0.5, 0.99]);
  return { perSecond: latencies.count / seconds, p50Ms: p50Ms!, p99Ms: p99Ms! };
}
