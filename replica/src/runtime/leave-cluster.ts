import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import type { Logger } from "../log.ts";
import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";
import type { Clock } from "./clock.ts";
import { type MemberListing, type ReplicaApi, ReplicaError } from "./replica-api.ts";

const LEAVE_MAX_MS = 8_000;
const RETRY_MS = 200;
/** An attempt with less time may fail only because of the deadline. Its error must not hide the earlier one. */
const ATTEMPT_MIN_MS = 1_000;

interface LeavingParts {
  readonly api: Pick<ReplicaApi, "answerState" | "identity" | "listMembers" | "transferLeadership">;
  readonly call: CallPeerPort;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Removes this member from its cluster, and waits until its disk knows. If that does not succeed in time, it stays a
 * member that is down. Returns whether it has left. Never rejects.
 */
export async function leaveCluster({ api, call, clock, log }: LeavingParts): Promise<boolean> {
  const deadlineMs = clock.nowMs() + LEAVE_MAX_MS;
  const successors = new Set<MemberId>();
  let why = "";
  let isAsked = false;
  while (clock.nowMs() < deadlineMs) {
    const { clusterId, removedIndex } = api.identity();
    if (clusterId === 0n) return false;
    if (removedIndex !== undefined) return isAsked;
    const hasTime = deadlineMs - clock.nowMs() >= ATTEMPT_MIN_MS;
    try {
      isAsked = true;
      await removeSelf({ api, call }, successors, deadlineMs);
    } catch (error) {
      if (hasTime || why === "") why = error instanceof Error ? error.message : `${error}`;
      if (error instanceof ReplicaError && error.reason === "quorum-at-risk") break;
    }
    await new Promise<void>((resolve) => {
      clock.after(RETRY_MS, resolve);
    });
  }
  log.record("replica.leave.failed", { why });
  return false;
}

/** A leader can't remove itself: it transfers leadership, and adds the new leader to `successors`. */
async function removeSelf(
  { api, call }: Pick<LeavingParts, "api" | "call">,
  successors: Set<MemberId>,
  deadlineMs: number,
): Promise<void> {
  const listing = await api.listMembers({ deadlineMs, consistency: "linearizable", minRevision: 0n });
  const { memberId, leaderId } = api.answerState();
  const others = listing.members.filter(({ id }) => id !== memberId);
  if (!others.some(({ kind }) => kind === "voter")) {
    throw new ReplicaError("quorum-at-risk", "the last voter can't leave its cluster");
  }
  if (leaderId === memberId) {
    const moved = await api.transferLeadership(nextSuccessor(listing, memberId, successors), { deadlineMs });
    successors.add(moved.leaderId);
    return;
  }
  const leader = others.find(({ id }) => id === leaderId);
  if (leader === undefined || listing.joint || !listing.committed) return;
  const members = others.map(({ id, kind }) => ({
    id,
    kind: kind === "learner" ? MemberKind.LEARNER : MemberKind.VOTER,
  }));
  const request = { expectedConfigurationIndex: listing.configurationIndex, members };
  await call(leader.peerUrl, MembershipService.method.changeMembership, request, LEAVE_MAX_MS);
}

/**
 * Prefers a voter that has not been the successor yet. An earlier successor has given leadership back, so it is probably
 * leaving, too, and the two would pass leadership back and forth. NO_MEMBER selects the voter with the longest log.
 */
function nextSuccessor(
  { members, progress }: MemberListing,
  self: MemberId,
  earlier: ReadonlySet<MemberId>,
): MemberId {
  if (earlier.size === 0) return NO_MEMBER;
  const isReady = (id: MemberId): boolean =>
    progress.some(({ memberId, active, lagging }) => memberId === id && active && !lagging);
  const next = members.find(
    ({ id, kind }) => kind === "voter" && id !== self && !earlier.has(id) && isReady(id),
  );
  return next?.id ?? NO_MEMBER;
}
