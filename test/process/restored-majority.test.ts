import { cpSync, renameSync, rmSync } from "node:fs";
import { expect, it } from "vitest";
import { rstore } from "../backup/commands.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import type { ReplicaProcess } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

const diverged = 80;
const settings = { logRetainedEntries: 200, flushIntervalMs: 50 };

/** Writes until the running replicas can send only a snapshot to a member whose log ends at `index`. */
async function compactBeyond(cluster: Cluster, index: bigint): Promise<void> {
  const client = cluster.client();
  await eventually(
    "the logs are compacted",
    async () => {
      for (let at = 0; at < 50; at++) await cluster.write("filler", "1", client);
      return [...(await cluster.statuses()).values()].every(({ firstIndex }) => firstIndex > index + 1n);
    },
    { timeoutMs: 90_000 },
  );
}

function replaceDirectory(replica: ReplicaProcess, from: string): void {
  replica.wipe();
  cpSync(from, replica.dataDir, { recursive: true });
}

async function termOf(replica: ReplicaProcess): Promise<bigint> {
  return (await replica.status()).header!.term;
}

function hasInstalled(replica: ReplicaProcess): boolean {
  return /snapshot\.installed|store\.recovered/.test(replica.log());
}

async function expectRefusal(replica: ReplicaProcess): Promise<void> {
  replica.spawn();
  await eventually("it ends, or takes a snapshot", () => !replica.isRunning || hasInstalled(replica), {
    timeoutMs: 60_000,
  });
  expect(hasInstalled(replica)).toBe(false);
  expect(await replica.exit).toMatchObject({ code: diverged });
  expect(replica.crashes.pop()).toContain("this member has them");
}

/** `rstore recover` reads the directories of stopped replicas. */
async function expectNoRecovery(cluster: Cluster, advice: string): Promise<void> {
  await Promise.all(cluster.running.map((replica) => replica.stop()));
  const ended = await rstore(undefined, ["recover", ...cluster.replicas.map(({ dataDir }) => dataDir)]);
  expect(ended).toMatchObject({ code: 4, stderr: expect.stringContaining(advice) });
}

it("a member keeps the writes that two restored disks lack, also when these can send only a snapshot (B2)", {
  timeout: 240_000,
}, async () => {
  const cluster = await clusterForTest(3, { settings });
  const intact = await cluster.follower();
  const restored = cluster.replicas.filter((replica) => replica !== intact);
  const stopAll = () => Promise.all(cluster.running.map((replica) => replica.stop()));
  const start = (replicas: readonly ReplicaProcess[]) => Promise.all(replicas.map((one) => one.start()));
  // With a complete log, a member would rebuild its lost store from that log and need no snapshot.
  await compactBeyond(cluster, 10n);
  await cluster.expectConverged();
  for (const replica of restored) {
    replica.pause();
    cpSync(replica.dataDir, `${replica.dataDir}.old`, { recursive: true });
    replica.resume();
  }
  await cluster.write("newer", "kept");
  await cluster.expectConverged();
  const term = await termOf(intact);
  await intact.stop();
  await stopAll();
  for (const replica of restored) {
    renameSync(replica.dataDir, `${replica.dataDir}.original`);
    replaceDirectory(replica, `${replica.dataDir}.old`);
  }
  await expectNoRecovery(cluster, `${intact.dataDir} has committed entries that are missing in`);
  await start(restored);
  // Entries of the same term would look alike in both histories.
  while ((await termOf(await cluster.leader())) <= term) {
    const leader = await cluster.leader();
    await cluster.transferLeadership(restored.find((replica) => replica !== leader));
  }
  // With a shorter log than the intact member, the leader would be the one that ends.
  const client = cluster.client();
  for (let at = 0; at < 30; at++) await cluster.write("other", "history", client);
  await expectNoRecovery(cluster, "differ from those in");
  await start(restored);

  await expectRefusal(intact);
  await compactBeyond(cluster, (await (await cluster.leader()).status()).lastIndex);
  await expectRefusal(intact);

  // The intact member also refuses a snapshot if its store is lost, because its log still has the newer writes.
  const store = `${intact.dataDir}/store`;
  renameSync(store, `${intact.dataDir}.store`);
  await expectRefusal(intact);
  rmSync(store, { recursive: true, force: true });
  renameSync(`${intact.dataDir}.store`, store);
  await expectNoRecovery(cluster, "has met a leader that lacked its committed entries");

  // With the original disks, it takes snapshots again.
  for (const replica of restored) replaceDirectory(replica, `${replica.dataDir}.original`);
  await expectNoRecovery(cluster, "start their replicas, and nothing is lost");
  await start(cluster.replicas);
  await cluster.write("later", "1");
  await cluster.expectConverged();
  const { lastIndex } = await intact.status();
  await intact.stop();
  await compactBeyond(cluster, lastIndex + 10n);
  await intact.start();
  await eventually("it takes a snapshot", () => hasInstalled(intact));
  await cluster.expectConverged();
  expect(await cluster.client().getText("newer")).toBe("kept");
});
