import type { Slot } from "./observation.ts";
import { type Finding, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { orderedSlots, reportedId, type View } from "./view.ts";

const wayOut = "delete keys and compact the history (spec.compaction, `rstore compact REVISION`)";

/** Reports members that refuse puts, or would refuse them as leaders. They serve everything else (B11). */
export function findFullStore(view: View): readonly Finding[] {
  const fullOf = (what: "quota" | "disk"): readonly Slot[] =>
    orderedSlots(view).filter((slot) => fullness(slot) === what);
  const [quota, disk] = [fullOf("quota"), fullOf("disk")];
  const findings: Finding[] = [];
  if (disk.length > 0) {
    const leader = view.configuration?.leader;
    const isRefused = leader === undefined || disk.some((slot) => reportedId(slot) === leader);
    const what = isRefused
      ? `puts are refused because the disk is almost full: ${slotsOf(view, disk)}`
      : `the disk is almost full: ${slotsOf(view, disk)}. Puts are served as long as another member leads`;
    const message = `${what}; ${wayOut}, remove other files from the disk, or raise spec.storage.size`;
    findings.push(trouble("DiskFull", message));
  }
  if (quota.length > 0) {
    const message = `puts are refused because the store has reached its quota: ${slotsOf(view, quota)}; raise spec.limits.storeQuota, or spec.storage.size if the quota is the default (a part of it); or ${wayOut}`;
    findings.push(trouble("StoreFull", message));
  }
  return findings;
}

function fullness({ report }: Slot): "quota" | "disk" | undefined {
  return report.kind === "member" ? report.full : undefined;
}

function slotsOf(view: View, slots: readonly Slot[]): string {
  return describeSlots(
    view,
    slots.map(({ index }) => index),
  );
}
