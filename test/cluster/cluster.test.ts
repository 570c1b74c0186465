import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CLUSTER_VERSION_SUPPORTED } from "@rstore/replica/internal/apply/cluster-version";
import { expect, it } from "vitest";
import { Cluster } from "./cluster.ts";
import { replicaBinary } from "./replica-process.ts";
import { clusterForTest } from "./use-cluster.ts";

it("a test fails if a replica crashed, although the replica was started again", async () => {
  const cluster = new Cluster();
  const replica = await cluster.addReplica();
  await replica.kill();
  const failing = join(cluster.directory, "failing.js");
  writeFileSync(failing, 'throw new Error("an assertion failed");');
  replica.runFrom(failing);
  replica.spawn();
  await replica.exit;
  replica.runFrom(replicaBinary);
  await replica.start();
  await expect(cluster.dispose()).rejects.toThrow(/crashed with code 1\n.*an assertion failed/s);
});

it("a test begins with the newest cluster version, after `boot` and after `bootstrap`", async () => {
  // With rare heartbeats the leader raises the version later.
  const settings = { heartbeatIntervalMs: 500, electionTimeoutMs: 2500 };
  const booted = await clusterForTest(1, { settings });
  expect((await booted.replica(0).status()).clusterVersion).toBe(CLUSTER_VERSION_SUPPORTED);

  const cluster = await clusterForTest(0, { settings });
  const replica = await cluster.addReplica();
  await cluster.bootstrap(replica);
  expect((await replica.status()).clusterVersion).toBe(CLUSTER_VERSION_SUPPORTED);
});
