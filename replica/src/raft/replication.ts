import { AheadOfLeaderError, LostCommitError, LostEntriesError } from "./log.ts";
import { higher, lower } from "./position.ts";
import { jointPosition } from "./quorum/joint.ts";
import type { Raft } from "./raft.ts";
import { maybeSendSnapshot } from "./snapshot.ts";
import type { Progress } from "./tracker/progress.ts";
import type {
  AppendEntries,
  AppendEntriesResponse,
  Entry,
  Heartbeat,
  HeartbeatResponse,
  MemberId,
} from "./types.ts";

const NO_ENTRIES: readonly Entry[] = [];

/** Leader, when a Ready is taken: sends each follower as many entries as flow control permits. */
export function sendAppends(raft: Raft): void {
  raft.appendsPending = false;
  for (const progress of raft.tracker.peers) {
    while (maybeSendAppend(raft, progress));
  }
}

/**
 * Leader: sends the commit index to followers that have not learned it with an entry. After ordinary writes this waits
 * for the next tick. Sending it at once would keep all members busy between the answer to a caller and that caller's
 * next request.
 */
export function announceCommit(raft: Raft): void {
  for (const progress of raft.tracker.peers) tellCommit(raft, progress);
}

/** Leader: sends the commit index to this follower with the next Ready, because callers wait for it there. */
export function tellCommit(raft: Raft, progress: Progress): void {
  if (!progress.lacksCommit(raft.log.committed)) return;
  progress.wantsAppend = true;
  raft.appendsPending = true;
}

/** Sends one AppendEntries if there are entries to send, or if an empty one is due. */
function maybeSendAppend(raft: Raft, progress: Progress): boolean {
  if (progress.isPaused()) return false;
  const { log } = raft;
  const commit = log.committed;
  const hasEntries = progress.next <= log.lastIndex;
  if (!hasEntries && !progress.wantsAppend) return false;
  const previousIndex = progress.next - 1n;
  const previousTerm = log.term(previousIndex);
  // If the window is full, only an empty append is sent, after a heartbeat response. Its response shows whether the
  // entries in flight were lost. A copy of them after every heartbeat would fill a slow link.
  const entries =
    hasEntries && !progress.isWindowFull()
      ? log.slice(progress.next, log.lastIndex + 1n, raft.options.appendMaxBytes)
      : NO_ENTRIES;
  if (previousTerm === undefined || entries === undefined) return maybeSendSnapshot(raft, progress);
  const { id: from, term } = raft;
  const to = progress.id;
  raft.send({ type: "AppendEntries", from, to, term, previousIndex, previousTerm, entries, commit });
  progress.sent(previousIndex + BigInt(entries.length), dataBytes(entries), commit);
  return entries.length > 0;
}

function dataBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}

/** Leader: the commit index in a heartbeat never exceeds what the follower is known to have. */
export function sendHeartbeat(raft: Raft, progress: Progress, readSequence: bigint): void {
  const { id: from, term } = raft;
  const commit = lower(progress.match, raft.log.committed);
  raft.send({ type: "Heartbeat", from, to: progress.id, term, commit, readSequence });
}

/** Leader: on every heartbeat tick. Repeats the read-index round in progress, in case its heartbeats were lost. */
export function broadcastHeartbeat(raft: Raft): void {
  const sequence = raft.reads.round?.sequence ?? 0n;
  for (const progress of raft.tracker.peers) {
    const leaver = raft.tracker.leavers.get(progress.id);
    sendHeartbeat(raft, progress, leaver?.confirmSequence ?? sequence);
  }
}

export function handleHeartbeatResponse(raft: Raft, progress: Progress, message: HeartbeatResponse): void {
  if (message.readSequence > progress.readSequence) progress.readSequence = message.readSequence;
  progress.paused = false;
  if (progress.match < raft.log.lastIndex || progress.state === "probe") {
    // If the entries in flight were lost, the response to this append shows it.
    progress.wantsAppend = true;
    raft.appendsPending = true;
  }
}

export function handleAppendEntriesResponse(
  raft: Raft,
  progress: Progress,
  message: AppendEntriesResponse,
): void {
  if (message.rejected) handleRejection(raft, progress, message);
  else handleAcceptance(raft, progress, message.index);
}

function handleRejection(raft: Raft, progress: Progress, message: AppendEntriesResponse): void {
  // The hint is the last position at which the follower's log may agree. If the leader's term there is later than the
  // hint's, no entry back to the end of the hint's term can agree either, so they are skipped (Raft §5.3).
  const { hintIndex, hintTerm } = message;
  const agreement = hintTerm > 0n ? raft.log.lastNotAfter(hintIndex, hintTerm).index : hintIndex;
  if (!progress.maybeDecreaseTo(message.index, agreement)) return;
  progress.wantsAppend = true;
  raft.appendsPending = true;
}

