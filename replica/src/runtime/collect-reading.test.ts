import { describe, expect, it } from "vitest";
import { peerReading, replicaReading } from "../metrics/testing/sample-reading.ts";
import type { Configuration } from "../raft/types.ts";
import { collectReading, type ReadingParts } from "./collect-reading.ts";

interface MemberFake {
  readonly id?: bigint;
  readonly role?: "leader" | "follower";
  readonly configuration?: Partial<Configuration>;
  /** The members that the leader has heard from; by default all. */
  readonly active?: readonly bigint[];
  readonly leaderless?: boolean;
  readonly writingSinceMs?: number;
}

function memberOf(fake: MemberFake): object {
  const { id = 1n, role = "leader" } = fake;
  const none = { outgoing: [], learners: [], learnersNext: [], context: new Uint8Array(0) };
  const configuration = { voters: [1n, 2n, 3n], ...none, ...fake.configuration };
  const all = [...new Set([...configuration.voters, ...configuration.outgoing, ...configuration.learners])];
  const progress = { state: "replicate", inflightBytes: 7, match: 90n } as const;
  return {
    id,
    node: {
      status: () => ({
        role,
        lastIndex: 100n,
        configuration: { index: 5n, configuration },
        members:
          role === "leader"
            ? all.map((one) => ({ ...progress, id: one, recentActive: fake.active?.includes(one) ?? true }))
            : [],
        preVotesStarted: 3,
        electionsStarted: 2,
      }),
    },
    proposals: { pending: 4 },
    reads: { pending: 5 },
    loop: { writingSinceMs: fake.writingSinceMs },
    machine: {
      applier: { overlayBytes: 6, state: { leases: 3, sessions: 2 } },
      store: { compactionPending: true },
    },
    snapshots: { sender: { underWay: 1 }, receiver: { busy: true } },
    watches: { reading: () => ({ open: 7, max: 100, waiting: 0 }) },
    readiness: { isCutOffFor: () => fake.leaderless ?? false, isCaughtUp: true },
    record: (of: bigint) => (of === 2n ? { name: "r2" } : undefined),
  };
}

function read(change: {
  member?: MemberFake | undefined;
  lifecycle?: object;
  disk?: object;
  refused?: boolean;
  isInPlace?: boolean;
  isWritable?: boolean;
  tlsProblems?: readonly string[];
}) {
  const sample = replicaReading();
  const usage = { usedBytes: 10, fileBytes: 30 };
  const log = { usage: () => usage, bytesAfter: () => 99, firstIndex: () => 1n };
  const lifecycle = {
    resetting: false,
    leaving: false,
    isRemoved: false,
    recovery: undefined,
    member: "member" in change ? change.member && memberOf(change.member) : memberOf({}),
    directory: { log, store: { usage: () => usage } },
    ...change.lifecycle,
  };
  const replica = {
    status: () => ({ ...sample.status, diskRefused: change.refused ?? false }),
    identity: () => sample.identity,
    answerState: () => sample.state,
    readiness: () => [],
    otherProcess: () => undefined,
  };
  const report = { state: "ok", reason: undefined, freeBytes: 1, totalBytes: 2, hasReserve: true };
  const parts = {
    replica,
    lifecycle,
    disk: { report: { ...report, ...change.disk } },
    place: { isInPlace: change.isInPlace ?? true, isWritable: change.isWritable ?? true },
    tls: { problems: () => change.tlsProblems ?? [] },
    clock: { nowMs: () => 5000 },
    transport: { stats: () => [peerReading(2n), peerReading(3n)] },
  };
  return collectReading(parts as unknown as ReadingParts);
}

it("a data directory that was deleted under a serving replica is a problem in the metrics", () => {
  expect(read({ isInPlace: false })).toMatchObject({ ready: true, problems: ["directory-lost"] });
});

it("a data directory that a serving replica may no longer write to is a problem in the metrics", () => {
  expect(read({ isWritable: false })).toMatchObject({ ready: true, problems: ["directory-denied"] });
});

