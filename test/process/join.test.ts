import { execFile } from "node:child_process";
import { cpSync } from "node:fs";
import { promisify } from "node:util";
import { Code } from "@connectrpc/connect";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { ADMINISTRATORS } from "@rstore/proto/words/administrators";
import { describe, expect, it, onTestFinished } from "vitest";
import { rstore, rstoreJson } from "../backup/commands.ts";
import { type Cluster, refusal } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { cleanEnvironment, type ReplicaProcess, replicaBinary } from "../cluster/replica-process.ts";
import { membershipAt } from "../cluster/services.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

/** Waits until these are the members, all of them voters, and no change is in progress. */
async function votersAre(cluster: Cluster, ...names: readonly string[]): Promise<void> {
  await eventually(`the voters are ${names}`, async () => {
    const { members, joint, committed } = await cluster.listMembers();
    const voters = members.filter(({ kind }) => kind === MemberKind.VOTER).map(({ name }) => name);
    return !joint && committed && members.length === names.length && voters.sort().join() === names.join();
  });
}

describe("replicas with --join", () => {
  it("wait for a cluster, join it at the same time, and continue after crashes", async () => {
    const cluster = await clusterForTest(1);
    const founder = cluster.replica(0);
    await founder.kill();
    const settings = { join: founder.peerUrl };
    const newcomers = await Promise.all([1, 2, 3, 4].map(() => cluster.addReplica(settings)));
    await eventually("they wait", () => newcomers.every((one) => one.log().includes("replica.join.waits")));
    await founder.start();
    // One of them crashes as soon as it is added, and then the leader.
    const [first, , , last] = newcomers;
    await eventually("one is added", async () => (await first!.identity()).clusterId !== 0n, {
      intervalMs: 25,
    });
    await first!.restart();
    await founder.restart();
    await votersAre(cluster, "r1", "r2", "r3", "r4", "r5");
    await eventually("the log says so", () => newcomers.every((one) => one.log().includes("replica.joined")));

    // A stopped replica stays a member.
    expect(await last!.stop()).toBe(0);
    await cluster.write("without", "the last");
    await votersAre(cluster, "r1", "r2", "r3", "r4", "r5");
    await last!.start();
    await cluster.expectConverged();
  });

  it("take their own place again after their disk was lost (B1)", async () => {
    const cluster = await clusterForTest(1);
    const join = cluster.replica(0).peerUrl;
    const [lost] = await Promise.all([cluster.addReplica({ join }), cluster.addReplica({ join })]);
    await votersAre(cluster, "r1", "r2", "r3");
    const before = await lost.memberId();
    await lost.kill();
    lost.wipe();
    await lost.start();
    const after = await lost.memberId();
    expect(after).not.toBe(before);
    await eventually("the new member is in the list, and the old one isn't", async () => {
      const ids = (await cluster.listMembers()).members.map(({ id }) => id);
      return ids.includes(after) && !ids.includes(before);
    });
    await votersAre(cluster, "r1", "r2", "r3");
  });

  it("are different members if their disks come from an image with a blank data directory (B1)", async () => {
    const cluster = await clusterForTest(1);
    const founder = cluster.replica(0);
    await founder.kill();
    const settings = { join: founder.peerUrl };
    const hosts = await Promise.all([cluster.addReplica(settings), cluster.addReplica(settings)]);
    const image = `${cluster.directory}/image`;
    await hosts[0].stop();
    cpSync(hosts[0].dataDir, image, { recursive: true });
    const startFromImage = async (host: ReplicaProcess): Promise<void> => {
      await host.kill();
      host.wipe();
      cpSync(image, host.dataDir, { recursive: true });
      await host.start();
    };
    await Promise.all(hosts.map(startFromImage));
    expect(await hosts[0].memberId()).not.toBe(await hosts[1].memberId());
    await founder.start();
    await votersAre(cluster, "r1", "r2", "r3");

    // Under its earlier id, the host would be a voter that has forgotten its votes and its log.
    const before = await hosts[0].memberId();
    await startFromImage(hosts[0]);
    expect(await hosts[0].memberId()).not.toBe(before);
    await eventually("it has replaced its former self", async () =>
      (await cluster.listMembers()).members.every(({ id }) => id !== before),
    );
    await votersAre(cluster, "r1", "r2", "r3");
  });

  it("refuse to create a second cluster while theirs has no majority (B3)", async () => {
    const cluster = await clusterForTest(1);
    const [survivor] = cluster.running;
    const lost = await cluster.addReplica({ join: survivor!.peerUrl });
    await votersAre(cluster, "r1", "r2");
    await lost.kill();
    lost.wipe();
    await lost.start();
    await eventually("it learns what its cluster lacks", () =>
      /replica\.join\.waits.*a majority of the members may be down/.test(lost.log()),
    );
    const founding = { clusterId: 7n, memberId: await lost.memberId() };
    const call = membershipAt(lost.peerUrl).bootstrap(founding);
    expect(await refusal(call)).toMatchObject({ code: Code.AlreadyExists });
    expect((await lost.identity()).clusterId).toBe(0n);

    // Nobody can know of a cluster whose members don't answer.
    await survivor!.kill();
    await membershipAt(lost.peerUrl).bootstrap(founding);
  });

  it("get no second cluster from restore --if-needed, and report one that was restored beside theirs (B3)", async () => {
    const cluster = await clusterForTest(1);
    const founder = cluster.replica(0);
    const place = `${cluster.directory}/backups`;
    await rstoreJson(cluster, ["backup", "create", place]);
    const other = await clusterForTest(0);
    const restore = ["restore", place, "--if-needed", "--data-dir", `${other.directory}/r1`];
    const env = { RSTORE_JOIN: founder.peerUrl };
    expect(await rstoreJson(undefined, restore, env)).toEqual({ restored: false });

    // Nobody can know of a cluster whose members don't answer.
    await founder.kill();
    expect(await rstoreJson(undefined, restore, env)).toHaveProperty("clusterId");
    const restored = await other.addReplica({ join: founder.peerUrl });
    await restored.ready();
    await founder.start();
    const problem = /problem\.raised.*in its --join belongs to cluster/;
    await eventually("the log reports the other cluster", () => problem.test(restored.log()));
    const health = await rstore(other, ["health"]);
    expect(health).toMatchObject({ code: 6, stdout: expect.stringContaining(founder.peerUrl) });
    await founder.kill();
    await eventually("the problem ends", async () => (await rstore(other, ["health"])).code === 0);
  });

  it("report that the data directory of a lone member was copied to another host (B3)", async () => {
    const cluster = await clusterForTest(1);
    const original = cluster.replica(0);
    const other = await clusterForTest(0);
    await original.stop();
    cpSync(original.dataDir, `${other.directory}/r1`, { recursive: true });
    await original.start();
    const copy = await other.addReplica({ join: original.peerUrl });
    const problem = /problem\.raised.*in its --join runs on a copy of the same data directory/;
    await eventually("the log reports the other host", () => problem.test(copy.log()));
    const health = await rstore(other, ["health"]);
    expect(health).toMatchObject({ code: 6, stdout: expect.stringContaining(original.peerUrl) });
  });

  it("join with the certificate of a member, which is valid only for their own address, and leave with it", async () => {
    const authority = await createTestAuthority();
    onTestFinished(() => authority.close());
    const { certFile, keyFile, ...member } = await authority.issue("member");
    const alice = await authority.issue("alice", { hosts: [], organization: ADMINISTRATORS });
    const settings = {
      peerTls: "required",
      peerTlsCertFile: certFile,
      peerTlsKeyFile: keyFile,
      peerTlsCaFile: authority.caFile,
    };
    const cluster = await clusterForTest(1, { settings, administrator: { ...alice, ca: authority.cert } });
    const { peerUrl } = cluster.replica(0);
    const newcomer = await cluster.addReplica({ join: peerUrl, leave: "true" });
    await votersAre(cluster, "r1", "r2");

    const other = { peerUrl: "http://b.example:4101", clientUrl: "http://b.example:4001", name: "b" };
    const call = membershipAt(peerUrl, { ...member, ca: authority.cert }).join({ memberId: 7n, ...other });
    expect(await refusal(call)).toMatchObject({ code: Code.PermissionDenied });

    // A host without a certificate can't learn that the cluster exists, and must not restore a second one (B3).
    const restore = ["restore", "backups", "--if-needed", "--data-dir", `${cluster.directory}/rebuilt`];
    expect(await rstore(undefined, restore, { RSTORE_JOIN: peerUrl })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("does not name its cluster"),
    });

    const left = await newcomer.memberId();
    expect(await newcomer.stop()).toBe(0);
    await votersAre(cluster, "r1");
    await newcomer.start();
    await votersAre(cluster, "r1", "r2");
    expect(await newcomer.memberId()).not.toBe(left);
  });
});