function handleAcceptance(raft: Raft, progress: Progress, index: bigint): void {
  if (index > raft.log.lastIndex) {
    throw new LostCommitError(`this member leads, and member ${progress.id.toString(16)} has them`);
  }
  const isNews = progress.maybeUpdate(index);
  if (!isNews && !(index === progress.match && progress.state === "probe")) return;
  const isFound = progress.state !== "replicate";
  if (!isFound) {
    progress.inflights.freeTo(index);
    progress.paused = progress.inflights.isFull();
  } else if (progress.state === "probe" || progress.match + 1n >= raft.log.firstIndex) {
    // Possibly after a snapshot of any index: the leader's log continues from the follower's last entry.
    progress.becomeReplicate();
  }
  raft.appendsPending = true;
  maybeCommit(raft);
  if (isFound) tellCommit(raft, progress);
}

/**
 * Leader: commits entries that a quorum has on disk, if the last of them is of the leader's own term. Earlier entries
 * are committed with it (Raft §5.4.2, figure 8).
 */
export function maybeCommit(raft: Raft): boolean {
  const { tracker } = raft;
  const matchOf = (id: MemberId): bigint => tracker.member(id)?.match ?? 0n;
  const position = jointPosition(raft.configuration, matchOf);
  const before = raft.log.committed;
  if (position < raft.termStartIndex || !raft.commitTo(position)) return false;
  // After an election or a membership change other members wait for the commit index, and the leader may be about to
  // step down.
  if (before < raft.termStartIndex || before < raft.configurations.inForce.index) announceCommit(raft);
  return true;
}

/** Follower: AppendEntries RPC of Raft, figure 2. */
export function handleAppendEntries(raft: Raft, message: AppendEntries): void {
  const { log } = raft;
  const { previousIndex, previousTerm, entries, commit } = message;
  if (previousIndex < log.committed) {
    // Committed entries agree with the log of every leader.
    acknowledge(raft, message.from, log.committed);
    return;
  }
  if (!log.matches(previousIndex, previousTerm)) {
    if (previousIndex === log.committed) throw new AheadOfLeaderError(previousIndex);
    // The disk is an old copy. It could never catch up, because a leader does not send acknowledged entries again (B2).
    if (previousIndex <= raft.acknowledgedIndex) {
      throw new LostEntriesError(`entry ${previousIndex} is not the leader's entry of term ${previousTerm}`);
    }
    refuse(raft, message);
    return;
  }
  const from = log.firstNew(entries);
  if (from !== undefined) raft.replaceEntries(entries, from);
  const lastNew = previousIndex + BigInt(entries.length);
  raft.agreedIndex = higher(raft.agreedIndex, lastNew);
  raft.commitTo(lower(commit, lastNew));
  acknowledge(raft, message.from, lastNew);
}

/**
 * The acknowledgement is sent only when the current log is durable, and it carries the current term. If the entries are
 * replaced while they are being written, a leader of a later term did so, and it ignores acknowledgements of earlier
 * terms.
 */
export function acknowledge(raft: Raft, to: MemberId, index: bigint): void {
  const { id: from, term } = raft;
  const message = { type: "AppendEntriesResponse", from, to, term, index } as const;
  raft.sendAfterAppend({ ...message, rejected: false, hintIndex: 0n, hintTerm: 0n });
}

/** A rejection relies on nothing durable, so it is sent at once. */
function refuse(raft: Raft, message: AppendEntries): void {
  const { id: from, term } = raft;
  const { from: to, previousIndex, previousTerm } = message;
  const hint = raft.log.lastNotAfter(previousIndex, previousTerm);
  raft.send({
    type: "AppendEntriesResponse",
    from,
    to,
    term,
    index: previousIndex,
    rejected: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}

export function handleHeartbeat(raft: Raft, message: Heartbeat): void {
  raft.commitTo(checkedCommit(raft, message.commit));
  raft.acknowledgedIndex = higher(raft.acknowledgedIndex, message.commit);
  const { id: from, term } = raft;
  const { from: to, readSequence } = message;
  raft.send({ type: "HeartbeatResponse", from, to, term, readSequence });
}

/**
 * Limits the commit index of a heartbeat to the entries that are known to be the leader's. The leader assumes that this
 * member still has the entries that it acknowledged. A member that runs on an old copy of its disk can have other entries
 * at these indexes, which were never committed (B2). If the last entry has the leader's term, all entries are the
 * leader's (Raft §5.3).
 */
function checkedCommit({ log, term, agreedIndex }: Raft, commit: bigint): bigint {
  // An index beyond the log shows that entries are lost. It is passed on, so that the member stops.
  if (log.lastTerm === term || commit > log.lastIndex) return commit;
  return lower(commit, agreedIndex);
}
