/**
 * Measures the cost of sessions, which make it safe to send a write again. It puts values of 256 bytes into a running
 * cluster, alternately with a session and without. It deletes its keys at the end.
 *
 *   node client/bench/exactly-once.ts URL[,URL...] [rounds] [seconds]
 */
import { randomUUID } from "node:crypto";
import { Client } from "../src/index.ts";

const [urls = "http://127.0.0.1:4001", rounds = "5", seconds = "2"] = process.argv.slice(2);
const endpoints = urls.split(",");
/** The cluster may have keys of others. */
const prefix = `bench-${randomUUID().slice(0, 8)}/`;
const value = new Uint8Array(256).fill(120);

interface Result {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly cpuMicros: number;
}

async function measure(client: Client, callers: number): Promise<Result> {
  const tookMs: number[] = [];
  const endMs = performance.now() + Number(seconds) * 1_000;
  const beganMs = performance.now();
  const before = process.cpuUsage();
  const call = async (caller: number): Promise<void> => {
    while (performance.now() < endMs) {
      const sentMs = performance.now();
      await client.put(`${prefix}${caller}`, value);
      tookMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: callers }, (_, caller) => call(caller)));
  const { user, system } = process.cpuUsage(before);
  tookMs.sort((a, b) => a - b);
  return {
    perSecond: (tookMs.length / (performance.now() - beganMs)) * 1_000,
    p50Ms: tookMs[Math.floor(tookMs.length / 2)]!,
    cpuMicros: (user + system) / tookMs.length,
  };
}

const median = (values: readonly number[]) =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!;

const clients = [true, false].map((exactlyOnce) => new Client({ endpoints, exactlyOnce }));
for (const callers of [1, 1000]) {
  const results: Result[][] = [[], []];
  for (let round = 0; round < Number(rounds); round++) {
    // Each client is measured first in every second round.
    for (const at of round % 2 === 0 ? [0, 1] : [1, 0])
      results[at]!.push(await measure(clients[at]!, callers));
  }
  for (const [at, name] of ["with sessions", "without sessions"].entries()) {
    const of = (field: keyof Result) => median(results[at]!.map((result) => result[field]));
    console.log(
      `${callers} callers, ${name}: ${of("perSecond").toFixed(0)}/s, p50 ${of("p50Ms").toFixed(3)} ms, ${of("cpuMicros").toFixed(1)} µs of client CPU time per put`,
    );
  }
}
await clients[0]!.delete(prefix, { prefix: true });
for (const client of clients) client.close();
