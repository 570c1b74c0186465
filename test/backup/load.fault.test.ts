import { join } from "node:path";
import { expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { lightLoad, startWriters } from "../process/writers.ts";
import { rstore, rstoreJson, stateOf } from "./commands.ts";

interface Entry {
  readonly revision: number;
  readonly afterRevision: number;
}

it("backups under load, while leaders are killed, have exactly the state of their revision", async () => {
  const cluster = await clusterForTest(3);
  const client = cluster.client({ timeoutMs: 60_000 });
  // Large enough that a leader is killed in the middle of a copy.
  for (let at = 0; at < 200; at++) await client.put(`large/${at}`, Buffer.alloc(200_000, at));
  const writers = startWriters(cluster.client(), 4, lightLoad);
  const folder = join(cluster.directory, "backups");
  const revisions: number[] = [];
  let isOver = false;
  const killer = (async () => {
    while (!isOver) {
      const leader = await cluster.leader();
      await leader.kill();
      await leader.start();
      const written = writers.written();
      await eventually("writes under the next leader", () => isOver || writers.written() > written + 50);
    }
  })();
  try {
    for (let round = 0; round < 3; round++) {
      const flags = round === 1 ? [] : ["--incremental"];
      const { revision } = await rstoreJson<Entry>(cluster, ["backup", "create", folder, ...flags]);
      revisions.push(revision);
    }
  } finally {
    isOver = true;
    await killer;
    await writers.stop();
  }
  expect(writers.written()).toBeGreaterThan(0);
  expect(await rstoreJson(undefined, ["backup", "verify", folder])).toMatchObject({ problems: [] });

  for (const revision of new Set(revisions)) {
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