describe("failures that a leader tolerates", () => {
  const tolerated = (member: MemberFake) => read({ member })?.member?.failuresTolerated;

  it("is the number of active voters beyond a majority", () => {
    expect(tolerated({})).toBe(1);
    expect(tolerated({ active: [1n, 2n] })).toBe(0);
    expect(tolerated({ active: [1n] })).toBe(-1);
    expect(tolerated({ configuration: { voters: [1n] } })).toBe(0);
  });

  it("does not count learners", () => {
    expect(tolerated({ configuration: { voters: [1n, 2n], learners: [3n] } })).toBe(0);
  });

  it("is that of the half with fewer voters to spare in a joint configuration", () => {
    const configuration = { voters: [1n, 2n, 3n, 4n, 5n], outgoing: [1n, 6n, 7n] };
    expect(tolerated({ configuration })).toBe(1);
    expect(tolerated({ configuration, active: [1n, 2n, 3n, 4n, 5n, 6n] })).toBe(0);
    expect(tolerated({ configuration, active: [1n, 2n, 6n, 7n] })).toBe(-1);
  });

  it("is unknown on other members", () => {
    expect(tolerated({ role: "follower" })).toBeUndefined();
  });
});

describe("the reading of a member", () => {
  it("contains its own state and, on the leader, that of its followers", () => {
    const { member, disk, peers } = read({ member: { writingSinceMs: 4500 } })!;
    expect(member).toMatchObject({
      voters: 3,
      isLearner: false,
      preVotesStarted: 3,
      electionsStarted: 2,
      proposalsPending: 4,
      readsPending: 5,
      logFlushUnderWaySeconds: 0.5,
      overlayBytes: 6,
      compactionPending: true,
      leases: 3,
      leasesMax: 1_000_000,
      sessions: 2,
      sessionsMax: 10_000,
      snapshotsSending: 1,
      snapshotReceiving: true,
      watches: { open: 7, max: 100, waiting: 0 },
    });
    expect(member?.followers).toEqual([
      { memberId: 2n, lagEntries: 10, state: "replicate", active: true, inflightBytes: 7 },
      { memberId: 3n, lagEntries: 10, state: "replicate", active: true, inflightBytes: 7 },
    ]);
    expect(disk).toMatchObject({ storeFreeBytes: 20, logFreeBytes: 20, logEntryBytes: 99 });
    expect(peers.map(({ name }) => name)).toEqual(["r2", ""]);
  });

  it("shows that a learner has no vote", () => {
    const configuration = { voters: [2n], learners: [1n] };
    expect(read({ member: { role: "follower", configuration } })?.member?.isLearner).toBe(true);
  });

  it("is undefined during a reset", () => {
    expect(read({ lifecycle: { resetting: true } })).toBeUndefined();
  });
});

describe("problems", () => {
  it.each([
    ["none", {}, []],
    ["no leader", { member: { leaderless: true } }, ["no-leader"]],
    ["a blank disk", { member: undefined }, ["uninitialized"]],
    ["removed", { member: undefined, lifecycle: { isRemoved: true } }, ["removed"]],
    ["a store that is fetched anew (B7)", { member: undefined, lifecycle: { recovery: {} } }, ["store-lost"]],
    ["stopping", { lifecycle: { leaving: true } }, ["stopping"]],
    ["the quota", { disk: { state: "low", reason: "quota" } }, ["quota"]],
    ["a disk that runs out (B11)", { disk: { state: "low", reason: "disk" } }, ["disk-low"]],
    ["a full disk (B11)", { disk: { state: "full", reason: "disk" } }, ["disk-full"]],
    ["an old copy of a disk (B2)", { refused: true }, ["disk-refused"]],
    ["a new certificate that can't be used", { tlsProblems: ["it is not used"] }, ["certificate"]],
  ])("%s", (_what, change, problems) => {
    expect(read(change)?.problems).toEqual(problems);
  });
});
