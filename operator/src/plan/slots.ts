import type { ScaleOutStatus } from "../api/v1alpha1/types.ts";
import { type Goal, isLastOfMajority } from "./membership.ts";
import type { Report, Slot } from "./observation.ts";
import { type Outcome, progress } from "./outcome.ts";
import { isMadeClaim } from "./scale-out.ts";
import type { Step } from "./step.ts";
import {
  isClaimForeign,
  isConfigured,
  membersAt,
  orderedSlots,
  recordedVoters,
  removalOf,
  slotsInConflict,
  unrecordedVoters,
  type View,
} from "./view.ts";

/** Keeps a process in every wanted slot and in every member's slot. */
export function planStarts(goal: Goal): Outcome {
  const steps = startSlots(goal.view, slotCount(goal), "the slot needs a replica");
  if (steps.length === 0) return {};
  return {
    steps,
    findings: [progress("StartingReplicas", "replicas are being started")],
  };
}

/**
 * Ends the processes in slots above the wanted ones and those of members. The step is latched, because a late request
 * could otherwise end members that were started in these slots later.
 */
export function planStops(goal: Goal): Outcome {
  const from = slotCount(goal);
  const above = goal.view.input.slots.filter(({ index, kept }) => index >= from && kept);
  if (above.length === 0) return {};
  const reason = `there are no members in slot ${from} and above`;
  return {
    proposal: {
      latch: { kind: "StopSlots", reason, slot: from },
      steps: [{ kind: "stopSlots", from, reason }],
    },
    findings: [progress("StoppingReplicas", reason)],
  };
}

function slotCount(goal: Goal): number {
  return Math.max(goal.wanted, ...memberSlots(goal.view).map((slot) => slot + 1));
}

/** Slots of configured members that have a claim or a process. */
function memberSlots(view: View): readonly number[] {
  const members = view.configuration?.members ?? [];
  return members.flatMap(({ id }) => view.slotHolding(id)?.index ?? []);
}

/** While the configuration is unknown, starts the replicas that existed before, and no new ones. */
export function planKnownProcesses(view: View): Outcome {
  const { spec, status } = view.input;
  const known = [
    ...view.input.slots.filter(({ kept }) => kept).map(({ index }) => index),
    ...(status.members ?? []).flatMap(({ slot }) => slot ?? []),
    // The status can be older than the disks, and then lists too few members.
    ...slotsWithDisks(view).filter((index) => index < spec.replicas),
    ...memberSlots(view),
    ...slotsInConflict(view).map(({ index }) => index),
  ];
  // Until a leader has reported all members, any disk may be needed to elect one.
  const isUnreported =
    view.configuration === undefined &&
    (recordedVoters(view).length === 0 || unrecordedVoters(view).size > 0);
  const slots = isUnreported ? [...known, ...slotsWithDisks(view)] : known;
  return {
    steps: startSlots(view, Math.max(-1, ...slots) + 1, "the disk in this slot may belong to a member"),
  };
}

export function slotsWithDisks(view: View): readonly number[] {
  return view.input.slots.filter(mayHaveDisk).map(({ index }) => index);
}

/** False for a process that can't be created, or that still waits for its volume. */
function mayHaveDisk({ claim, replica }: Slot): boolean {
  return claim === undefined ? replica !== undefined : claim.isEmpty !== true;
}

/** Names the slots, each with the reason why its process does not run. */
export function describeSlots(view: View, indices: readonly number[]): string {
  const slots = indices.toSorted((a, b) => a - b);
  const reasons = slots.map((index) => describeWaiting(view.slot(index)));
  const texts = slots.map((index, at) => {
    const waiting = reasons[at];
    if (waiting === undefined) return `${index}`;
    // Messages of Kubernetes are long and mostly the same for all slots.
    const isRepeated = waiting.includes(":") && reasons.indexOf(waiting) < at;
    return `${index} (${isRepeated ? "the same" : waiting})`;
  });
  // "slots 0, 1 (CrashLoop)" would seem to give the reason for both.
  const isAmbiguous = reasons.some((reason, at) => reason === undefined && reasons[at + 1] !== undefined);
  if (isAmbiguous) return texts.map((text) => `slot ${text}`).join(", ");
  return listSlots(texts);
}

export function listSlots(slots: readonly (number | string)[]): string {
  return `${slots.length === 1 ? "slot" : "slots"} ${slots.join(", ")}`;
}

/** The end of a message about a restore or a recovery, such as `: CrashLoop`. Empty unless the process is stuck or has failed. */
export function restoreFailureNote(slot: Slot | undefined): string {
  const failure = describeWaiting(slot) ?? slot?.replica?.detail;
  return failure === undefined || failure === "Starting" ? "" : `: ${failure}`;
}

