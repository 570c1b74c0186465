import { assert } from "../assert.ts";
import { isJoint } from "./confchange/configuration.ts";
import { campaign, countOwnVote, keepPreVote, leaderDisconnected, tickElection } from "./election.ts";
import type { LogView } from "./log.ts";
import { askLeavers, maybeLeaveJoint, maybeStepDown, proposeConfiguration, refuseNow } from "./membership.ts";
import { Raft } from "./raft.ts";
import { maybeStartRound, readIndex, tickReads } from "./read-index.ts";
import { maybeCommit, sendAppends, tellCommit } from "./replication.ts";
import { snapshotSent } from "./snapshot.ts";
import { type Status, statusOf } from "./status.ts";
import { stepCandidate, stepPreCandidate } from "./step-candidate.ts";
import { stepFollower } from "./step-follower.ts";
import { stepLeader, tickLeader } from "./step-leader.ts";
import { dispatch, type StepTable } from "./step-table.ts";
import { ticksUntilDue } from "./ticks-until-due.ts";
import { abortTransfer, bestSuccessor, type TransferResult, transferLeadership } from "./transfer.ts";
import {
  type ChangeRefusal,
  type ChangeResult,
  type Entry,
  type HardState,
  type IndexedConfiguration,
  type LogStorage,
  type MemberId,
  type Message,
  NO_MEMBER,
  type ProposeResult,
  type RaftOptions,
  type Ready,
  type Role,
  type SoftState,
  type TargetConfiguration,
} from "./types.ts";
import { assertWellFormed } from "./well-formed.ts";

const STEP_TABLES: { readonly [R in Role]: StepTable } = {
  follower: stepFollower,
  "pre-candidate": stepPreCandidate,
  candidate: stepCandidate,
  leader: stepLeader,
};

/** Committed entries that were handed out and are not applied yet. */
interface Batch {
  readonly lastIndex: bigint;
  readonly bytes: number;
}

/**
 * One member of a cluster, driven by a single loop: pass in ticks, messages and proposals, then take a {@link Ready}
 * and carry it out. It never blocks and never calls back.
 *
 * Messages to followers are created when a Ready is taken, so everything since the last Ready shares them.
 */
export class RawNode {
  readonly #raft: Raft;
  #softState: SoftState;
  /** The hard state in the last Ready. */
  #hardState: HardState;
  #lastToken = 0n;
  #settledToken = 0n;
  readonly #unapplied: Batch[] = [];
  #unappliedBytes = 0;

  /**
   * Starts a member from `storage`. Throws an AssertionError if the storage contradicts itself: for instance, if the
   * commit index is beyond the end of the log, or the log begins after the applied index.
   */
  constructor(options: RaftOptions, storage: LogStorage) {
    this.#raft = new Raft(options, storage);
    this.#softState = { leader: NO_MEMBER, role: "follower" };
    this.#hardState = storage.initialState().hardState;
  }

  /** Advances the clock by one tick, by convention 10 ms. */
  tick(): void {
    const raft = this.#raft;
    raft.nowTick++;
    if (raft.role === "leader") {
      tickLeader(raft);
    } else {
      tickElection(raft);
      tickReads(raft);
    }
  }

