import type { MessageInitShape } from "@bufbuild/protobuf";
import { type ListMembersResponseSchema, MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { afterEach, describe, expect, it } from "vitest";
import { type FakeReplica, FakeReplicaServer } from "../../testing/fake-replica-server.ts";
import { observeConfiguration, observeReplica } from "./observe-members.ts";
import type { ReplicaAddress } from "./replica-client.ts";

const servers: FakeReplicaServer[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) await server.stop();
});

async function serve(replica: FakeReplica): Promise<ReplicaAddress> {
  const server = await FakeReplicaServer.start(replica);
  servers.push(server);
  return server.address;
}

const nowhere: ReplicaAddress = { clientUrl: "http://127.0.0.1:1", peerUrl: "http://127.0.0.1:1" };
const asNamed = { name: "demo-0", peerUrl: "http://demo-0.demo-peers.shop.svc:4101" };
const stamped = { ...asNamed, memberId: 10n, clusterId: 7n, incarnation: 3n };
const header = { leaderId: 10n, term: 4n };

describe("the report of a replica", () => {
  it("is silent without an answer, or without one to this question", async () => {
    expect((await observeReplica(nowhere, asNamed)).answer).toBeUndefined();
    expect((await observeReplica(await serve({}), asNamed)).answer).toBeUndefined();
  });

  it("is blank for a disk without a cluster", async () => {
    const address = await serve({ identity: () => ({ ...asNamed, memberId: 10n }) });
    expect((await observeReplica(address, asNamed)).answer).toEqual({
      kind: "blank",
      memberId: "000000000000000a",
    });
  });

  it.each([
    ["another slot", { name: "demo-1", peerUrl: "http://demo-1.demo-peers.shop.svc:4101" }],
    ["another store", { name: "other-0", peerUrl: "http://other-0.other-peers.shop.svc:4101" }],
    ["another namespace", { name: "demo-0", peerUrl: "http://demo-0.demo-peers.bank.svc:4101" }],
  ])(
    "is silent when the replica of %s has the address now, whatever its disk holds (E5)",
    async (_, stranger) => {
      for (const disk of [{ memberId: 10n }, stamped, { ...stamped, removed: true }]) {
        const address = await serve({
          identity: () => ({ ...disk, ...stranger }),
          status: () => ({ header }),
        });
        expect(await observeReplica(address, asNamed)).toEqual({
          answer: undefined,
          status: undefined,
          stranger,
        });
      }
    },
  );

  it("is removed, with the index, for a disk that knows of its removal", async () => {
    const identity = () => ({ ...stamped, removed: true, removedIndex: 9n });
    const { answer } = await observeReplica(await serve({ identity }), asNamed);
    expect(answer).toMatchObject({ kind: "removed", clusterId: "0000000000000007", removedIndex: 9n });
  });

  it.each([
    ["is at its quota", { storeBytesUsed: 9n, storeBytesQuota: 9n }, "quota"],
    ["is below it", { storeBytesUsed: 8n, storeBytesQuota: 9n }, undefined],
    ["does not tell its quota", {}, undefined],
    [
      "has a disk without room",
      {
        storeBytesUsed: 9n,
        storeBytesQuota: 9n,
        problems: ["the disk is almost full: delete keys and compact, or enlarge the disk"],
      },
      "disk",
    ],
  ])("a member that %s", async (_, status, full) => {
    const address = await serve({ identity: () => stamped, status: () => ({ header, ...status }) });
    const { answer } = await observeReplica(address, asNamed);
    expect(answer?.kind === "member" ? answer.full : "no member").toBe(full);
  });

  it.each([
    ["this member has not completed a write for more than 1.5 s, so it stores nothing", true],
    ["no leader is known", undefined],
  ])("tells a stalled disk from the problem: %s", async (problem, isStalled) => {
    const address = await serve({ identity: () => stamped, status: () => ({ header, problems: [problem] }) });
    const { answer } = await observeReplica(address, asNamed);
    expect(answer?.kind === "member" ? answer.isDiskStalled : "no member").toBe(isStalled);
  });

  it.each([
    ["/data was deleted, unmounted or replaced, and what the replica writes may be lost", "lost"],
    ["the replica may no longer write to /data/log, so it may end at any time", "denied"],
    ["no leader is known", undefined],
  ])("tells the state of the data directory from the problem: %s", async (problem, directory) => {
    const address = await serve({ identity: () => stamped, status: () => ({ header, problems: [problem] }) });
    const { answer } = await observeReplica(address, asNamed);
    expect(answer?.kind === "member" ? answer.directory : "no member").toBe(directory);
  });

  it.each([
    ["the store was lost and is being fetched from a peer", true],
    ["its store was lost and is fetched from a peer", true],
    ["no leader is known", undefined],
  ])("recognizes a lost store by the problem: %s", async (problem, isLost) => {
    const address = await serve({ identity: () => stamped, status: () => ({ header, problems: [problem] }) });
    const { answer } = await observeReplica(address, asNamed);
    expect(answer?.kind === "member" ? answer.isStoreLost : "no member").toBe(isLost);
  });

  it.each([
    ["the disk has no room to create the snapshot that another member needs: remove other files", "create"],
    ["is behind the leader, and the disk has no room for the snapshot that it needs", "receive"],
    ["is behind the leader", undefined],
  ])("recognizes a disk without room for a snapshot by the problem: %s", async (problem, action) => {
    const address = await serve({ identity: () => stamped, status: () => ({ header, problems: [problem] }) });
    const { answer } = await observeReplica(address, asNamed);
    expect(answer?.kind === "member" ? answer.lacksSnapshotRoom : "no member").toBe(action);
  });

  it("recognizes a disk without free inodes", async () => {
    const problems = ["the disk has no free inodes (df -i)"];
    const address = await serve({ identity: () => stamped, status: () => ({ header, problems }) });
    expect((await observeReplica(address, asNamed)).answer).toMatchObject({ isOutOfInodes: true });
  });

  it.each([
    ["that knows a leader", { header }, { leaderless: false, refused: false }],
    ["that knows none", { header: { leaderId: 0n } }, { leaderless: true, refused: false }],
    [
      "that has no connection to another voter",
      { header, disconnectedVoters: [11n] },
      { leaderless: false, refused: false, disconnectedVoters: ["000000000000000b"] },
    ],
    [
      "whose configuration is committed",
      { header, configurationIndex: 7n, commitIndex: 7n },
      { leaderless: false, refused: false, configurationIndex: 7n },
    ],
    [
      "whose configuration is not committed",
      { header, configurationIndex: 7n, commitIndex: 6n },
      { leaderless: false, refused: false },
    ],
    [
      "whose peers refuse its disk (B2)",
      { header: { leaderId: 0n }, diskRefused: true },
      { leaderless: true, refused: true },
    ],
  ])("a member %s", async (_, status, expected) => {
    const address = await serve({ identity: () => stamped, status: () => status });
    expect((await observeReplica(address, asNamed)).answer).toEqual({
      kind: "member",
      memberId: "000000000000000a",
      clusterId: "0000000000000007",
      incarnation: 3n,
      ...expected,
    });
  });

  it("a member without a leader says where its log ends, unless it is of an older version", async () => {
    const status = { lastTerm: 2n, lastIndex: 90n, lastWriteMs: 1_000n };
    const endOf = async (leaderId: bigint, reported: object) => {
      const address = await serve({
        identity: () => stamped,
        status: () => ({ header: { leaderId }, ...reported }),
      });
      const { answer } = await observeReplica(address, asNamed);
      return answer?.kind === "member" ? answer.logEnd : "no member";
    };
    const lastWriteTime = "1970-01-01T00:00:01.000Z";
    expect(await endOf(0n, status)).toEqual({ lastTerm: 2, lastIndex: 90, lastWriteTime });
    expect(await endOf(0n, { lastIndex: 90n })).toBeUndefined();
    expect(await endOf(7n, status)).toBeUndefined();
  });

  it("a member without an answer for its status has no leader", async () => {
    const { answer, status } = await observeReplica(await serve({ identity: () => stamped }), asNamed);
    expect(answer).toMatchObject({ kind: "member", leaderless: true, lacksStatus: true });
    expect(status).toBeUndefined();
  });
});

