import { hasActiveQuorum } from "./election.ts";
import type { Raft } from "./raft.ts";
import { bestSuccessor, stepDown } from "./transfer.ts";
import type { MemberId } from "./types.ts";

/** Election timeouts in which a member can be dialled again and answer an append, also over a slow link. */
const BLOCKED_TIMEOUTS = 5;

/**
 * Leader, on every heartbeat tick: steps down if its heartbeats reach a quorum and its appends don't, as behind a link that drops
 * large packets. Check-quorum does not notice this, and a transfer would wait for the target's log (A19). Returns true if it
 * has stepped down.
 *
 * Only members whose connection was reported as blocked count. If only the disks are slow, another leader would be no faster, and its
 * election would stop reads, too.
 */
export function maybeResign(raft: Raft): boolean {
  const { log, tracker, options, nowTick } = raft;
  for (const progress of tracker.peers) {
    // Another leader would have to begin the snapshot again.
    const needsSnapshot = progress.needsSnapshot(log.firstIndex);
    if (needsSnapshot || !raft.isActive(progress.id)) progress.blockedTick = undefined;
  }
  const isBlocked = (id: MemberId): boolean =>
    nowTick - (tracker.member(id)?.blockedTick ?? nowTick) >= BLOCKED_TIMEOUTS * options.electionTimeoutTicks;
  if (log.committed === log.lastIndex || hasActiveQuorum(raft, isBlocked)) return false;
  // The others need a quorum of their own, because this member votes for no shorter log.
  if (!hasActiveQuorum(raft, (id) => id === raft.id)) return false;
  raft.resignations += 1;
  // A member that receives the appends may be behind the same faulty link, and would hand the leadership back.
  const isReached = (id: MemberId): boolean => !isBlocked(id);
  stepDown(raft, hasActiveQuorum(raft, isReached) ? bestSuccessor(raft, isReached) : bestSuccessor(raft));
  return true;
}