  /**
   * Ticks until the first that has an effect; at least one. The caller may deliver the ticks before it late, but must
   * deliver them before any other input.
   */
  ticksUntilDue(): number {
    return ticksUntilDue(this.#raft);
  }

  /** Handles a message from another member. Throws if it is malformed or meant for another member. */
  step(message: Message): void {
    const raft = this.#raft;
    assertWellFormed(message, raft.id);
    if (raft.passTermGate(message)) dispatch(STEP_TABLES[raft.role], raft, message);
    else if (message.type === "PreVote") keepPreVote(raft, message);
  }

  /**
   * Leader: appends an entry. `data` is not copied and must not change afterwards. The entry is committed if a Ready
   * returns an entry with this term and index. If a Ready returns another entry at this index, the proposal is lost.
   */
  propose(data: Uint8Array): ProposeResult {
    const raft = this.#raft;
    const { proposalMaxBytes, uncommittedMaxBytes } = raft.options;
    assert(data.length > 0, "an empty entry is the mark of a new leader");
    if (raft.role !== "leader") return { ok: false, reason: "not-leader", leader: raft.leader };
    if (raft.transfer !== undefined) {
      return { ok: false, reason: "transferring", target: raft.transfer.target };
    }
    if (data.length > proposalMaxBytes) return { ok: false, reason: "too-large", limit: proposalMaxBytes };
    const { bytes } = raft.uncommitted;
    if (bytes > 0 && bytes + data.length > uncommittedMaxBytes) {
      return { ok: false, reason: "uncommitted-full", limit: uncommittedMaxBytes };
    }
    const index = raft.appendEntry("normal", data);
    return { ok: true, term: raft.term, index };
  }

  /**
   * Leader: starts a change of the members if the configuration in force is the one at `expectedIndex`. The change is
   * complete when a configuration that is not joint is committed at or above the returned index. The context is also
   * part of the joint configuration, so it should describe leaving members too.
   */
  proposeConfiguration(expectedIndex: bigint, target: TargetConfiguration): ChangeResult {
    return proposeConfiguration(this.#raft, expectedIndex, target);
  }

  /** Why {@link proposeConfiguration} would refuse every target now. */
  changeRefusal(expectedIndex: bigint): ChangeRefusal | undefined {
    return refuseNow(this.#raft, expectedIndex);
  }

  /**
   * Requests a commit index that covers every write acknowledged before this call (dissertation §6.4). Works on any
   * member. The answer arrives once, in Ready.readStates or Ready.readFailures, with the caller's `requestId`.
   */
  readIndex(requestId: bigint): void {
    readIndex(this.#raft, requestId);
  }

  transferLeadership(target: MemberId): TransferResult {
    return transferLeadership(this.#raft, target);
  }

  /** Leader: the voter that can take over at once; NO_MEMBER if no other one is active. */
  bestSuccessor(): MemberId {
    return bestSuccessor(this.#raft);
  }

  /** Accepts proposals again. If the target was already asked to campaign, it may still become leader. */
  abortTransfer(): void {
    abortTransfer(this.#raft);
  }

  /**
   * The connection to a peer was reset or closed. If the peer is the leader, or has this member's vote, this member
   * campaigns soon. A leader waits for {@link peerUnreachable}: its appends use a connection of their own, and may all
   * still arrive.
   */
  peerDisconnected(peer: MemberId): void {
    const raft = this.#raft;
    if (raft.role === "follower" && expectsLeader(raft) === peer) leaderDisconnected(raft);
  }

  /** Treats the leader of this term as unknown until it is heard from, so that votes are no longer refused. */
  forgetLeader(): void {
    if (this.#raft.role === "follower") this.#raft.setLeader(NO_MEMBER);
  }

  /** An append to the peer was probably lost: probe for its last matching entry before sending more. */
  peerUnreachable(peer: MemberId): void {
    this.#raft.tracker.find(peer)?.lostAppends();
  }

  /** The connection for appends to the peer has stalled or can't be opened, although that for heartbeats works. */
  peerBlocked(peer: MemberId): void {
    const progress = this.#raft.tracker.find(peer);
    if (progress === undefined) return;
    progress.blockedTick ??= this.#raft.nowTick;
    this.peerUnreachable(peer);
  }

  /** Leader: sends the commit index to the member at once, because callers there wait for it. */
  tellCommit(peer: MemberId): void {
    const progress = this.#raft.tracker.find(peer);
    if (progress !== undefined) tellCommit(this.#raft, progress);
  }

  /** The snapshot of an InstallSnapshot was delivered to the peer, or its delivery failed. */
  snapshotSent(peer: MemberId, ok: boolean): void {
    const progress = this.#raft.tracker.find(peer);
    if (progress !== undefined) snapshotSent(progress, ok);
  }

  /** Starts a pre-vote now: for a cluster of one, and for tests. Does nothing without a vote. */
  campaign(): void {
    campaign(this.#raft);
  }

  /** Whether `ready` would return anything to do. */
  hasReady(): boolean {
    const raft = this.#raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      raft.log.unstable.hasNext() ||
      this.#canApplyMore() ||
      this.#isHardStateDue() ||
      this.#isSoftStateDue() ||
      raft.readStates.length > 0 ||
      raft.readFailures.length > 0 ||
      (raft.role === "leader" && hasWork(raft))
    );
  }

  /** Takes all pending work. No later Ready contains it again. */
  ready(): Ready {
    const raft = this.#raft;
    if (raft.role === "leader") prepare(raft);
    const { unstable } = raft.log;
    const softState = this.#takeSoftState();
    const mustWrite = this.#isHardStateDue() || unstable.hasNext();
    const hardState = mustWrite ? this.#takeHardState() : undefined;
    const snapshot = unstable.nextSnapshot();
    const entries = unstable.nextEntries();
    const { readStates, readFailures } = raft;
    let { messages, messagesAfterAppend } = raft;
    raft.messages = [];
    raft.messagesAfterAppend = [];
    raft.readStates = [];
    raft.readFailures = [];

    let appendToken: bigint | undefined;
    if (mustWrite || (messagesAfterAppend.length > 0 && unstable.writesUnderWay > 0)) {
      this.#lastToken++;
      appendToken = this.#lastToken;
      unstable.accept(appendToken, hardState);
    } else if (messagesAfterAppend.length > 0) {
      // Everything that these messages rely on is durable already.
      messages = messages.length === 0 ? messagesAfterAppend : messages.concat(messagesAfterAppend);
      messagesAfterAppend = [];
    }
    const committedEntries = this.#takeCommitted();
    return {
      softState,
      hardState,
      snapshot,
      entries,
      messages,
      messagesAfterAppend,
      appendToken,
      committedEntries,
      readStates,
      readFailures,
    };
  }

  /** All writes up to and including the Ready with this token are durable. */
  appended(token: bigint): void {
    const raft = this.#raft;
    assert(token > this.#settledToken && token <= this.#lastToken, "appended: not a token under way");
    this.#settledToken = token;
    const { hardState, snapshot } = raft.log.unstable.settle(token);
    if (hardState !== undefined) raft.durableHardState = hardState;
    if (snapshot !== undefined) {
      raft.log.installed(snapshot);
      this.#releaseApplied();
    }
    countOwnVote(raft);
    if (raft.role !== "leader") return;
    raft.countOwnLog();
    maybeCommit(raft);
  }

  applied(index: bigint): void {
    this.#raft.log.appliedTo(index);
    this.#releaseApplied();
  }

  status(): Status {
    return statusOf(this.#raft);
  }

  /** Leader: whether the member has not yet accepted an append or a snapshot of this term. */
  awaitsFirstAgreement(member: MemberId): boolean {
    return this.#raft.tracker.member(member)?.match === 0n;
  }

  get term(): bigint {
    return this.#raft.term;
  }

  get role(): Role {
    return this.#raft.role;
  }

  /** Follower: ticks since the leader was last heard from. 0 without a known leader, and on the leader. */
  get leaderSilentTicks(): number {
    const { role, leader, electionElapsedTicks } = this.#raft;
    return role === "follower" && leader !== NO_MEMBER ? electionElapsedTicks : 0;
  }

  get resignations(): number {
    return this.#raft.resignations;
  }

  get appliedIndex(): bigint {
    return this.#raft.log.applied;
  }

  /** Read-only. Includes the entries that are not durable yet. */
  get log(): LogView {
    return this.#raft.log;
  }

  /** The configuration in force: the newest in the log, committed or not. */
  get configuration(): IndexedConfiguration {
    return this.#raft.configurations.inForce;
  }

  /** Whether the configuration in force is committed and not joint, so that no membership change is in progress. */
  isConfigurationSettled(): boolean {
    return this.#raft.configurations.isInForceCommitted() && !isJoint(this.#raft.configuration);
  }

  #isSoftStateDue(): boolean {
    const { leader, role } = this.#softState;
    return leader !== this.#raft.leader || role !== this.#raft.role;
  }

  #takeSoftState(): SoftState | undefined {
    if (!this.#isSoftStateDue()) return undefined;
    this.#softState = { leader: this.#raft.leader, role: this.#raft.role };
    return this.#softState;
  }

  /** A change of the commit index alone is not written, since nothing relies on it being durable. */
  #isHardStateDue(): boolean {
    return this.#hardState.term !== this.#raft.term || this.#hardState.vote !== this.#raft.vote;
  }

  #takeHardState(): HardState | undefined {
    if (!this.#isHardStateDue() && this.#hardState.commit === this.#raft.log.committed) return undefined;
    this.#hardState = this.#raft.hardState;
    return this.#hardState;
  }

  #canApplyMore(): boolean {
    return (
      this.#raft.log.hasCommittedToApply() && this.#unappliedBytes < this.#raft.options.committedMaxBytes
    );
  }

  #takeCommitted(): readonly Entry[] {
    const { log, options } = this.#raft;
    if (!this.#canApplyMore()) return [];
    const entries = log.nextCommitted(options.committedMaxBytes - this.#unappliedBytes);
    const lastIndex = log.handedOut + BigInt(entries.length);
    let bytes = 0;
    for (const entry of entries) bytes += entry.data.length;
    log.handedOut = lastIndex;
    this.#unapplied.push({ lastIndex, bytes });
    this.#unappliedBytes += bytes;
    return entries;
  }

  #releaseApplied(): void {
    const { applied } = this.#raft.log;
    let count = 0;
    for (const batch of this.#unapplied) {
      if (batch.lastIndex > applied) break;
      this.#unappliedBytes -= batch.bytes;
      count++;
    }
    this.#unapplied.splice(0, count);
  }
}

/** The leader, or the candidate that got this member's vote and may have won. */
function expectsLeader({ leader, vote }: Raft): MemberId {
  return leader === NO_MEMBER ? vote : leader;
}

function hasWork(raft: Raft): boolean {
  return raft.appendsPending || (raft.reads.isRoundDue() && raft.hasCommittedInTerm());
}

/** Leader: creates the entries and messages that follow from everything since the last Ready. */
function prepare(raft: Raft): void {
  maybeLeaveJoint(raft);
  askLeavers(raft);
  maybeStartRound(raft);
  if (raft.appendsPending) sendAppends(raft);
  maybeStepDown(raft);
}
