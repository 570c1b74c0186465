import { accessSync, constants, mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { warnOfMemoryFolder } from "../bench/memory-folder.ts";
import { Cluster } from "../cluster/cluster.ts";
import { ShardedGateway } from "./sharded-gateway.ts";

/**
 * Writes through a gateway of examples/sharded to one, two and four stores of one replica each:
 *
 *     node test/examples/sharded.bench.ts 10     each store has 10 % of a core (needs root and cgroup v1)
 *     node test/examples/sharded.bench.ts        no limit
 */
const corePercent = process.argv[2] === undefined ? undefined : Number(process.argv[2]);
const storeCounts = [1, 2, 4];
const rounds = 3;
const writersCount = 256;
const warmUpMs = 1_000;
const measuredMs = 4_000;
const value = "x".repeat(100);
const cgroups = "/sys/fs/cgroup/cpu";

if (corePercent !== undefined) requireCgroups();
warnOfMemoryFolder();

const ends: (() => unknown)[] = [];
try {
  const stores = await Promise.all(Array.from({ length: 4 }, () => Cluster.boot(1)));
  ends.push(() => Promise.all(stores.map((store) => store.dispose())));
  const urls = stores.map((store) => store.replica(0).clientUrl);
  const gateway = await ShardedGateway.start(stores[0]!, (end) => ends.push(end));
  if (corePercent !== undefined)
    for (const store of stores) limitProcessor(store.replica(0).pid!, corePercent);

  const medians: number[] = [];
  const rates = new Map(storeCounts.map((count) => [count, [] as number[]]));
  for (let round = 0; round < rounds; round++) {
    for (const count of storeCounts) {
      await stores[0]!.client().put("sharded/map/stores", urls.slice(0, count).join(" "));
      await gateway.settled(urls.slice(0, count));
      await measureWrites(gateway.url, warmUpMs);
      rates.get(count)!.push(await measureWrites(gateway.url, measuredMs));
    }
  }
  for (const [count, measured] of rates) {
    const median = measured.sort((a, b) => a - b)[Math.floor(rounds / 2)]!;
    medians.push(median);
    const all = measured.map((rate) => rate.toFixed(0)).join(", ");
    console.log(
      `${count} stores: ${(median / medians[0]!).toFixed(2)} times the writes of one (${all} a second)`,
    );
  }
  await gateway.stop();
} finally {
  for (const end of ends.reverse()) await end();
}

/** Returns the writes in a second. */
async function measureWrites(url: string, durationMs: number): Promise<number> {
  const agent = new Agent({ keepAlive: true });
  const startMs = performance.now();
  let writes = 0;
  const write = () =>
    new Promise<void>((resolve, reject) => {
      const key = Math.floor(Math.random() * 100_000);
      const headers = { "content-type": "text/plain" };
      const put = request(`${url}/key/${key}`, { method: "PUT", agent, headers }, (response) => {
        if (response.statusCode !== 200) reject(new Error(`the status is ${response.statusCode}`));
        response.resume().on("end", resolve);
      });
      put.on("error", reject).end(value);
    });
  const run = async () => {
    while (performance.now() - startMs < durationMs) {
      await write();
      writes++;
    }
  };
  await Promise.all(Array.from({ length: writersCount }, run));
  const seconds = (performance.now() - startMs) / 1_000;
  agent.destroy();
  return writes / seconds;
}

function requireCgroups(): void {
  try {
    accessSync(`${cgroups}/cpu.cfs_quota_us`, constants.W_OK);
  } catch (error) {
    const advice = "a limit of the processor needs root and cgroup v1; without the number there is no limit";
    console.error(`error: ${advice} (${(error as Error).message})`);
    process.exit(1);
  }
}

function limitProcessor(pid: number, percent: number): void {
  const folder = `${cgroups}/sharded-${pid}`;
  mkdirSync(folder);
  ends.unshift(() => rmdirSync(folder));
  writeFileSync(`${folder}/cpu.cfs_period_us`, "20000");
  writeFileSync(`${folder}/cpu.cfs_quota_us`, String(percent * 200));
  writeFileSync(`${folder}/cgroup.procs`, String(pid));
}
