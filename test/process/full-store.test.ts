import { readdirSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "@rstore/client";
import { announced } from "@rstore/proto/testing/skips";
import { expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import type { ReplicaSettings } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { FreezableDisk, freezeMissing } from "../monitoring/freezable-disk.ts";

const mebibyte = 1024 * 1024;
const missing = await freezeMissing();

/** Puts values until the store is full. Returns the number of successful puts. */
async function fill(client: Client, round: string): Promise<number> {
  const value = Buffer.alloc(50_000, round);
  for (let at = 0; ; at += 10) {
    const puts = Array.from({ length: 10 }, (_, i) => client.put(`${round}/${at + i}`, value));
    const refused = (await Promise.allSettled(puts)).find((put) => put.status === "rejected");
    if (refused === undefined) continue;
    expect(refused.reason).toMatchObject({ reason: "no-space" });
    return at;
  }
}

/** Fills a store of one replica, follows the advice of the error, and fills it again. */
async function fillTwice(settings: ReplicaSettings): Promise<void> {
  const cluster = await clusterForTest(0);
  const replica = await cluster.addReplica({ logRetainedBytes: "4MiB", reserveBytes: "64MiB", ...settings });
  await cluster.bootstrap(replica);
  const client = cluster.client();
  const putAgain = () =>
    eventually("puts are taken again", () => client.put("one", "more").then(() => true), {
      timeoutMs: 90_000,
    });
  const taken = await fill(client, "a");
  expect(taken).toBeGreaterThan(0);
  await expect(client.put("one", "more")).rejects.toThrow(/delete keys and compact/);
  await Promise.all(Array.from({ length: taken + 10 }, (_, i) => client.delete(`a/${i}`)));
  const { header } = await client.get("a/0");
  await client.compact(header.revision);
  await putAgain();
  await replica.restart();
  await putAgain();
  expect(await fill(client, "b"), "puts after the compaction").toBeGreaterThan(taken / 2);
  await replica.kill();
}

it("a store at its quota accepts puts again after deletes and a compaction", { timeout: 300_000 }, () =>
  fillTwice({ quotaBytes: "8MiB" }),
);

it.skipIf(announced(missing))(
  "a store on a full disk accepts puts again after deletes and a compaction, although its file does not shrink (B11)",
  { timeout: 300_000 },
  async () => {
    const disk = new FreezableDisk(64 * mebibyte);
    try {
      await fillTwice({ dataDir: join(disk.folder, "data") });
    } finally {
      await disk.remove();
    }
  },
);

it.skipIf(announced(missing))(
  "a leader whose disk other files fill hands over, and puts go on (B11)",
  { timeout: 300_000 },
  async () => {
    const disk = new FreezableDisk(64 * mebibyte);
    try {
      const cluster = await clusterForTest(2);
      const cramped = await cluster.addReplica({ dataDir: join(disk.folder, "data") });
      await cluster.change({ add: [cramped] });
      await cluster.transferLeadership(cramped);
      const { bavail, bsize } = statfsSync(disk.folder);
      writeFileSync(join(disk.folder, "other"), Buffer.alloc(bavail * bsize - 2 * mebibyte, 1));
      await eventually("the disk is almost full", async () => !(await cramped.status()).hasRoom);
      await eventually("another member leads", async () => (await cluster.leader()) !== cramped);
      await cluster.client().put("key", "value");
      await cramped.kill();
    } finally {
      await disk.remove();
    }
  },
);

it.skipIf(announced(missing))(
  "a leader without room for a snapshot says so, and sends the snapshot when it has room",
  { timeout: 300_000 },
  async () => {
    const disk = new FreezableDisk(64 * mebibyte);
    try {
      const cluster = await clusterForTest(0);
      const settings = { logRetainedEntries: 1, logRetainedBytes: "1KiB", flushIntervalMs: 50 };
      const dataDir = join(disk.folder, "data");
      const leader = await cluster.addReplica({ ...settings, logLevel: "debug", dataDir });
      await cluster.bootstrap(leader);
      const client = cluster.client();
      await eventually("the log no longer begins with the first entry", async () => {
        await client.put("key", Buffer.alloc(2000));
        return leader.log().includes("log.compacted");
      });
      // Enough for puts, but less than the margin of a snapshot.
      const { bavail, bsize } = statfsSync(disk.folder);
      const other = join(disk.folder, "other");
      writeFileSync(other, Buffer.alloc(bavail * bsize - 14 * mebibyte, 1));
      const added = cluster.change({ add: [await cluster.addReplica()] });
      const saysSo = async () => (await leader.status()).problems.join().includes("no room to create");
      const said = eventually("the leader reports that it has no room", saysSo);
      await Promise.all([added, said.then(() => rmSync(other))]);
      expect(await saysSo()).toBe(false);
      await leader.kill();
    } finally {
      await disk.remove();
    }
  },
);

it.skipIf(announced(missing))(
  "a snapshot that no member needs any more gives its room to puts",
  { timeout: 300_000 },
  async () => {
    const disk = new FreezableDisk(64 * mebibyte);
    try {
      const cluster = await clusterForTest(0);
      const dataDir = join(disk.folder, "data");
      const settings = { logRetainedBytes: "1MiB", reserveBytes: "64MiB" };
      const leader = await cluster.addReplica({ ...settings, logLevel: "debug", dataDir });
      await cluster.bootstrap(leader);
      await eventually("the log has moved", async () => leader.log().includes("log.moved"));
      const client = cluster.client();
      for (let at = 0; at < 16; at++) await client.put(`key/${at}`, Buffer.alloc(500_000));
      await eventually("the log is compacted", async () => leader.log().includes("log.compacted"));
      await cluster.change({ add: [await cluster.addReplica()] });
      const snapshots = () => readdirSync(join(dataDir, "snapshots"));
      expect(snapshots()).toHaveLength(1);
      const { bavail, bsize } = statfsSync(disk.folder);
      writeFileSync(join(disk.folder, "other"), Buffer.alloc(bavail * bsize - 4 * mebibyte, 1));
      await eventually("the disk is almost full", async () => leader.log().includes("disk.low"));
      await eventually("the snapshot is deleted", async () => snapshots().length === 0);
      await eventually("the disk has room", async () => (await leader.status()).hasRoom);
      await client.put("one", "more");
      await leader.kill();
    } finally {
      await disk.remove();
    }
  },
);
