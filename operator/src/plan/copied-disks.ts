import type { DiskConflict } from "../api/v1alpha1/types.ts";
import { describeSlot } from "./membership.ts";
import type { Slot } from "./observation.ts";
import { type Finding, trouble } from "./outcome.ts";
import { describeSlots, listSlots, startSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import {
  adviceFor,
  clusterIdsOf,
  givesNoStatus,
  indicesOf,
  isConfigured,
  isRefused,
  mayKeepData,
  orderedSlots,
  recordedVoters,
  reportedId,
  slotsInConflict,
  type View,
} from "./view.ts";

/**
 * Reports members whose disk is in several slots, as after a volume was cloned. The planners assume one slot for each
 * member: they would count the copy as a voter, and could remove the member whose original serves.
 */
export function explainCopiedDisks(view: View): readonly Finding[] {
  return [...copiesByMember(orderedSlots(view))].map(([id, slots]) => {
    const serving = slots.filter((slot) => slot.replica?.ready === true && !isRefused(slot));
    const danger =
      serving.length > 1
        ? "Clients can reach more than one of them, and may miss what they have written. "
        : "";
    const text = hasOneAcceptedCopy(slots)
      ? `Nothing is changed until you delete claim and pod of ${slotsOf(view, slots.filter(isRefused))}, which the other members refuse`
      : "Nothing is changed until only one of these claims is left";
    const problem = `the disks in ${slotsOf(view, slots)} are copies of one disk, that of member ${id}. ${danger}`;
    return trouble("DiskCopied", problem + adviceFor(view, "choose-copy", text));
  });
}

/**
 * Reports a leader whose disk went back to a time before other members joined. It can elect itself without them, and the
 * planners would reset their disks as those of removed members. The operator reads the leader's configuration last, so
 * a change of members between the reads can't make the leader seem outdated.
 */
export function explainOutdatedLeader(view: View): readonly Finding[] {
  const newer = joinedAfterLeader(view);
  if (newer.length === 0) return explainRefusedLeader(view);
  const leader = describeSlot(view.slotOf(view.configuration?.leader ?? ""));
  const problem = `the leader in ${leader} runs on an old copy of its disk, and does not know the newer members in ${slotsOf(view, newer)}. Clients can miss what they have written. `;
  const text =
    "Nothing is changed until you delete either claim and pod of the old copy or those of the newer members";
  return [trouble("LeaderOutdated", problem + adviceFor(view, "choose-old-or-new", text))];
}

/**
 * Reports a leader that was elected although a member refuses its disk, as when most volumes were restored from snapshots.
 * That member looks like the broken one, and may have the only copy of the newer writes.
 */
function explainRefusedLeader(view: View): readonly Finding[] {
  const newer = apartFromRefusedLeader(view);
  if (newer.length === 0) return [];
  const old = slotsOf(view, orderedSlots(view).filter(isOldCopy));
  const problem = `the leader runs on an old copy of its disk, and the only copy of newer writes may be in ${slotsOf(view, newer)}. Clients can miss what they have written. `;
  const text = `Nothing is changed until you delete either the claims and pods of the old copies, in ${old}, or those of the newer members`;
  return [trouble("LeaderOutdated", problem + adviceFor(view, "choose-old-or-new", text))];
}

/** Whether another member refuses the disk because it has gone back in time. */
export function isOldCopy({ report }: Slot): boolean {
  return report.kind === "member" && report.refused === true;
}

/** The slots of the voters that don't follow a leader whose disk is refused. The leader does not report which of them refuses it. */
function apartFromRefusedLeader(view: View): readonly Slot[] {
  const leader = view.slotHolding(view.configuration?.leader ?? "");
  if (leader === undefined || !isOldCopy(leader)) return [];
  return orderedSlots(view).filter(
    (slot) => view.voterAt(slot.index)?.active === false && mayKeepData(slot) && !isOldCopy(slot),
  );
}

/** The slots of members that have joined after the configuration of the leader, by their own report or by the status. */
function joinedAfterLeader(view: View): readonly Slot[] {
  const { configuration } = view;
  if (configuration === undefined) return [];
  const hasGoneBack = configuration.index < BigInt(view.input.status.configurationIndex ?? 0);
  const unknown = recordedVoters(view).filter(({ id }) => hasGoneBack && !isConfigured(view, id));
  return orderedSlots(view).filter((slot) => {
    const { index, report } = slot;
    if (isUnread(slot)) return mayKeepData(slot) && unknown.some(({ id }) => view.slotOf(id) === index);
    return (
      report.kind === "member" &&
      !isConfigured(view, report.memberId) &&
      (report.configurationIndex ?? 0n) > configuration.index
    );
  });
}

/**
 * The next value of `status.diskConflict`. A conflict shows only while its replicas answer. Without this record, the
 * restart of one pod would let the plan go on with the other disks. It names slots, because a claim that is restored
 * with its data has a new UID.
 */
export function diskConflictOf(view: View): DiskConflict | undefined {
  const { status } = view.input;
  if (status.recovery?.startedTime !== undefined) return undefined;
  const recorded = slotsInConflict(view);
  // An old copy can be detected only while its replica leads, so the record must outlast an election.
  const awaitsLeader = status.diskConflict?.reason === "LeaderOutdated" && view.configuration === undefined;
  if (recorded.some(isUnread) || (awaitsLeader && recorded.length > 0)) {
    return { reason: status.diskConflict!.reason, slots: indicesOf(recorded) };
  }
  if (clusterIdsOf(view.input).length > 1) return undefined;
  // Blank copies and refused copies need no record: neither has writes that the majority lacks.
  const copies = [...copiesByMember(orderedSlots(view)).values()]
    .filter((slots) => !hasOneAcceptedCopy(slots))
    .flat()
    .filter(({ report }) => report.kind === "member");
  if (copies.length > 0) return { reason: "DiskCopied", slots: indicesOf(copies) };
  const newer = [...new Set([...joinedAfterLeader(view), ...apartFromRefusedLeader(view)])];
  const leader = view.slotHolding(view.configuration?.leader ?? "");
  if (newer.length === 0 || leader === undefined) return undefined;
  return { reason: "LeaderOutdated", slots: indicesOf([leader, ...newer]) };
}

/** Starts the replicas of a recorded conflict, so that a person can compare their keys. */
export function startDisksInConflict(view: View): readonly Step[] {
  const count = Math.max(-1, ...indicesOf(slotsInConflict(view))) + 1;
  return startSlots(view, count, "the disk in this slot may have writes that the others lack");
}

/** Reports a recorded conflict that can't be checked now. */
export function explainUnreadConflict(view: View): readonly Finding[] {
  const slots = slotsInConflict(view);
  const unread = slots.filter(isUnread);
  if (unread.length === 0) return [];
  const { reason } = view.input.status.diskConflict!;
  const indices = indicesOf(slots);
  const wait = `Nothing is changed until the operator gets an answer from ${slotsOf(view, unread)}`;
  const [old, ...newer] = indices;
  const message =
    reason === "DiskCopied"
      ? `each of the disks in ${listSlots(indices)} may have writes that the others lack. ${wait}, or until only one of these disks is left`
      : `slot ${old} has led on an old copy of its disk, and ${listSlots(newer)} may have newer writes. ${wait}. If that is impossible, remove the data of either slot ${old} or ${listSlots(newer)}`;
  return [trouble(reason, message)];
}

function isUnread(slot: Slot): boolean {
  return givesNoStatus(slot) || slot.report.kind === "damaged";
}

/** Reports members that have a second process outside of the store. The operator learns of it from the refused replica. */
export function findOtherProcesses(view: View): readonly Finding[] {
  const shared = copiesByMember(orderedSlots(view));
  return orderedSlots(view).flatMap(({ index, report }) => {
    if (report.kind !== "member" || report.otherProcess === undefined || shared.has(report.memberId))
      return [];
    return [
      trouble("DiskCopied", `the other members refuse the replica in slot ${index}: ${report.otherProcess}`),
    ];
  });
}

/** Groups the slots that report the same member id. Removed members are left out, because a reset gives each disk a new id. */
export function copiesByMember(slots: readonly Slot[]): ReadonlyMap<string | undefined, readonly Slot[]> {
  const reporting = slots.filter(({ report }) => report.kind === "member" || report.kind === "blank");
  return new Map([...Map.groupBy(reporting, reportedId)].filter(([, copies]) => copies.length > 1));
}

/** Whether one of the copies is ready, and the other members refuse all the rest. */
export function hasOneAcceptedCopy(copies: readonly Slot[]): boolean {
  const accepted = copies.filter((slot) => !isRefused(slot));
  return accepted.length === 1 && accepted[0]?.replica?.ready === true;
}

function slotsOf(view: View, slots: readonly Slot[]): string {
  return describeSlots(view, indicesOf(slots));
}
