import { cpSync, renameSync } from "node:fs";
import { join } from "node:path";
import { ConnectError } from "@connectrpc/connect";
import { ErrorDetailSchema, Reason } from "@rstore/proto/rstore/v1/kv";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { describe, expect, it, onTestFinished } from "vitest";
import { drawClusterId, refusal } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { ReplicaProcess } from "../cluster/replica-process.ts";
import { clusterForTest, useCluster } from "../cluster/use-cluster.ts";

const directoryLocked = 70;

/** Longer than two election timeouts, so any candidate has campaigned by then. */
const quietMs = 3_000;

const reasonOfThrown = (error: unknown): Reason | undefined => reasonOf(ConnectError.from(error));

function reasonOf(error: ConnectError): Reason | undefined {
  return error.findDetails(ErrorDetailSchema)[0]?.reason;
}

it("a replica says that its data directory was replaced, and serves on with the only copy of its data", async () => {
  const cluster = await clusterForTest(1);
  const [replica] = cluster.running;
  const lock = join(replica!.dataDir, "lock");
  renameSync(lock, `${lock}-moved`);
  await eventually("it says so", async () =>
    (await replica!.status()).problems.some((problem) => problem.includes("deleted, unmounted or replaced")),
  );
  await cluster.write("still", "served");
  renameSync(`${lock}-moved`, lock);
  await eventually("it is solved", async () => (await replica!.status()).problems.length === 0);
});

describe("a wiped disk", () => {
  const cluster = useCluster(3);

  it("never votes or leads with its old identity, and joins again in one joint change (B1)", async () => {
    const { replicas } = cluster();
    const leader = await cluster().leader();
    const [wiped, other] = replicas.filter((replica) => replica !== leader);
    const client = cluster().client();
    await cluster().write("before", "the loss", client);
    const { clusterId, memberId: oldId } = await wiped!.identity();
    await wiped!.kill();
    wiped!.wipe();
    await wiped!.start();

    const blank = await wiped!.identity();
    expect(blank.clusterId).toBe(0n);
    expect(blank.memberId).not.toBe(oldId);
    expect((await wiped!.status()).role).toBe(Role.UNINITIALIZED);

    // Without the leader, only its vote could make the last replica the leader.
    await leader.kill();
    const { header: before } = await other!.status();
    await expect(
      eventually("the one that is left leads", async () => (await other!.status()).role === Role.LEADER, {
        timeoutMs: quietMs,
      }),
    ).rejects.toThrow("not within");
    expect((await wiped!.status()).role).toBe(Role.UNINITIALIZED);
    expect((await wiped!.identity()).clusterId).toBe(0n);
    // Pre-votes that nobody grants do not raise the term.
    expect((await other!.status()).header!.term).toBe(before!.term);

    await leader.start();
    await cluster().write("after", "the loss", client);
    const list = await cluster().change({ add: [wiped!], remove: [oldId] });
    expect(list.members.map(({ id }) => id)).not.toContain(oldId);
    expect(list.members).toHaveLength(3);
    expect((await wiped!.identity()).clusterId).toBe(clusterId);
    await cluster().expectConverged();
  });

  it("a member of a cluster refuses every bootstrap except a repetition of its own (B3)", async () => {
    const { clusterId } = await cluster().replica(0).identity();
    const before = await cluster().listMembers();
    for (const replica of cluster().replicas) {
      const memberId = await replica.memberId();
      const other = await refusal(replica.membership.bootstrap({ clusterId: drawClusterId(), memberId }));
      expect(reasonOf(other)).toBe(Reason.WRONG_CLUSTER);
      const wrong = await refusal(replica.membership.bootstrap({ clusterId, memberId: memberId + 1n }));
      expect(reasonOf(wrong)).toBe(Reason.WRONG_MEMBER);
      // The original call may be repeated, because its response may have been lost.
      const again = await replica.membership.bootstrap({ clusterId, memberId }).catch(reasonOfThrown);
      expect([Reason.ALREADY_INITIALIZED, 1n]).toContain(
        typeof again === "object" ? again.configurationIndex : again,
      );
    }
    const after = await cluster().listMembers();
    expect(after.members.map(({ id }) => id)).toEqual(before.members.map(({ id }) => id));
    expect(after.configurationIndex).toBe(before.configurationIndex);
  });

  it("members of different clusters refuse each other if one is added to the other (B3)", async () => {
    const stranger = await cluster().addReplica();
    await stranger.membership.bootstrap({ clusterId: drawClusterId(), memberId: await stranger.memberId() });
    const strangerIdentity = await stranger.identity();
    const list = await cluster().listMembers();
    const leader = await cluster().leader();
    // The leader adds the learner to its configuration, but the learner refuses because of its disk.
    await leader.membership
      .changeMembership({
        expectedConfigurationIndex: list.configurationIndex,
        members: [
          ...list.members.map(({ id, kind }) => ({ id, kind })),
          {
            id: strangerIdentity.memberId,
            name: stranger.name,
            peerUrl: stranger.peerUrl,
            clientUrl: stranger.clientUrl,
            kind: 2,
          },
        ],
      })
      .catch(() => {});
    await eventually("the leader's log names the refusal", () => /wrong.cluster/.test(leader.log()));
    expect((await stranger.identity()).clusterId).toBe(strangerIdentity.clusterId);
    await cluster().change({ remove: [strangerIdentity.memberId] });
    await stranger.kill();
  });
});

