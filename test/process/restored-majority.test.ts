import { cpSync, renameSync, rmSync } from "node:fs";
import { expect, it } from "vitest";
import { rstore } from "../backup/commands.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import type { ReplicaProcess } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

const diverged = 80;
const settings = { logRetainedEntries: 200, flushIntervalMs: 50 };
const start = (replicas: readonly ReplicaProcess[]) => Promise.all(replicas.map((one) => one.start()));

async function writeOften(
  cluster: Cluster,
  key: string,
  count: number,
  client = cluster.client(),
): Promise<void> {
  for (let at = 0; at < count; at++) await cluster.write(key, "1", client);
}

/** Writes until the running replicas can send only a snapshot to a member whose log ends at `index`. */
async function compactBeyond(cluster: Cluster, index: bigint): Promise<void> {
  const client = cluster.client();
  await eventually(
    "the logs are compacted",
    async () => {
      await writeOften(cluster, "filler", 50, client);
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

/** Returns the term of the leader, which can be higher than asked for. */
async function raiseTerm(cluster: Cluster, atLeast: bigint): Promise<bigint> {
  for (;;) {
    const leader = await cluster.leader();
    const term = await termOf(leader);
    if (term >= atLeast) return term;
    await cluster.transferLeadership(cluster.running.find((replica) => replica !== leader));
  }
}

function hasFetched(replica: ReplicaProcess): boolean {
  return replica.log().includes('"snapshot.fetch"');
}

async function expectRefusal(replica: ReplicaProcess): Promise<void> {
  replica.spawn();
  await eventually("it ends, or takes a snapshot", () => !replica.isRunning || hasFetched(replica), {
    timeoutMs: 60_000,
  });
  expect(hasFetched(replica)).toBe(false);
  expect(await replica.exit).toMatchObject({ code: diverged });
  expect(replica.crashes.pop()).toContain("this member has them");
  expect(replica.log()).not.toContain("raft.failed");
}

/** `rstore recover` reads the directories of stopped replicas. */
async function expectNoRecovery(cluster: Cluster, advice: string): Promise<void> {
  await Promise.all(cluster.running.map((replica) => replica.stop()));
  const ended = await rstore(undefined, ["recover", ...cluster.replicas.map(({ dataDir }) => dataDir)]);
  expect(ended).toMatchObject({ code: 4, stderr: expect.stringContaining(advice) });
}

it("a member with newer writes refuses two restored disks, and rejoins when the original disks are back (B2)", {
  timeout: 240_000,
}, async () => {
  const cluster = await clusterForTest(3, { settings });
  const intact = await cluster.follower();
  const restored = cluster.replicas.filter((replica) => replica !== intact);
  const stopAll = () => Promise.all(cluster.running.map((replica) => replica.stop()));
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
  await raiseTerm(cluster, term + 1n);
  // With a shorter log than the intact member, the leader would be the one that ends.
  await writeOften(cluster, "other", 30);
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
  await expectNoRecovery(cluster, "differ from those in");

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
  await eventually("it takes a snapshot", () => hasFetched(intact));
  await cluster.expectConverged();
  expect(await cluster.client().getText("newer")).toBe("kept");
});

it("a member refuses restored disks at first contact, even if they repeat a term or offer a snapshot (B2)", {
  timeout: 240_000,
}, async () => {
  const cluster = await clusterForTest(3, { settings });
  const [intact, ...restored] = cluster.replicas as [ReplicaProcess, ...ReplicaProcess[]];
  const killAll = () => Promise.all(cluster.running.map((replica) => replica.kill()));
  await compactBeyond(cluster, 10n);
  await cluster.expectConverged();
  await killAll();
  for (const { dataDir } of restored) cpSync(dataDir, `${dataDir}.old`, { recursive: true });
  await start(cluster.replicas);
  await writeOften(cluster, "newer", 10);
  await cluster.expectConverged();
  const { lastIndex, header } = await intact.status();
  await eventually(
    "its store has the write",
    async () => (await intact.status()).durableAppliedIndex >= lastIndex,
  );
  await killAll();

  /** Deletes the file `ahead`, which would hide whether the member notices the other history the next time. */
  async function expectFirstRefusal(): Promise<void> {
    await expectRefusal(intact);
    rmSync(`${intact.dataDir}/ahead`);
  }

  async function restoreInTerm(term: bigint): Promise<void> {
    await eventually(
      `the restored disks elect a leader in term ${term}`,
      async () => {
        await killAll();
        for (const replica of restored) replaceDirectory(replica, `${replica.dataDir}.old`);
        await start(restored);
        return (await raiseTerm(cluster, term)) === term;
      },
      { timeoutMs: 90_000 },
    );
  }

  // Both histories have the same term at the same indexes, and too few entries for a comparison of their states.
  await restoreInTerm(header!.term);
  await writeOften(cluster, "other", 20);
  await expectFirstRefusal();
  await compactBeyond(cluster, lastIndex);
  await expectFirstRefusal();
  await expectNoRecovery(cluster, "differ from those in");

  // Without its store, the member has only the terms of its log to compare.
  await restoreInTerm(header!.term);
  await raiseTerm(cluster, header!.term + 1n);
  await compactBeyond(cluster, lastIndex);
  rmSync(`${intact.dataDir}/store`, { recursive: true });
  await expectFirstRefusal();
});
