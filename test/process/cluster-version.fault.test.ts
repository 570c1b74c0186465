import { cpSync, existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { announced } from "@rstore/proto/testing/skips";
import { CLUSTER_VERSION_SUPPORTED } from "@rstore/replica/internal/apply/cluster-version";
import { describe, expect, it } from "vitest";
import { type Cluster, refusal } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { checkOutReleased, missingHistory } from "../cluster/released.ts";
import { type ReplicaProcess, replicaBinary } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

const released = checkOutReleased();
const missing = released === undefined && missingHistory;

const oldBinary = join(released ?? "", "replica", "bin", "rstore-replica.js");

async function replace(replica: ReplicaProcess, binary: string): Promise<void> {
  expect(await replica.stop()).toBe(0);
  replica.runFrom(binary);
  await replica.start();
  await replica.ready();
}

function versionRises(cluster: Cluster): Promise<boolean> {
  return eventually("all replicas have the newest cluster version", async () => {
    const statuses = await Promise.all(cluster.replicas.map((replica) => replica.status()));
    return statuses.every(({ clusterVersion }) => clusterVersion === CLUSTER_VERSION_SUPPORTED);
  });
}

describe.skipIf(announced(missing))("the cluster version, with replicas of version 0.1.0", () => {
  it("is raised when the last old replica is replaced, and old replicas can't join afterwards", async () => {
    const cluster = await clusterForTest(3, { binary: oldBinary });
    const [first, second, last] = [0, 1, 2].map((at) => cluster.replica(at)) as [
      ReplicaProcess,
      ReplicaProcess,
      ReplicaProcess,
    ];
    await cluster.write("before", "1");
    await replace(first, replicaBinary);
    await replace(second, replicaBinary);
    const held = await eventually("the last old replica is named", async () => {
      const { clusterVersion, clusterVersionHeldBackBy } = await first.status();
      expect(clusterVersion).toBe(1);
      return clusterVersionHeldBackBy.find((holder) => holder.includes("supports versions up to 1"));
    });
    expect(held).toContain(`member ${last.name} (`);

    // The upgrade is reverted and started again.
    await replace(second, oldBinary);
    await replace(second, replicaBinary);

    expect(await last.stop()).toBe(0);
    const [current, before] = [`${last.dataDir}.current`, `${last.dataDir}.before`];
    cpSync(last.dataDir, before, { recursive: true });
    last.runFrom(replicaBinary);
    await last.start();
    await versionRises(cluster);
    await eventually("all logs are in segments", () =>
      cluster.replicas.every(({ dataDir }) => !existsSync(join(dataDir, "raft"))),
    );
    await cluster.write("after", "2");
    await cluster.expectConverged();

    // The old program exits immediately on data with the new cluster version.
    expect(await last.stop()).toBe(0);
    last.runFrom(oldBinary);
    last.spawn();
    expect(await last.exit).toMatchObject({ code: 77 });
    expect(last.log()).toMatch(/has format 2 .*: use the version that wrote it/);

    // With older data, its peers reject it, and both log the reason.
    renameSync(last.dataDir, current);
    renameSync(before, last.dataDir);
    await last.start();
    const advice = /supports versions up to 1: run it with the rstore version of the other members/;
    await eventually("the old replica logs the advice", () => advice.test(last.log()));
    await eventually("the first replica logs it too", () => advice.test(first.log()));
    await last.kill();
    rmSync(last.dataDir, { recursive: true });
    renameSync(current, last.dataDir);

    // A new replica of the old version is refused before it becomes a member.
    const newcomer = await cluster.addReplica();
    const leader = await cluster.leader();
    const { members, configurationIndex } = await cluster.listMembers();
    const learner = {
      id: await newcomer.memberId(),
      peerUrl: newcomer.peerUrl,
      clientUrl: newcomer.clientUrl,
    };
    const refused = await refusal(
      leader.membership.changeMembership({
        expectedConfigurationIndex: configurationIndex,
        members: [...members.map(({ id, kind }) => ({ id, kind })), { ...learner, kind: MemberKind.LEARNER }],
      }),
    );
    expect(refused.message).toMatch(advice);
    await newcomer.kill();
    cluster.forget(newcomer);

    last.runFrom(replicaBinary);
    await last.start();
    await last.ready();
    await cluster.expectConverged();
  });
});