describe("a cluster that admits only invited replicas", () => {
  it("admits one replica for each token, and keeps a removed one out", async () => {
    const cluster = await clusterForTest(1, { settings: { joinAccess: "invited" } });
    const join = cluster.replica(0).peerUrl;
    const invite = async (): Promise<string> => {
      const { stdout, stderr } = await rstore(cluster, ["member", "invite"]);
      expect(stderr).toBe("");
      return stdout.trim();
    };
    const waitsFor = (replica: ReplicaProcess, why: string) =>
      eventually(`the log says: ${why}`, () => replica.log().includes(why));

    const uninvited = await cluster.addReplica({ join });
    await waitsFor(uninvited, "this cluster admits only invited replicas");
    const joinToken = await invite();
    const second = await cluster.addReplica({ join, joinToken });
    await votersAre(cluster, "r1", "r3");
    // Configurations that follow keep an invitation.
    const next = await invite();
    await cluster.change({ remove: [await second.memberId()] });
    await eventually("it knows", async () => (await second.identity()).removed);
    await second.kill();
    second.wipe();
    await second.start();
    await waitsFor(second, "the token of --join-token was used, has ended or is wrong");
    await cluster.addReplica({ join, joinToken: next });
    await votersAre(cluster, "r1", "r4");
  });
});

