import type { MemberId } from "../api/v1alpha1/types.ts";
import { type Finding, trouble } from "./outcome.ts";
import { hasMajority } from "./quorum-guard.ts";
import { describeSlots } from "./slots.ts";
import { recordedVoters, type View } from "./view.ts";

export function findStalledWrites(view: View): readonly Finding[] {
  const disks = findStalledDisks(view);
  return disks.length > 0 ? disks : findStalledLeader(view);
}

/** Such a leader answers, and no member lacks a committed entry (A19). */
function findStalledLeader(view: View): readonly Finding[] {
  const leader = view.configuration?.leader;
  if (leader === undefined) return [];
  const slot = view.slotOf(leader);
  const report = view.slotHolding(leader)?.report;
  if (slot === undefined || report?.kind !== "member" || report.isCommitStalled !== true) return [];
  const message = `writes wait, and the leader in ${describeSlots(view, [slot])} commits nothing: look at the network between the members (MTU), and at \`rstore status\``;
  return [trouble("WritesStalled", message)];
}

/**
 * Reports stalled disks that writes have to wait for. If all disks are slow, no member falls behind the leader, so nothing
 * else in the status shows that writes time out. A stalled follower that the majority does not need is left out. Without a
 * leader every stalled voter is reported, because a vote has to be written to the disk, too.
 */
function findStalledDisks(view: View): readonly Finding[] {
  const hasLeader = view.configuration !== undefined;
  const voters = (hasLeader ? view.voters : recordedVoters(view)).map(({ id }) => id);
  const stalled = voters.filter((id) => isDiskStalled(view, id));
  if (stalled.length === 0) return [];
  const working = new Set([...view.live].filter((id) => !stalled.includes(id)));
  const isLeaderStalled = stalled.some((id) => id === view.configuration?.leader);
  if (!isLeaderStalled && hasMajority(voters, working)) return [];
  const slots = describeSlots(
    view,
    stalled.flatMap((id) => view.slotOf(id) ?? []).sort((a, b) => a - b),
  );
  const effect = hasLeader ? "writes are slow or time out" : "writes and elections are slow or fail";
  const message = `${effect}, because they wait for the disk of ${slots}: look at the disks, and at \`rstore status\``;
  return [trouble("DiskStalled", message)];
}

function isDiskStalled(view: View, id: MemberId): boolean {
  const report = view.slotHolding(id)?.report;
  return report?.kind === "member" && report.memberId === id && report.isDiskStalled === true;
}
