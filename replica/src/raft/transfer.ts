import type { Raft } from "./raft.ts";
import type { Progress } from "./tracker/progress.ts";
import { type MemberId, NO_MEMBER } from "./types.ts";

export type TransferRefusal =
  | { readonly reason: "not-leader"; readonly leader: MemberId }
  /** The target has no vote in the configuration in force, or loses it with the change in progress. */
  | { readonly reason: "not-a-voter" }
  | { readonly reason: "already-leader" }
  | { readonly reason: "transferring"; readonly target: MemberId };

export type TransferResult = { readonly ok: true } | ({ readonly ok: false } & TransferRefusal);

/**
 * Leader: refuses proposals from now on, and asks the target to campaign at once when it has the whole log
 * (dissertation §3.10). The transfer is aborted after an election timeout.
 */
export function transferLeadership(raft: Raft, target: MemberId): TransferResult {
  if (raft.role !== "leader") return { ok: false, reason: "not-leader", leader: raft.leader };
  if (target === raft.id) return { ok: false, reason: "already-leader" };
  const progress = raft.tracker.member(target);
  if (progress === undefined || !raft.configuration.voters.includes(target)) {
    return { ok: false, reason: "not-a-voter" };
  }
  if (raft.transfer !== undefined) {
    const current = raft.transfer.target;
    return current === target ? { ok: true } : { ok: false, reason: "transferring", target: current };
  }
  raft.transfer = { target, elapsedTicks: 0 };
  if (!maybeTimeoutNow(raft, progress)) {
    progress.wantsAppend = true;
    raft.appendsPending = true;
  }
  return { ok: true };
}

/** Leader: asks the target to campaign if it has the whole log. */
export function maybeTimeoutNow(raft: Raft, progress: Progress): boolean {
  if (raft.transfer?.target !== progress.id || progress.match !== raft.log.lastIndex) return false;
  sendTimeoutNow(raft, progress.id);
  return true;
}

/** Leader: becomes a follower, and asks the successor to campaign, even if its log lacks entries. */
export function stepDown(raft: Raft, successor: MemberId): void {
  if (successor !== NO_MEMBER) sendTimeoutNow(raft, successor);
  raft.becomeFollower(raft.term, NO_MEMBER);
}

function sendTimeoutNow(raft: Raft, to: MemberId): void {
  const { id: from, term } = raft;
  raft.send({ type: "TimeoutNow", from, to, term });
}

/** Leader: accepts proposals again. If the target was already asked to campaign, it may still win. */
export function abortTransfer(raft: Raft): void {
  raft.transfer = undefined;
}

export function tickTransfer(raft: Raft): void {
  if (raft.transfer === undefined) return;
  raft.transfer.elapsedTicks++;
  if (raft.transfer.elapsedTicks >= raft.options.electionTimeoutTicks) abortTransfer(raft);
}

/** The active voter with the longest log, which can win an election at once. */
export function bestSuccessor(raft: Raft, isExcluded?: (id: MemberId) => boolean): MemberId {
  let best: Progress | undefined;
  for (const id of raft.configuration.voters) {
    const progress = raft.tracker.member(id);
    if (id === raft.id || progress === undefined || !raft.isActive(id) || isExcluded?.(id)) continue;
    if (best === undefined || progress.match > best.match) best = progress;
  }
  return best?.id ?? NO_MEMBER;
}
