import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { lightLoad, startWriters } from "../process/writers.ts";
import { rstore, rstoreJson, stateOf } from "./commands.ts";

interface Entry {
  readonly revision: number;
  readonly afterRevision: number;
}

/** Kills the leader as soon as a backup begins to write into the folder. */
async function restartLeaderAtNewFile(cluster: Cluster, folder: string): Promise<void> {
  const before = readdirSync(folder).length;
  const leader = await cluster.leader();
  await eventually("the copy has begun", () => readdirSync(folder).length > before, { intervalMs: 5 });
  await leader.restart();
}

it("backups under load, while leaders are killed, have exactly the state of their revision", async () => {
  const cluster = await clusterForTest(3);
  const client = cluster.client({ timeoutMs: 60_000 });
  // Large enough that a leader is killed in the middle of a copy.
  for (let at = 0; at < 60; at++) await client.put(`large/${at}`, Buffer.alloc(200_000, at));
  const writers = startWriters(cluster.client(), 4, lightLoad);
  const folder = join(cluster.directory, "backups");
  mkdirSync(folder);
  const revisions: number[] = [];
  try {
    for (const flags of [["--incremental"], [], ["--incremental"]]) {
      const written = writers.written();
      await eventually("more writes", () => writers.written() > written + 50);
      const [{ revision }] = await Promise.all([
        rstoreJson<Entry>(cluster, ["backup", "create", folder, ...flags]),
        restartLeaderAtNewFile(cluster, folder),
      ]);
      revisions.push(revision);
    }
  } finally {
    await writers.stop();
  }
  expect(await rstoreJson(undefined, ["backup", "verify", folder])).toMatchObject({ problems: [] });

  for (const revision of revisions) {
    const state = await stateOf(client, BigInt(revision));
    const restored = await clusterForTest(0);
    const dataDir = join(restored.directory, "r1");
    await rstoreJson(undefined, ["restore", folder, "--data-dir", dataDir, "--revision", `${revision}`]);
    await (await restored.addReplica()).ready();
    const restoredClient = restored.client({ timeoutMs: 60_000 });
    expect(await stateOf(restoredClient), `revision ${revision}`).toEqual(state);
    if (revision !== revisions.at(-1)) continue;
    // A new member gets the restored data as a snapshot, and must have the same hash.
    await restored.change({ add: [await restored.addReplica()] });
    await restored.expectConverged();
    expect(await rstore(restored, ["hash"])).toMatchObject({ code: 0 });
    // Hashes of stores with other histories agree when both have forgotten them.
    await client.compact(BigInt(revision));
    const { hash } = await eventually("the source without older history", async () => {
      const found = await client.hash({ revision: BigInt(revision) });
      return found.compactedRevision === BigInt(revision) ? found : undefined;
    });
    expect((await restoredClient.hash()).hash).toBe(hash);
  }
}, 600_000);
