import type { Raft } from "./raft.ts";
import type { Progress } from "./tracker/progress.ts";
import type { InstallSnapshot } from "./types.ts";

/**
 * Leader: offers a snapshot to a follower that needs compacted entries, if the log continues from the snapshot. Returns
 * whether it did. Otherwise it tries again when the follower answers a heartbeat.
 */
export function maybeSendSnapshot(raft: Raft, progress: Progress): boolean {
  if (progress.state === "replicate") progress.becomeProbe();
  progress.paused = true;
  // A removed member gets no snapshot. It learns of its removal from the tombstones.
  if (raft.tracker.member(progress.id) === undefined || !raft.isActive(progress.id)) return false;
  const snapshot = raft.log.snapshot();
  // If the snapshot ended before the log begins, the follower would need another snapshot after it, forever (A15).
  if (snapshot === undefined || snapshot.index < raft.log.firstIndex - 1n) return false;
  if (snapshot.index <= progress.match) return false;
  progress.becomeSnapshot(snapshot.index);
  const { id: from, term } = raft;
  raft.send({ type: "InstallSnapshot", from, to: progress.id, term, snapshot });
  return true;
}

/** Leader: the snapshot was delivered, or its delivery failed. */
export function snapshotSent(progress: Progress, ok: boolean): void {
  if (progress.state !== "snapshot") return;
  if (!ok) progress.pendingSnapshotIndex = 0n;
  progress.becomeProbe();
  // After a delivery, the follower's acknowledgement follows. After a failure, wait until it answers a heartbeat.
  progress.paused = true;
  progress.wantsAppend = true;
}

/** Follower: returns the index up to which its log agrees with the leader's, to be acknowledged. */
export function handleInstallSnapshot(raft: Raft, message: InstallSnapshot): bigint {
  const { snapshot } = message;
  const { log } = raft;
  if (snapshot.index <= log.committed) return log.committed;
  if (log.matches(snapshot.index, snapshot.term)) {
    // The log already contains the snapshot's last entry. Later entries stay, since they may have been acknowledged.
    raft.commitTo(snapshot.index);
    return snapshot.index;
  }
  raft.restore(snapshot);
  return snapshot.index;
}
