/**
 * Measures what a full copy costs the writers of three replicas, and how long a restore takes.
 *
 *   node test/bench/backup.bench.ts [--mib 1024] [--value-bytes 1024]
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { ChangePacker, encodeContent } from "@rstore/proto/backup/changes";
import { BackupWriter } from "../../client/src/cli/backup/format/backup-writer.ts";
import { FileTarget } from "../../client/src/cli/backup/targets/file-target.ts";
import { program, rstoreJson } from "../backup/commands.ts";
import { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { startWriters } from "../process/writers.ts";
import { warnOfMemoryFolder } from "./memory-folder.ts";

warnOfMemoryFolder();

const { values: flags } = parseArgs({
  options: { mib: { type: "string", default: "1024" }, "value-bytes": { type: "string", default: "1024" } },
});
const valueBytes = Number(flags["value-bytes"]);
const keys = Math.floor((Number(flags.mib) * 1024 * 1024) / valueBytes);
const WINDOW_MS = 4_000;
const ROUNDS = 9;
const WRITERS = 64;
const WARM_BYTES = 4 * 1024 * 1024;
const PART_BYTES = 256 * 1024;

const seconds = (sinceMs: number): number => Number(((performance.now() - sinceMs) / 1000).toFixed(1));

/** Writes a backup of a store with random data. Half of each value can be compressed. */
async function makeData(path: string): Promise<void> {
  const target = new FileTarget(path);
  const clusterId = "00000000000000c1";
  const time = new Date().toISOString();
  const sink = await target.create();
  const content = {
    clusterId,
    afterRevision: 0,
    revision: keys + 1,
    time,
    clusterVersion: 3,
    writtenBy: "bench",
  };
  const writer = new BackupWriter(content, { compression: "zstd", key: undefined }, (bytes) =>
    sink.write(bytes),
  );
  await writer.begin();
  const packer = new ChangePacker(PART_BYTES);
  for (let at = 0; at < keys; at++) {
    const value = Buffer.alloc(valueBytes, `${at}`);
    crypto.getRandomValues(value.subarray(0, valueBytes / 2));
    const life = { version: 1, createRevision: at + 2, lease: 0n };
    packer.add(at + 2, 0, encodeContent({ ...life, key: Buffer.from(`data/${(at * 7919) % keys}`), value }));
    if (packer.length >= PART_BYTES) await writer.changes(packer.take());
  }
  if (packer.length > 0) await writer.changes(packer.take());
  await writer.end(keys);
  await sink.commit();
}

const cluster = new Cluster();
try {
  const data = join(cluster.directory, "data.backup");
  await makeData(data);
  const beganMs = performance.now();
  await rstoreJson(undefined, ["restore", data, "--data-dir", join(cluster.directory, "r1")]);
  const storeBytes = statSync(join(cluster.directory, "r1/store/data.mdb")).size;
  console.log({ keys, mib: Number(flags.mib), restoreSeconds: seconds(beganMs), storeBytes });
  const others = [await cluster.addReplica(), await cluster.addReplica(), await cluster.addReplica()].slice(
    1,
  );
  await cluster.leader();
  await cluster.change({ add: others }, 300_000);

  const writers = startWriters(cluster.client(), WRITERS);
  const rateOf = async (): Promise<number> => {
    const written = writers.written();
    await pause(WINDOW_MS);
    return (writers.written() - written) / (WINDOW_MS / 1000);
  };
  // Other load on the machine changes all the time, so each window with a backup is compared with those beside it.
  const ratios: number[] = [];
  const rates = [await rateOf()];
  for (let round = 0; round < ROUNDS; round++) {
    const folder = join(cluster.directory, `backup-${round}`);
    mkdirSync(folder);
    const urls = cluster.replicas.map(({ clientUrl }) => clientUrl).join();
    const create = spawn(process.execPath, [program, "--endpoints", urls, "backup", "create", folder]);
    // A small backup ends by itself before the window does.
    const closed = once(create, "close");
    // The start of the command costs as much as some seconds of the copy.
    const isWarm = () => readdirSync(folder).some((name) => statSync(join(folder, name)).size > WARM_BYTES);
    await eventually("a backup is under way or has ended", () => create.exitCode !== null || isWarm());
    const during = await rateOf();
    const isUnderWay = create.exitCode === null;
    if (create.exitCode) throw new Error(`rstore backup create ended with code ${create.exitCode}`);
    create.kill("SIGTERM");
    await closed;
    const after = await rateOf();
    if (isUnderWay) ratios.push(during / ((rates.at(-1)! + after) / 2));
    rates.push(during, after);
  }
  const failures = (await writers.stop()).length;
  if (ratios.length === 0)
    console.error("no backup lasted a whole window, so there is no ratio: raise --mib");
  const median = ratios.sort((a, b) => a - b)[ratios.length >> 1];
  console.log({ putsPerSecond: rates.map(Math.round), ratios, median, failures });
} finally {
  await cluster.dispose();
}
