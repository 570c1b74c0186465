import { ownClusterId } from "../api/v1alpha1/own-cluster-id.ts";
import { timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import type { MemberHealth, MemberRole, MemberStatus } from "../api/v1alpha1/types.ts";
import { diskConflictOf } from "../plan/copied-disks.ts";
import type { ConfiguredMember, Slot } from "../plan/observation.ts";
import { isConfigured, reportedId, type View, wasKeptUp } from "../plan/view.ts";

/** Without an undisputed configuration: the recorded members, with what their slots show. */
export function memberStatuses(view: View): readonly MemberStatus[] {
  const { configuration, input } = view;
  const before = input.status.members ?? [];
  if (configuration === undefined || isConfigurationDisputed(view)) {
    return before.map((member) => unconfirmed(view, member));
  }
  return configuration.members.map((member) => {
    const slot = view.slotOf(member.id);
    return keepSince(view, before, {
      id: member.id,
      name: member.name,
      ...(slot === undefined ? {} : { slot }),
      role: roleOf(view, member),
      caughtUp: member.caughtUp,
      health: healthOf(view, member),
    });
  });
}

/**
 * Whether the configuration may come from a disk that a person will discard. Its members must not be recorded: without a
 * leader, the recorded members decide which slots are started and whether the majority is lost.
 */
export function isConfigurationDisputed(view: View): boolean {
  return isConfigurationForeign(view) || diskConflictOf(view) !== undefined;
}

/** Whether another cluster gave the configuration. During a recovery the status still names the old cluster. */
function isConfigurationForeign(view: View): boolean {
  const { status } = view.input;
  const clusterId = ownClusterId(status);
  if (clusterId === undefined || status.recovery?.startedTime !== undefined) return false;
  return view.input.slots.some(
    ({ report }) =>
      report.kind === "member" && report.clusterId !== clusterId && isConfigured(view, report.memberId),
  );
}

/** Without a majority's answer it is not known who leads. */
function unconfirmed(view: View, member: MemberStatus): MemberStatus {
  const slot = view.slotHolding(member.id);
  const isSilent = slot === undefined || slot.report.kind === "silent";
  const health = isLost(slot, member.id) ? "Lost" : isSilent ? "Unreachable" : "Unknown";
  const role = member.role === "Leader" ? "Follower" : member.role;
  const { since: _since, incarnation: _incarnation, ...rest } = member;
  return keepSince(view, [member], { ...rest, role, health });
}

/** Whether the slot has another member's disk, or a disk that can't be used again. */
function isLost(slot: Slot | undefined, id: string): boolean {
  const reported = reportedId(slot);
  return slot?.report.kind === "damaged" || (reported !== undefined && reported !== id);
}

type Unstamped = Omit<MemberStatus, "since" | "incarnation">;

function keepSince(view: View, before: readonly MemberStatus[], member: Unstamped): MemberStatus {
  const old = before.find(({ id }) => id === member.id);
  const slot = view.slot(member.slot ?? -1);
  const { now } = view.input;
  const silentSince =
    slot?.report.kind === "silent" && member.health === "Unreachable" ? slot.report.since : undefined;
  // The member may have answered while no operator was running, and a deadline starts at this time.
  const isSame = old?.health === member.health && (silentSince === undefined || wasKeptUp(view));
  const since = isSame ? old.since : timestampFromMilliseconds(silentSince ?? now);
  const incarnation = highestIncarnation(old, slot, member.id);
  return { ...member, since, ...(incarnation === undefined ? {} : { incarnation }) };
}

/** Never decreases: a disk that reports fewer starts is an old copy (B2). */
function highestIncarnation(
  old: MemberStatus | undefined,
  slot: Slot | undefined,
  id: string,
): string | undefined {
  const report = slot?.report;
  if (report?.kind !== "member" || report.memberId !== id) return old?.incarnation;
  const before = BigInt(old?.incarnation ?? 0);
  return (report.incarnation > before ? report.incarnation : before).toString();
}

function roleOf(view: View, { id, kind }: ConfiguredMember): MemberRole {
  if (id === view.configuration?.leader) return "Leader";
  if (kind === "learner") return "Learner";
  return kind === "outgoing" ? "Leaving" : "Follower";
}

function healthOf(view: View, member: ConfiguredMember): MemberHealth {
  if (isLost(view.slotHolding(member.id), member.id)) return "Lost";
  if (view.live.has(member.id)) return "Healthy";
  // Only the leader could say whether it hears of the member.
  if (!member.active) return view.configuration?.isLeaderSilent === true ? "Unknown" : "Unreachable";
  return member.caughtUp ? "Unknown" : "CatchingUp";
}