describe("a directory", () => {
  it("can be opened by only one process; a second one exits with a specific code (E9)", async () => {
    const cluster = await clusterForTest(1);
    const first = cluster.replica(0);
    const second = await ReplicaProcess.create({ name: first.name, directory: cluster.directory });
    second.spawn();
    expect(await second.exit).toMatchObject({ code: directoryLocked });
    expect(second.log()).toContain("in use");
    await cluster.write("still", "served");
  });

  it("if it is a copy, members that know the original refuse it (B2, E9)", async () => {
    const cluster = await clusterForTest(3);
    const client = cluster.client();
    const follower = await cluster.follower();
    await cluster.write("a", "1", client);
    await follower.stop();
    const copy = join(cluster.directory, "copy");
    cpSync(follower.dataDir, copy, { recursive: true });
    await follower.start();
    for (let at = 0; at < 20; at++) await cluster.write(`b/${at}`, "2", client);
    // Only acknowledged entries can be missing. The replica may apply an entry before its own disk write is complete.
    const { lastIndex } = await (await cluster.leader()).status();
    const memberId = await follower.memberId();
    await eventually("it has acknowledged everything", async () =>
      (await cluster.listMembers()).progress.some(
        (one) => one.memberId === memberId && one.matchIndex >= lastIndex,
      ),
    );
    await follower.kill();
    follower.wipe();
    cpSync(copy, follower.dataDir, { recursive: true });
    // The copy lacks entries that the replica has acknowledged. It must not vote, and the cluster continues without it.
    const isRefused = (why: string) => () => cluster.replicas.some((replica) => replica.log().includes(why));
    // It may never answer: it ends with code 73 as soon as a heartbeat of the leader shows the missing entries.
    follower.spawn();
    await eventually("it is refused for its start", isRefused("another process has already made start"));
    await follower.kill();
    follower.spawn();
    await eventually("it is refused for its log", isRefused("but it had acknowledged"));
    await cluster.write("c", "3", client);
    expect((await cluster.leader()).name).not.toBe(follower.name);
  });
});

it("a replica that is refused because a copy of its directory has run says how to replace it (B2)", async () => {
  const cluster = await clusterForTest(3);
  const follower = await cluster.follower();
  await follower.stop();
  const original = `${follower.dataDir}.original`;
  cpSync(follower.dataDir, original, { recursive: true });
  await follower.start();
  await follower.ready();
  await follower.stop();
  follower.wipe();
  cpSync(original, follower.dataDir, { recursive: true });
  await follower.start();
  await eventually("the status has the advice", async () =>
    (await follower.status()).problems.some((problem) =>
      /old copy: .* replace it with an empty member/.test(problem),
    ),
  );
});

describe("a copied directory that is started while the original runs", () => {
  const metricsOf = async ({ metricsUrl }: ReplicaProcess) => (await fetch(`${metricsUrl}/metrics`)).text();

  it("is refused and gets the reason, and the store with two remaining members continues (B2, E9)", async () => {
    const cluster = await clusterForTest(2);
    const client = cluster.client();
    const original = await cluster.follower();
    await client.put("before", "the copy");
    await original.stop();
    const copy = await ReplicaProcess.create({ name: "copy", directory: cluster.directory });
    onTestFinished(() => copy.kill());
    cpSync(original.dataDir, copy.dataDir, { recursive: true });
    await original.start();
    await client.put("beside", "the copy", { timeoutMs: 20_000 });
    // The first round uses the incarnation of the original, and the second a newer one.
    for (const round of [1, 2]) {
      await copy.start();
      await eventually("the copy says why it takes no part", async () =>
        (await copy.status()).problems.some(
          (problem) =>
            problem.includes("another process of this member") && problem.includes(original.peerUrl),
        ),
      );
      expect.soft(await metricsOf(copy)).toMatch(/^rstore_replica_problem\{kind="already-running"\} 1$/m);
      await client.put("beside", `start ${round} of the copy`, { timeoutMs: 20_000 });
      await copy.kill();
    }
    expect(original.log()).not.toMatch(/already-running|stale-disk/);
    const other = cluster.replicas.find((replica) => replica !== original)!;
    expect(await metricsOf(other)).toMatch(/^rstore_peer_refused_total\{reason="already-running"\} [1-9]/m);
    await cluster.expectConverged();
  });
});

