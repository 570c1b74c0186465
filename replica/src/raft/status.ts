import { isJoint } from "./confchange/configuration.ts";
import type { Raft } from "./raft.ts";
import type { Progress, ProgressState } from "./tracker/progress.ts";
import type { IndexedConfiguration, MemberId, Role } from "./types.ts";

export interface MemberStatus {
  readonly id: MemberId;
  /** Entries up to this index are durable on the member. */
  readonly match: bigint;
  readonly next: bigint;
  readonly state: ProgressState;
  readonly paused: boolean;
  /** In state "snapshot", the index of the snapshot being sent; otherwise 0n. */
  readonly pendingSnapshotIndex: bigint;
  /** The log no longer has the entries that the member lacks. True also before a snapshot is sent. */
  readonly needsSnapshot: boolean;
  /** The member lacks entries that were committed some election timeouts ago. */
  readonly lagging: boolean;
  /** Whether the leader has heard from the member within an election timeout. */
  readonly recentActive: boolean;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
}

interface LeaverStatus extends MemberStatus {
  /** Index of the first configuration without it. */
  readonly configurationIndex: bigint;
}

/** A copy that does not change with the core. */
export interface Status {
  readonly id: MemberId;
  readonly role: Role;
  readonly term: bigint;
  readonly vote: MemberId;
  /** NO_MEMBER if the leader is unknown. */
  readonly leader: MemberId;
  readonly commit: bigint;
  readonly applied: bigint;
  readonly firstIndex: bigint;
  readonly lastIndex: bigint;
  /** Entries up to this index are durable on this member. */
  readonly durableIndex: bigint;
  /** The configuration in force: the newest in the log. */
  readonly configuration: IndexedConfiguration;
  readonly joint: boolean;
  /** Whether the configuration in force is committed. */
  readonly configurationCommitted: boolean;
  /** The newest committed configuration. A member that is not in it was removed, or has not joined yet. */
  readonly committedConfiguration: IndexedConfiguration;
  /** Leader: whether an entry of its own term is committed. Until then it refuses reads and membership changes. */
  readonly committedInTerm: boolean;
  /** Leader: all members by id, including itself if it is a member. Empty on other members. */
  readonly members: readonly MemberStatus[];
  /** Leader: removed members that have not confirmed that they know of their removal. */
  readonly leavers: readonly LeaverStatus[];
  readonly transferTarget: MemberId | undefined;
  /** Campaigns since the start of the process. */
  readonly preVotesStarted: number;
  readonly electionsStarted: number;
}

export function statusOf(raft: Raft): Status {
  const { log, configurations } = raft;
  const byId = (a: { id: MemberId }, b: { id: MemberId }): number => (a.id < b.id ? -1 : 1);
  return {
    id: raft.id,
    role: raft.role,
    term: raft.term,
    vote: raft.vote,
    leader: raft.leader,
    commit: log.committed,
    applied: log.applied,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    durableIndex: log.durableIndex,
    configuration: configurations.inForce,
    joint: isJoint(raft.configuration),
    configurationCommitted: configurations.isInForceCommitted(),
    committedConfiguration: configurations.committed,
    committedInTerm: raft.role === "leader" && raft.hasCommittedInTerm(),
    members: [...raft.tracker.members.values()].map((progress) => memberStatus(raft, progress)).sort(byId),
    leavers: [...raft.tracker.leavers.values()].map(({ progress, configurationIndex }) => ({
      ...memberStatus(raft, progress),
      configurationIndex,
    })),
    transferTarget: raft.transfer?.target,
    preVotesStarted: raft.preVotesStarted,
    electionsStarted: raft.electionsStarted,
  };
}

function memberStatus(raft: Raft, progress: Progress): MemberStatus {
  const { id, match, next, state, paused, pendingSnapshotIndex, inflights } = progress;
  const isSelf = id === raft.id;
  // While a member is probed, its log may reach further than `match`.
  const reachedIndex = isSelf || state === "replicate" ? match : next - 1n;
  return {
    id,
    match,
    next,
    state: isSelf ? "replicate" : state,
    paused: !isSelf && paused,
    pendingSnapshotIndex,
    needsSnapshot: !isSelf && progress.needsSnapshot(raft.log.firstIndex),
    lagging: reachedIndex < raft.pastCommit.index,
    recentActive: isSelf || progress.wasHeardWithin(raft.options.electionTimeoutTicks, raft.nowTick),
    inflightMessages: inflights.count,
    inflightBytes: inflights.bytes,
  };
}
