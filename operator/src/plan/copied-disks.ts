import type { Slot } from "./observation.ts";
import { type Finding, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { isRefused, orderedSlots, reportedId, type View } from "./view.ts";

/**
 * Reports members whose disk is in several slots, as after a volume was cloned. The planners assume one slot for each
 * member: they would count the copy as a voter, and could remove the member whose original serves.
 */
export function explainCopiedDisks(view: View): readonly Finding[] {
  return [...sharedIds(view)].map(([id, slots]) => {
    const message = `the disks in ${slotsOf(view, slots)} are copies of one disk, that of member ${id}. ${advice(view, slots)}`;
    return trouble("DiskCopied", message);
  });
}

function advice(view: View, slots: readonly Slot[]): string {
  const serving = slots.filter((slot) => slot.replica?.ready === true && !isRefused(slot));
  const refused = slots.filter(isRefused);
  if (serving.length === 1 && refused.length === slots.length - 1) {
    return `Nothing is changed until you delete claim and pod of ${slotsOf(view, refused)}, which the other members refuse`;
  }
  const danger =
    serving.length > 1
      ? "Clients can reach more than one of them, and may miss what they have written. "
      : "";
  return `${danger}Nothing is changed until only one of these claims is left`;
}

/** Reports members that also run outside of the store's slots, where only the other members see them. */
export function findOtherProcesses(view: View): readonly Finding[] {
  const shared = sharedIds(view);
  return orderedSlots(view).flatMap(({ index, report }) => {
    if (report.kind !== "member" || report.otherProcess === undefined || shared.has(report.memberId))
      return [];
    return [
      trouble("DiskCopied", `the other members refuse the replica in slot ${index}: ${report.otherProcess}`),
    ];
  });
}

/** The disks of removed members are left out, because a reset gives each of them a new id. */
function sharedIds(view: View): ReadonlyMap<string | undefined, readonly Slot[]> {
  const slots = orderedSlots(view).filter(
    ({ report }) => report.kind === "member" || report.kind === "blank",
  );
  return new Map([...Map.groupBy(slots, reportedId)].filter(([, copies]) => copies.length > 1));
}

function slotsOf(view: View, slots: readonly Slot[]): string {
  return describeSlots(
    view,
    slots.map(({ index }) => index),
  );
}