it.each([
  [3, 3],
  [2, 3],
  [2, 2],
])(
  "members find each other and exchange their names when %i of %i have exchanged their addresses",
  async (moved, count) => {
    const cluster = await clusterForTest(count);
    const { replicas } = cluster;
    await cluster.write("before", "the move");
    await cluster.expectConverged();
    await Promise.all(replicas.map((replica) => replica.stop()));
    // The leader must be a member that has moved. One that has stayed would get hellos from both others.
    for (const replica of replicas.slice(moved)) replica.configure({ electionTimeoutMs: 30_000 });
    const dataDirs = replicas.slice(0, moved).map(({ dataDir }) => dataDir);
    for (const dataDir of dataDirs) renameSync(dataDir, `${dataDir}.moved`);
    for (const [at, dataDir] of dataDirs.entries()) renameSync(`${dataDirs.at(at - 1)}.moved`, dataDir);
    await Promise.all(replicas.map((replica) => replica.start()));
    const replicaOf = new Map(
      await Promise.all(replicas.map(async (one) => [await one.memberId(), one] as const)),
    );
    const members = await eventually(
      "the configuration has the new addresses",
      async () => {
        const { members } = await cluster.listMembers();
        return members.every(({ id, peerUrl }) => replicaOf.get(id)?.peerUrl === peerUrl) && members;
      },
      { timeoutMs: 60_000 },
    );
    expect(members.map(({ name }) => name)).toEqual(members.map(({ id }) => replicaOf.get(id)?.name));
    await cluster.write("after", "the move");
  },
);

describe("a member that restarts with other ports", () => {
  // The member with the shorter election timeout leads after the quorum was lost.
  it.each([
    ["and another member leads", { electionTimeoutMs: 1000 }, { electionTimeoutMs: 10_000 }],
    ["and leads", { electionTimeoutMs: 10_000 }, { electionTimeoutMs: 1000 }],
  ])("is reached there %s, and the configuration gets its new addresses", async (_, others, settings) => {
    const cluster = await clusterForTest(2, { settings: others });
    const client = cluster.client();
    await client.put("before", "the move");
    const before = await cluster.follower();
    const memberId = await before.memberId();
    await before.stop();
    const after = await ReplicaProcess.create({ name: before.name, directory: cluster.directory, settings });
    onTestFinished(() => after.kill());
    await after.start();
    await client.put("after", "the move", { timeoutMs: 60_000 });
    const moved = await eventually(
      "the configuration has the new addresses",
      async () =>
        (await cluster.listMembers()).members.find(
          ({ id, peerUrl }) => id === memberId && peerUrl === after.peerUrl,
        ),
      { timeoutMs: 60_000 },
    );
    expect(moved.clientUrl).toBe(after.clientUrl);
    await client.put("still", "served", { timeoutMs: 60_000 });
  });

  it("is listed with its new URL for clients, also if nothing else has changed", async () => {
    const cluster = await clusterForTest(3);
    const follower = await cluster.follower();
    const memberId = await follower.memberId();
    const clientAdvertise = follower.clientUrl.replace("http:", "https:");
    await follower.stop();
    follower.configure({ clientAdvertise });
    await follower.start();
    await eventually(
      "the list has the new URL",
      async () => {
        const { members } = await cluster.listMembers();
        return members.find(({ id }) => id === memberId)?.clientUrl === clientAdvertise;
      },
      { timeoutMs: 60_000 },
    );
  });
});

describe("a removed member", () => {
  it("learns of its removal, stays passive even after a restart, and can join again after a reset (A4)", async () => {
    const cluster = await clusterForTest(3);
    const client = cluster.client();
    await cluster.write("a", "1", client);
    const removed = await cluster.follower();
    const { memberId: oldId, clusterId } = await removed.identity();
    const early = await refusal(removed.membership.reset({ clusterId, memberId: oldId, removedIndex: 0n }));
    expect(reasonOf(early)).toBeDefined();
    await cluster.change({ remove: [oldId] });
    await eventually("it knows that it was removed", async () => (await removed.identity()).removed);
    expect((await removed.status()).role).toBe(Role.REMOVED);

    const term = (await (await cluster.leader()).status()).header!.term;
    await removed.restart();
    expect((await removed.identity()).removed).toBe(true);
    await cluster.write("b", "2", client);
    expect((await (await cluster.leader()).status()).header!.term).toBe(term);

    const { memberId: newId } = await removed.membership.reset({
      clusterId,
      memberId: oldId,
      removedIndex: 0n,
    });
    expect(newId).not.toBe(oldId);
    await eventually("it is blank", async () => (await removed.status()).role === Role.UNINITIALIZED);
    await cluster.change({ add: [removed] });
    await cluster.expectConverged();
    expect((await cluster.listMembers()).members).toHaveLength(3);
  });

  it("learns of its removal from any member after it was offline (A4)", async () => {
    const cluster = await clusterForTest(3);
    const away = await cluster.follower();
    const oldId = await away.memberId();
    await away.kill();
    await cluster.change({ remove: [oldId] });
    const term = (await (await cluster.leader()).status()).header!.term;
    await away.start();
    await eventually("it knows that it was removed", async () => (await away.identity()).removed);
    expect((await (await cluster.leader()).status()).header!.term).toBe(term);
  });
});
