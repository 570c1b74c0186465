import type { MemberProgress } from "@rstore/proto/rstore/v1/cluster";

/** Only the leader knows `state` and `lagging`. */
export type Progress = Pick<MemberProgress, "memberId" | "matchIndex" | "active"> &
  Partial<Pick<MemberProgress, "state" | "lagging">>;

/** A member that lacks more has not caught up. */
const caughtUpLagEntries = 500n;

/**
 * The count of entries is not enough: a few large ones take minutes over a slow link, and can fill the leader's log. A
 * member that has just come back is probed until its snapshot has been created.
 */
export function hasCaughtUp(
  { active, state, lagging, matchIndex }: Progress,
  commitIndex: bigint,
  lagEntries: bigint = caughtUpLagEntries,
): boolean {
  const lagMax = state === "probe" ? 0n : lagEntries;
  return active && !lagging && state !== "snapshot" && matchIndex + lagMax >= commitIndex;
}