type List = MessageInitShape<typeof ListMembersResponseSchema>;

const list: List = {
  header,
  configurationIndex: 12n,
  committed: true,
  members: [
    { id: 10n, name: "demo-0", kind: MemberKind.VOTER },
    { id: 11n, name: "demo-1", kind: MemberKind.OUTGOING },
    { id: 12n, name: "other", kind: MemberKind.LEARNER },
  ],
  progress: [
    { memberId: 10n, matchIndex: 1000n, active: false },
    { memberId: 11n, matchIndex: 499n, active: true },
    { memberId: 12n, matchIndex: 500n, active: true },
  ],
};

async function asked(role: Role, listMembers: () => List, term = 4n) {
  const status = () => ({ role, header: { leaderId: 10n, term }, commitIndex: 1000n });
  const address = await serve({ identity: () => stamped, status, listMembers });
  return { ...(await observeReplica(address, asNamed)), address };
}

const slotOf = (name: string) => (name.startsWith("demo-") ? Number(name.slice(5)) : undefined);

describe("the configuration", () => {
  it("comes from the leader, with members, contact and progress", async () => {
    const replicas = [await asked(Role.FOLLOWER, () => ({})), await asked(Role.LEADER, () => list)];
    expect(await observeConfiguration(replicas, slotOf)).toMatchObject({
      term: 4n,
      index: 12n,
      joint: false,
      committed: true,
      leader: "000000000000000a",
      members: [
        { id: "000000000000000a", slot: 0, kind: "voter", active: true, caughtUp: true },
        { id: "000000000000000b", slot: 1, kind: "outgoing", active: true, caughtUp: false },
        { id: "000000000000000c", slot: undefined, kind: "learner", active: true, caughtUp: true },
      ],
    });
  });

  it.each([{ state: "snapshot" }, { state: "replicate", lagging: true }])(
    "does not count a member that is behind as caught up, however few entries it lacks: %o",
    async (behind) => {
      const progress = [{ memberId: 11n, matchIndex: 990n, active: true, ...behind }];
      const configuration = await observeConfiguration(
        [await asked(Role.LEADER, () => ({ ...list, progress }))],
        slotOf,
      );
      expect(configuration?.members[1]).toMatchObject({ active: true, caughtUp: false });
    },
  );

  it.each([
    { matchIndex: 990n, caughtUp: false },
    { matchIndex: 1_000n, caughtUp: true },
  ])("counts a member that the leader probes as caught up only without lag: %o", async (expected) => {
    const progress = [{ memberId: 11n, matchIndex: expected.matchIndex, active: true, state: "probe" }];
    const configuration = await observeConfiguration(
      [await asked(Role.LEADER, () => ({ ...list, progress }))],
      slotOf,
    );
    expect(configuration?.members[1]).toMatchObject({ active: true, caughtUp: expected.caughtUp });
  });

  it("is that of the store's own cluster, although another cluster has a higher term", async () => {
    const leaderOf = async (id: bigint) => {
      const address = await serve({
        identity: () => ({ ...stamped, clusterId: id }),
        status: () => ({ role: Role.LEADER, header: { ...header, term: id } }),
        listMembers: () => ({ ...list, configurationIndex: id }),
      });
      return { ...(await observeReplica(address, asNamed)), address };
    };
    const [own, other] = [await leaderOf(7n), await leaderOf(8n)];
    const clusterId = "0000000000000007";
    expect((await observeConfiguration([own, other], slotOf, { clusterId }))?.index).toBe(7n);
    expect((await observeConfiguration([other], slotOf, { clusterId }))?.index).toBe(8n);
    const bootstrap = { clusterId, memberId: "a" };
    expect((await observeConfiguration([own, other], slotOf, { bootstrap }))?.index).toBe(7n);
    // A recovery waits for its new cluster while the status names the old one.
    const recovery = { plan: "p", slot: 0, clusterId, disks: [], startedTime: "2026-01-01T00:00:00Z" };
    expect((await observeConfiguration([own, other], slotOf, { clusterId, recovery }))?.index).toBe(8n);
  });

  it("is unknown when nobody leads, or the supposed leader gives no linearizable answer", async () => {
    const refuse = (): List => {
      throw new Error("no quorum");
    };
    const replicas = [await asked(Role.FOLLOWER, () => list), await asked(Role.LEADER, refuse)];
    expect(await observeConfiguration(replicas, slotOf)).toBeUndefined();
  });

  describe("when the leader answers only its followers", () => {
    const follower = async (memberId: bigint, commitIndex: bigint, listMembers: () => List = () => list) => {
      const leads = { header: { leaderId: 12n, term: 4n } };
      const address = await serve({
        identity: () => ({ ...stamped, memberId }),
        status: () => ({ ...leads, role: Role.FOLLOWER, commitIndex }),
        listMembers: () => ({ ...(listMembers() as typeof list), ...leads, progress: [] }),
      });
      return { ...(await observeReplica(address, asNamed)), address };
    };

    it("comes from the followers, and progress from each member's own status", async () => {
      const replicas = [await follower(10n, 1000n), await follower(11n, 400n)];
      expect(await observeConfiguration(replicas, slotOf)).toMatchObject({
        isLeaderSilent: true,
        index: 12n,
        leader: "000000000000000c",
        members: [
          { id: "000000000000000a", active: true, caughtUp: true },
          { id: "000000000000000b", active: true, caughtUp: false },
          { id: "000000000000000c", active: true, caughtUp: true },
        ],
      });
    });

    it("is unknown when the followers can't reach the leader either", async () => {
      const refuse = (): List => {
        throw new Error("no quorum");
      };
      expect(await observeConfiguration([await follower(10n, 1000n, refuse)], slotOf)).toBeUndefined();
    });
  });

  it("is not taken from an answer without progress, since it is not the leader's", async () => {
    const forwarded = await asked(Role.LEADER, () => ({ ...list, progress: [] }));
    expect(await observeConfiguration([forwarded], slotOf)).toBeUndefined();
  });

  it("of two supposed leaders, the one with the higher term is asked first", async () => {
    const old = await asked(Role.LEADER, () => ({ ...list, configurationIndex: 5n }), 3n);
    const next = await asked(Role.LEADER, () => list, 4n);
    expect((await observeConfiguration([old, next], slotOf))?.index).toBe(12n);
  });
});

it("a replica that refuses plain connections of clients is asked on its peer port", async () => {
  const status = () => ({ header, role: Role.LEADER });
  const listMembers = () => ({ header, members: [], progress: [{ memberId: 10n }] });
  const { peerUrl } = await serve({ identity: () => stamped, status, listMembers });
  const address = { ...nowhere, peerUrl, isClientPortClosed: true };
  const observed = await observeReplica(address, asNamed);
  expect(observed.answer).toMatchObject({ kind: "member", leaderless: false });
  expect(await observeConfiguration([{ ...observed, address }], () => 0)).toBeDefined();
  // The peer port of 0.1.0 has no list of members.
  const old = await serve({ identity: () => stamped, status });
  const { clientUrl } = await serve({ listMembers });
  const both = { clientUrl, peerUrl: old.peerUrl, isClientPortClosed: true };
  expect(await observeConfiguration([{ ...observed, address: both }], () => 0)).toBeDefined();
});
