import { type ClientHttp2Session, connect } from "node:http2";
import { setTimeout as delay } from "node:timers/promises";
import { create, type DescMethod, toBinary } from "@bufbuild/protobuf";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { KV } from "@rstore/proto/etcd/rpc";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { WatchService } from "@rstore/proto/rstore/v1/watch";
import type { Cluster } from "../cluster/cluster.ts";
import { rssAnonBytes } from "./process-usage.ts";
import type { Row } from "./report.ts";
import { withCluster } from "./with-cluster.ts";

/** Calls that arrive at the leader at once. */
interface Burst {
  readonly name: string;
  readonly calls: number;
  readonly method: DescMethod;
  readonly request: object;
  /** The callers receive nothing. */
  readonly isPaused?: true;
}

const value = Buffer.alloc(1_000_000);
const large = { key: Buffer.from("l"), rangeEnd: Buffer.from("m") };
const many = { key: Buffer.from("s"), rangeEnd: Buffer.from("t") };
const gets = Array(10_000).fill({ operation: { case: "get", value: large } });

const bursts: readonly Burst[] = [
  {
    name: "watches of a put of 1 MB",
    calls: 2000,
    method: WatchService.method.watch,
    request: { watches: [large] },
  },
  {
    name: "batch of 10,000 gets of 1 MB",
    calls: 1,
    method: KvService.method.batch,
    request: { operations: gets },
  },
  {
    name: "etcd: counts of 30,000 keys",
    calls: 2000,
    method: KV.method.range,
    request: { ...many, countOnly: true },
  },
  { name: "etcd: lists of 30,000 keys", calls: 300, method: KV.method.range, request: many },
  { name: "paused gets of 1 MB", calls: 1000, method: KvService.method.get, request: large, isPaused: true },
  {
    name: "paused streams of 1 MB",
    calls: 1000,
    method: KvService.method.rangeStream,
    request: { range: large },
    isPaused: true,
  },
];

/** Measures what each burst does to a new cluster and to its other callers. */
export async function measureBursts(
  replicas: number,
  seconds: number,
  onRow: (row: Row) => void,
): Promise<Row[]> {
  const rows: Row[] = [];
  for (const burst of bursts) {
    const row = await withCluster(replicas, {}, (cluster) => measure(cluster, burst, seconds));
    onRow(row);
    rows.push(row);
  }
  return rows;
}

async function measure(cluster: Cluster, burst: Burst, seconds: number): Promise<Row> {
  const client = cluster.client({ timeoutMs: 120_000 });
  await client.put(large.key, value);
  await Promise.all(Array.from({ length: 30_000 }, (_, n) => client.put(`s${n}`, value.subarray(0, 100))));
  const leader = await cluster.leader();
  const termOf = async (): Promise<bigint> => (await (await cluster.leader()).status()).header!.term;
  const term = await termOf();
  const settings = { initialWindowSize: burst.isPaused ? 0 : value.length };
  const session = connect(leader.clientUrl, { settings, maxSessionMemory: 1000 });
  session.on("connect", () => session.setLocalWindowSize(16 * value.length)).on("error", () => {});
  let peakBytes = 0;
  const sampler = setInterval(() => {
    if (leader.isRunning) peakBytes = Math.max(peakBytes, rssAnonBytes(leader.pid!));
  }, 20);
  try {
    const { begun, received } = send(session, burst);
    const isWatch = burst.method === WatchService.method.watch;
    if (isWatch) await begun;
    const [putMs, getMs] = await Promise.all([
      slowestMs(seconds, () => client.put("k", "v")),
      slowestMs(seconds, () => client.get("k")),
      isWatch && client.put(large.key, value),
    ]);
    return {
      burst: burst.name,
      calls: burst.calls,
      "received MB": Math.round(received.bytes / 1e6),
      "slowest put ms": putMs,
      "slowest get ms": getMs,
      elections: Number((await termOf()) - term),
      "leader MiB": Math.round(peakBytes / 2 ** 20),
    };
  } finally {
    clearInterval(sampler);
    session.destroy();
  }
}

/** Decodes no response, so that this process needs little of the processors. */
function send(
  session: ClientHttp2Session,
  { calls, method, request }: Burst,
): { readonly begun: Promise<unknown>; readonly received: { bytes: number } } {
  const body = encodeEnvelope(0, toBinary(method.input, create(method.input, request as never)));
  const headers = {
    ":method": "POST",
    ":path": `/${method.parent.typeName}/${method.name}`,
    "content-type": "application/grpc",
  };
  const received = { bytes: 0 };
  const responses = Array.from({ length: calls }, () => {
    const stream = session.request(headers).end(body);
    stream.on("data", (chunk: Buffer) => {
      received.bytes += chunk.length;
    });
    return new Promise((resolve) => stream.on("response", resolve).on("error", resolve));
  });
  return { begun: Promise.all(responses), received };
}

async function slowestMs(seconds: number, call: () => Promise<unknown>): Promise<number> {
  let slowest = 0;
  for (const endMs = performance.now() + 1000 * seconds; performance.now() < endMs; await delay(50)) {
    const startMs = performance.now();
    await call();
    slowest = Math.max(slowest, performance.now() - startMs);
  }
  return Math.round(slowest);
}