/** Why the process does not run, if known. */
export function describeWaiting(slot: Slot | undefined): string | undefined {
  if (slot === undefined) return undefined;
  const { replica, claim, warning } = slot;
  if (replica === undefined) return warning === undefined ? undefined : `rejected: ${warning}`;
  const { waiting } = replica;
  // A deleted pod whose container has ended is observed as `Starting`.
  if (replica.deleting && waiting === "Starting") return undefined;
  const missing = waiting === "Unschedulable" ? claim?.missingClass : undefined;
  const detail =
    missing === undefined ? (replica.detail ?? warning) : `storage class ${missing} does not exist`;
  return waiting === undefined || detail === undefined ? waiting : `${waiting}: ${detail}`;
}

export function startSlots(view: View, count: number, reason: string): Step[] {
  const steps: Step[] = [];
  for (let slot = 0; slot < count; slot++) {
    const observed = view.slot(slot);
    if (observed?.kept === true && observed.replica !== undefined) continue;
    steps.push({ kind: "startSlot", slot, reason });
  }
  return steps;
}

/** Resets the disks of removed members, so that their slots can get new members (E6). */
export function planResets({ view, wanted }: Goal): Outcome {
  const steps = orderedSlots(view)
    .filter(({ index }) => index < wanted)
    .flatMap((slot): Step[] => {
      const { report } = slot;
      const removedIndex = removedIndexOf(view, report);
      if (report.kind === "silent" || report.kind === "damaged" || removedIndex === undefined) return [];
      const { memberId } = report;
      const clusterId = view.input.status.clusterId!;
      const reason = `member ${memberId} was removed: its slot gets a new member`;
      return [{ kind: "resetMember", slot: slot.index, memberId, clusterId, removedIndex, reason }];
    });
  return { steps };
}

/** The index at which the disk's member was removed; undefined: the disk needs no reset. */
function removedIndexOf(view: View, report: Report): bigint | undefined {
  if (report.kind === "silent" || report.kind === "damaged" || isConfigured(view, report.memberId))
    return undefined;
  if (report.kind === "removed") return report.removedIndex;
  // Without its status, the member may have a newer configuration than the leader (`explainOutdatedLeader`).
  const isLeftOut = report.kind === "member" && report.lacksStatus !== true;
  return removalOf(view, report.memberId) ?? (isLeftOut ? view.configuration?.index : undefined);
}

/**
 * Steps that are harmless even without a quorum: releases processes of nodes that are gone or out of service, and
 * replaces processes that wait for a deleted volume.
 */
export function planHopeless(view: View): Outcome {
  const steps: Step[] = [];
  for (const slot of orderedSlots(view)) {
    const { replica, node } = slot;
    if (replica === undefined || slot.report.kind !== "silent") continue;
    if (membersAt(view, slot.index).some(({ active }) => active)) continue;
    const isPlaced = replica.waiting !== "Unschedulable";
    if (isPlaced && (node.state === "gone" || node.state === "out-of-service")) {
      const reason = `the node of the process is ${node.state}`;
      steps.push({ kind: "restartSlot", slot: slot.index, replicaUid: replica.uid, how: "force", reason });
    } else if (slot.claim === undefined && !replica.ready && !replica.deleting) {
      if (isLastOfMajority(view, slot)) continue;
      const reason = "the volume of the process was deleted: restart on a new one";
      steps.push({ kind: "restartSlot", slot: slot.index, replicaUid: replica.uid, how: "delete", reason });
    }
  }
  return { steps };
}

/** Deletes claims above the wanted slots that have no member, by policy or because they were made for newcomers. */
export function planLeftoverClaims(goal: Goal, record: ScaleOutStatus | undefined): Outcome {
  const { view } = goal;
  const { whenScaled } = view.input.spec;
  const isLeft = (slot: Slot): boolean =>
    slot.index >= goal.wanted &&
    slot.claim !== undefined &&
    !slot.claim.deleting &&
    slot.replica === undefined &&
    !slot.kept &&
    !isClaimForeign(view, slot) &&
    (whenScaled === "Delete" || isMadeClaim(view, record, slot)) &&
    membersAt(view, slot.index).length === 0 &&
    view.unslotted.length === 0;
  const slot = orderedSlots(view).toReversed().find(isLeft);
  if (slot?.claim === undefined) return {};
  const reason = isMadeClaim(view, record, slot)
    ? `the volume in slot ${slot.index} belongs to a new member that never became a voter`
    : `slot ${slot.index} has no member any more, and spec.storage.whenScaled is Delete`;
  const { uid } = slot.claim;
  return {
    proposal: {
      latch: { kind: "DeleteClaim", reason, slot: slot.index, uid },
      steps: [{ kind: "deleteClaim", slot: slot.index, uid, reason }],
    },
    findings: [progress("DeletingClaims", reason)],
  };
}
