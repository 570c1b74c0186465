import type { MemberId } from "../api/v1alpha1/types.ts";
import type { Slot } from "./observation.ts";
import { type Outcome, progress } from "./outcome.ts";
import { majority } from "./quorum-guard.ts";
import { isDue, maybeSetTemplate, START_GRACE_SECONDS } from "./rolling-change.ts";
import { describeSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import { isNodeThere, orderedSlots, recordedVoters, reportedId, survivesRestart, type View } from "./view.ts";

/**
 * How long a majority must have known no leader. An election takes one or two timeouts, of 1 s by default and 60 s at
 * most. A replica counts from when it answers, so the recovery of its disk is not included.
 */
export const LEADERLESS_GRACE_SECONDS = 300;

/**
 * Replaces members that run but elect no leader because of their template: a rolling change would wait for a leader
 * forever. A member without a leader acknowledges nothing, so ending its process costs no quorum.
 *
 * Processes are replaced one at a time, each after the earlier ones have answered and had time for an election. A
 * broken template costs one process, and nothing is ended once there is a leader.
 */
export function planLeaderlessRestart(view: View): Outcome {
  const groups = votersToAsk(view);
  const asked = slotsOf(view, groups);
  const due = asked.filter((slot) => isLeaderless(view, slot, 0) && mayRestart(view, slot));
  if (due.length === 0 || !isMajorityLeaderless(view, groups, 0)) return {};
  const waitsFor = asked.filter((slot) => isAwaited(view, slot)).map(({ index }) => index);
  const isOver = isMajorityLeaderless(view, groups, LEADERLESS_GRACE_SECONDS);
  const slot = due.find((one) => isLeaderless(view, one, LEADERLESS_GRACE_SECONDS));
  if (waitsFor.length > 0 || !isOver || slot?.replica === undefined) {
    const others = waitsFor.length === 0 ? "" : `; waiting for ${describeSlots(view, waitsFor)}`;
    const message = `members with an old template have no leader: after ${LEADERLESS_GRACE_SECONDS} s their processes are replaced, one at a time${others}`;
    return { findings: [progress("RollingWaits", message)] };
  }
  const { uid } = slot.replica;
  const reason = `slot ${slot.index} has an old template, with which no leader is elected`;
  const step: Step = { kind: "restartSlot", slot: slot.index, replicaUid: uid, how: "delete", reason };
  const message = "no leader is elected: processes with an old template are being replaced, one at a time";
  return {
    steps: [...maybeSetTemplate(view, "members without a leader need the new template"), step],
    findings: [progress("Rolling", message)],
  };
}

/**
 * The sets of voters of which one is in force: the recorded voters, and those of a latched change that may have taken
 * effect. Before any member is recorded, all replicas that report to be members are one set.
 */
export function votersToAsk(view: View): readonly (readonly MemberId[])[] {
  const { change } = view.input.status;
  const recorded = recordedVoters(view).map(({ id }) => id);
  if (recorded.length > 0) return [recorded, ...(change?.voters === undefined ? [] : [change.voters])];
  return [orderedSlots(view).flatMap(({ report }) => (report.kind === "member" ? [report.memberId] : []))];
}

/**
 * The slots of these voters, except for slots that have the disk of another member now. Before any member is recorded,
 * every slot.
 */
function slotsOf(view: View, groups: readonly (readonly MemberId[])[]): readonly Slot[] {
  if (recordedVoters(view).length === 0) return orderedSlots(view);
  const ids = groups.flat();
  const indices = ids.map((id) => view.slotOf(id));
  return orderedSlots(view).filter((slot) => {
    const reported = reportedId(slot);
    return indices.includes(slot.index) && (reported === undefined || ids.includes(reported));
  });
}

function isMajorityLeaderless(
  view: View,
  groups: readonly (readonly MemberId[])[],
  seconds: number,
): boolean {
  const leaderless = orderedSlots(view)
    .filter((slot) => isLeaderless(view, slot, seconds))
    .map(reportedId);
  return groups.every(
    (group) => group.filter((id) => leaderless.includes(id)).length >= majority(group.length),
  );
}

/** Whether the member has reported at every reconcile, for at least `seconds`, that it knows no leader. */
export function isLeaderless(view: View, { report }: Slot, seconds: number): boolean {
  return (
    report.kind === "member" &&
    report.leaderlessSince !== undefined &&
    view.input.now - report.leaderlessSince >= seconds * 1_000
  );
}

/**
 * Whether the slot may still bring a leader: its process starts, ends, does not answer, or has answered only for a
 * short time.
 */
function isAwaited(view: View, slot: Slot): boolean {
  const { report, replica, claim } = slot;
  if (report.kind === "silent") return isNodeThere(slot) && claim?.lost !== true;
  return (
    report.kind === "member" && (replica?.deleting === true || !isLeaderless(view, slot, START_GRACE_SECONDS))
  );
}

/** A process whose claim or files were deleted, or that may not open its files again, is not restarted. */
function mayRestart({ input }: View, slot: Slot): boolean {
  const { replica, index } = slot;
  const { change } = input.status;
  if (replica === undefined || replica.deleting || !isDue(input, replica) || !isNodeThere(slot)) return false;
  const isClaimLatched = change?.kind === "DeleteClaim" && change.slot === index;
  return survivesRestart(slot) && !isClaimLatched;
}
