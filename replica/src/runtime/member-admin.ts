import { formatId } from "@rstore/proto/words/ids";
import { TRANSACTIONS_VERSION } from "../apply/cluster-version.ts";
import { decodeInvitations, encodeMemberRecords } from "../apply/member-records.ts";
import { isMember, membersOf } from "../raft/confchange/configuration.ts";
import type { TransferRefusal } from "../raft/transfer.ts";
import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import type { PeerAddress } from "../transport/types.ts";
import type { Member } from "./member.ts";
import {
  catchUpRefusal,
  changeRefusalError,
  describeMember,
  memberKind,
  recordsForTarget,
} from "./membership.ts";
import {
  type CallOptions,
  type Invitation,
  type MemberListing,
  type MemberRecord,
  type ReadOptions,
  ReplicaError,
  type TargetMember,
} from "./replica-api.ts";
import { unknownOutcomeError } from "./write-queue.ts";

export function listMembers(member: Member, options: ReadOptions): Promise<MemberListing> {
  return member.read(options, () => listingOf(member));
}

function listingOf(member: Member): MemberListing {
  const { configuration: indexed, joint, configurationCommitted, members } = member.node.status();
  const { configuration, index } = indexed;
  return {
    members: membersOf(configuration).map((id) => {
      const record = member.record(id) ?? { id, name: "", peerUrl: "", clientUrl: "", joinedIndex: 0n };
      return { ...record, kind: memberKind(configuration, id) };
    }),
    invitations: decodeInvitations(configuration.context),
    configurationIndex: index,
    joint,
    committed: configurationCommitted,
    progress: members.map(({ id, match, recentActive, state, needsSnapshot, lagging }) => ({
      memberId: id,
      matchIndex: match,
      active: recentActive,
      state: recentActive && needsSnapshot ? "snapshot" : state,
      lagging,
    })),
  };
}

/** Changes the cluster to a target configuration. Resolves when that is committed and no longer joint. */
export async function changeMembership(
  member: Member,
  change: {
    readonly expectedIndex: bigint;
    readonly target: readonly TargetMember[];
    /** Undefined keeps the present ones. */
    readonly invitations?: readonly Invitation[] | undefined;
  },
  options: CallOptions,
): Promise<{ configurationIndex: bigint }> {
  const { target } = change;
  const asked = member.isLeader ? newcomersOf(member, target) : [];
  if (member.isLeader) await member.clusterVersion.askNewcomers(asked);
  const voters = target.filter(({ kind }) => kind === "voter").map(({ id }) => id);
  const { commit } = member.node.status();
  const lagRefusal = (): ReplicaError | undefined =>
    catchUpRefusal(member.node.status(), voters, commit, member.records);
  await member.awaitReplication(() => lagRefusal() === undefined, options.deadlineMs);
  const propose = (): bigint => {
    if (!member.isLeader) throw member.notLeaderError();
    refuseUntilApplied(member);
    // Checks the index before the target: an outdated target may contain a member that was removed meanwhile.
    const coreRefusal = member.node.changeRefusal(change.expectedIndex);
    if (coreRefusal !== undefined) throw changeRefusalError(coreRefusal, member.records);
    refuseRemoved(member, target);
    for (const { memberId } of newcomersOf(member, target)) member.clusterVersion.refuseNewcomer(memberId);
    const current = member.node.configuration.configuration;
    const { lastIndex } = member.node.status();
    const records = recordsForTarget(member.records, current, target, lastIndex + 1n);
    const refusal = lagRefusal();
    if (refusal !== undefined) throw refusal;
    const invitations = change.invitations ?? decodeInvitations(current.context);
    if (invitations.length > 0) member.clusterVersion.expect(TRANSACTIONS_VERSION, "an invitation");
    const result = member.node.proposeConfiguration(change.expectedIndex, {
      voters,
      learners: target.filter(({ kind }) => kind === "learner").map(({ id }) => id),
      context: encodeMemberRecords(records, member.clusterVersion.inForce, invitations),
    });
    if (!result.ok) throw changeRefusalError(result, member.records);
    return result.index;
  };
  const index = await member.onLoop(() => {
    try {
      return propose();
    } catch (error) {
      for (const { memberId } of asked) member.peers.forget(memberId);
      throw error;
    }
  });
  if (!(await member.awaitChange(index, options.deadlineMs))) {
    throw unknownOutcomeError("the membership change was not committed before the deadline");
  }
  const { configuration, index: reachedIndex } = member.node.configuration;
  const reached = membersOf(configuration);
  const missed = target.filter(
    ({ id, kind }) => !reached.includes(id) || memberKind(configuration, id) !== kind,
  );
  if (reached.length !== target.length || missed.length > 0) {
    throw new ReplicaError(
      "configuration-mismatch",
      "another change intervened: list the members and plan the change again",
      { outcome: "unknown", detail: { index: reachedIndex } },
    );
  }
  return { configurationIndex: reachedIndex };
}

