import { describeSlot } from "./membership.ts";
import type { Slot } from "./observation.ts";
import { type Finding, trouble, troubleWithAdvice } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { isConfigured, isRefused, orderedSlots, reportedId, type View } from "./view.ts";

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
    return troubleWithAdvice("DiskCopied", problem, { code: "choose-copy", text });
  });
}

/**
 * Reports a leader whose disk went back to a time before other members joined. It can elect itself without them, and the
 * planners would reset their disks as those of removed members. The operator reads the leader's configuration last, so
 * a change of members between the reads can't make the leader seem outdated.
 */
export function explainOutdatedLeader(view: View): readonly Finding[] {
  const { configuration } = view;
  if (configuration === undefined) return [];
  const newer = orderedSlots(view).filter(
    ({ report }) =>
      report.kind === "member" &&
      !isConfigured(view, report.memberId) &&
      (report.configurationIndex ?? 0n) > configuration.index,
  );
  if (newer.length === 0) return [];
  const leader = describeSlot(view.slotOf(configuration.leader ?? ""));
  const problem = `the leader in ${leader} runs on an old copy of its disk, and does not know the newer members in ${slotsOf(view, newer)}. Clients can miss what they have written. `;
  const text =
    "Nothing is changed until you delete either the claim of the old copy or those of the newer members";
  return [troubleWithAdvice("LeaderOutdated", problem, { code: "choose-old-or-new", text })];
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
  return describeSlots(
    view,
    slots.map(({ index }) => index),
  );
}
