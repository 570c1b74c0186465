import { encodeConfiguration } from "./confchange/codec.ts";
import { changeTowards, invalidTarget, leaveJoint } from "./confchange/confchange.ts";
import { isJoint, isVoter } from "./confchange/configuration.ts";
import { jointPosition } from "./quorum/joint.ts";
import type { Raft } from "./raft.ts";
import { maybeFinishRound } from "./read-index.ts";
import { broadcastHeartbeat, sendAppends, sendHeartbeat } from "./replication.ts";
import { bestSuccessor, stepDown } from "./transfer.ts";
import type { ChangeRefusal, ChangeResult, Configuration, MemberId, TargetConfiguration } from "./types.ts";

/**
 * Leader: appends the first configuration on the way to `target`. If that is joint, the leader leaves it automatically
 * once it is committed. `expectedIndex` is the index of the configuration that the caller believes to be in force; the
 * change is refused if another one is.
 */
export function proposeConfiguration(
  raft: Raft,
  expectedIndex: bigint,
  target: TargetConfiguration,
): ChangeResult {
  const refusal = refuseNow(raft, expectedIndex) ?? refuseTarget(raft, target);
  if (refusal !== undefined) return { ok: false, ...refusal };
  const next = changeTowards(raft.configuration, target);
  const data = encodeConfiguration(next);
  if (data.length > raft.options.proposalMaxBytes) {
    const message = `the configuration takes ${data.length} bytes, at most ${raft.options.proposalMaxBytes} are allowed`;
    return { ok: false, reason: "invalid", message };
  }
  const deadHalf = isJoint(next) ? refuseWithoutQuorum(raft, next) : undefined;
  if (deadHalf !== undefined) return { ok: false, ...deadHalf };
  const index = raft.appendEntry("configuration", data);
  // A read-index round in progress now needs the new voters too.
  if (raft.reads.round !== undefined) broadcastHeartbeat(raft);
  return { ok: true, term: raft.term, index };
}

/** Why no change of configuration may start now, whatever its target. */
export function refuseNow(raft: Raft, expectedIndex: bigint): ChangeRefusal | undefined {
  if (raft.role !== "leader") return { reason: "not-leader", leader: raft.leader };
  if (raft.transfer !== undefined) return { reason: "transferring", target: raft.transfer.target };
  const { index, configuration } = raft.configurations.inForce;
  if (index !== expectedIndex) return { reason: "index-mismatch", index };
  if (!raft.configurations.isInForceCommitted() || isJoint(configuration)) {
    return { reason: "change-in-progress", index };
  }
  // Otherwise configurations of two leaders may have quorums that do not overlap (Ongaro 2015, A1).
  if (!raft.hasCommittedInTerm()) return { reason: "term-not-committed" };
  return undefined;
}

function refuseTarget(raft: Raft, target: TargetConfiguration): ChangeRefusal | undefined {
  const message = invalidTarget(target);
  if (message !== undefined) return { reason: "invalid", message };
  const { voters, learners } = raft.configuration;
  for (const member of target.voters) {
    if (voters.includes(member)) continue;
    const lag = raft.log.lastIndex - (raft.tracker.member(member)?.match ?? 0n);
    const isReady = learners.includes(member) && raft.isActive(member);
    if (!isReady || lag > raft.options.promoteMaxLagEntries) {
      return { reason: "learner-not-ready", member, lag };
    }
  }
  return undefined;
}

/**
 * Refuses a configuration that could not commit anything now. Dead members are accepted as long as each half has a live
 * majority (A9).
 */
function refuseWithoutQuorum(raft: Raft, next: Configuration): ChangeRefusal | undefined {
  const isLive = (id: MemberId): bigint => (raft.isActive(id) ? 1n : 0n);
  if (jointPosition(next, isLive) >= 1n) return undefined;
  const voters = new Set([...next.voters, ...next.outgoing]);
  return { reason: "no-live-quorum", dead: [...voters].filter((id) => !raft.isActive(id)) };
}

/**
 * Leader, when a Ready is taken: appends the configuration that ends a committed joint one. A new leader also ends the
 * joint configuration of its predecessor, once an entry of its own term is committed (A2).
 */
export function maybeLeaveJoint(raft: Raft): void {
  if (!isJoint(raft.configuration) || !raft.configurations.isInForceCommitted()) return;
  // During a transfer the log must not grow. The next leader ends the joint configuration, or this one after the
  // transfer is aborted.
  if (!raft.hasCommittedInTerm() || raft.transfer !== undefined) return;
  raft.appendEntry("configuration", encodeConfiguration(leaveJoint(raft.configuration)));
  // The quorum has changed, so a read-index round that lacked the outgoing half may be complete.
  maybeFinishRound(raft);
}

/**
 * Leader, when a Ready is taken: steps down if the committed configuration gives it no vote (Raft §6). Before that it
 * sends the commit index, and asks the voter with the longest log to campaign at once.
 */
export function maybeStepDown(raft: Raft): void {
  if (!raft.configurations.isInForceCommitted() || isVoter(raft.configuration, raft.id)) return;
  sendAppends(raft);
  stepDown(raft, bestSuccessor(raft));
}

/**
 * Leader, when a Ready is taken: sends each leaver that has the configuration without it a heartbeat with the commit
 * index. The response shows that the leaver knows about its removal.
 */
export function askLeavers(raft: Raft): void {
  for (const leaver of raft.tracker.leavers.values()) {
    const { progress, configurationIndex } = leaver;
    if (leaver.confirmSequence !== 0n || raft.log.committed < configurationIndex) continue;
    if (progress.match < configurationIndex) continue;
    leaver.confirmSequence = raft.reads.nextSequence();
    sendHeartbeat(raft, progress, leaver.confirmSequence);
  }
}

/** Leader: stops following a leaver once it has answered the heartbeat that carried the commit index. */
export function maybeReleaseLeaver(raft: Raft, from: MemberId, readSequence: bigint): void {
  const leaver = raft.tracker.leavers.get(from);
  if (leaver === undefined || leaver.confirmSequence === 0n) return;
  if (readSequence >= leaver.confirmSequence) raft.tracker.removeLeaver(from);
}

/** Leader: stops following leavers `leaverMaxTicks` after the commit of their removal. */
export function tickLeavers(raft: Raft): void {
  for (const [id, leaver] of raft.tracker.leavers) {
    if (raft.log.committed < leaver.configurationIndex) continue;
    leaver.remainingTicks--;
    if (leaver.remainingTicks <= 0) raft.tracker.removeLeaver(id);
  }
}