function newcomersOf(member: Member, target: readonly TargetMember[]): PeerAddress[] {
  const { configuration } = member.node.configuration;
  const newcomers = target.filter(({ id }) => !isMember(configuration, id));
  return newcomers.map(({ id: memberId, peerUrl }) => ({ memberId, peerUrl }));
}

/**
 * Removed members are known up to the applied index. So the configuration in force must be applied, because it may have
 * removed one (A7).
 */
function refuseUntilApplied({ machine, node }: Member): void {
  const { index } = node.configuration;
  if (machine.appliedIndex >= index) return;
  throw new ReplicaError(
    "change-in-progress",
    `the last membership change, at index ${index}, is not applied here yet: try again in a moment`,
    { outcome: "not-applied", detail: { index } },
  );
}

/** A removed member id can never be used again (A7). */
function refuseRemoved(member: Member, target: readonly TargetMember[]): void {
  for (const { id } of target) {
    const index = member.machine.applier.members.removedIndex(id);
    if (index === undefined) continue;
    throw new ReplicaError(
      "member-removed",
      `member ${formatId(id)} was removed at index ${index} and cannot return with this id: reset it first`,
      { outcome: "not-applied", detail: { index } },
    );
  }
}

/** Resolves when the target leads. NO_MEMBER selects the voter with the longest log. */
export async function transferLeadership(
  member: Member,
  wanted: MemberId,
  options: CallOptions,
): Promise<{ leaderId: MemberId; term: bigint }> {
  const target = await member.onLoop(() => {
    if (!member.isLeader) throw member.notLeaderError();
    const chosen = wanted === NO_MEMBER ? member.node.bestSuccessor() : wanted;
    if (chosen === NO_MEMBER) throw transferError("there is no other voter that answers");
    if (chosen === member.id) return chosen;
    const result = member.node.transferLeadership(chosen);
    if (!result.ok) throw transferError(refusalText(result, chosen, member.records));
    return chosen;
  });
  const done = await member.awaitLeader(target, options.deadlineMs);
  if (!done)
    throw transferError(
      `member ${describeMember(member.records, target)} did not become leader in time: it may be down, or lag behind`,
    );
  return { leaderId: target, term: member.node.term };
}

function refusalText(refusal: TransferRefusal, target: MemberId, records: readonly MemberRecord[]): string {
  switch (refusal.reason) {
    case "not-a-voter":
      return `member ${describeMember(records, target)} has no vote, or is about to lose it: choose a voter`;
    case "transferring":
      return `a transfer to member ${describeMember(records, refusal.target)} is in progress: try again in a moment`;
    case "not-leader":
    case "already-leader":
      return "the leader has changed: try again";
  }
}

function transferError(why: string): ReplicaError {
  return new ReplicaError("transfer-failed", `leadership was not transferred: ${why}`);
}