describe("a replica with --leave", () => {
  it("needs no value for it", async () => {
    const args = [replicaBinary, "--leave", "--log-level", "loud"];
    await expect(
      promisify(execFile)(process.execPath, args, { env: cleanEnvironment() }),
    ).rejects.toMatchObject({ stderr: expect.stringContaining("--log-level: ") });
  });

  it("leaves its cluster on SIGTERM, also as leader, unless it is the last voter", async () => {
    const cluster = await clusterForTest(3, { settings: { leave: "true" } });
    const leader = await cluster.leader();
    expect(await leader.stop()).toBe(0);
    const [second, third] = cluster.running;
    await votersAre(cluster, second!.name, third!.name);
    expect(await second!.stop()).toBe(0);
    await votersAre(cluster, third!.name);
    await cluster.write("still", "served");

    expect(await third!.stop()).toBe(0);
    expect(third!.log()).toContain("the last voter can't leave");
    await third!.start();
    await cluster.write("served", "again");
    // Without --join it does not come back by itself.
    await leader.start();
    expect((await leader.identity()).removed).toBe(true);
  });

  it("joins again with --join after all members were stopped at the same time", async () => {
    const cluster = await clusterForTest(3);
    const replicas = [...cluster.running];
    const join = replicas.map(({ peerUrl }) => peerUrl).join();
    for (const replica of replicas) replica.configure({ leave: "true", join });
    await Promise.all(replicas.map((replica) => replica.restart()));
    await cluster.write("written", "before");
    expect(await Promise.all(replicas.map((replica) => replica.stop()))).toEqual([0, 0, 0]);
    await Promise.all(replicas.map((replica) => replica.start()));
    await votersAre(cluster, "r1", "r2", "r3");
    await cluster.write("written", "after");
  });
});
