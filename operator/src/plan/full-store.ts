import type { Report, Slot } from "./observation.ts";
import { type Finding, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { adviceFor, orderedSlots, reportedId, type View } from "./view.ts";

const wayOut = "delete keys and compact the history (spec.compaction, `rstore compact REVISION`)";

/** Shortages of a disk that still has room for puts. */
const shortages: readonly (readonly [(report: Report & { kind: "member" }) => boolean, string])[] = [
  [
    (report) => report.isOutOfInodes === true,
    "the disk has no free inodes (df -i), so the replica ends when its log needs a new file",
  ],
  [
    (report) => report.lacksSnapshotRoom === "create",
    "the disk has no room to create the snapshot that another member needs",
  ],
  [
    (report) => report.lacksSnapshotRoom === "receive",
    "the disk has no room for the snapshot that its member needs",
  ],
];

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
    findings.push(diskFull(view, `${what}; ${wayOut}, `));
  }
  if (quota.length > 0) {
    const message = `puts are refused because the store has reached its quota: ${slotsOf(view, quota)}; raise spec.limits.storeQuota, or spec.storage.size if the quota is the default (a part of it); or ${wayOut}`;
    findings.push(trouble("StoreFull", message));
  }
  return findings;
}

/** Reports disks that have room for puts, but no free inodes or no room for a snapshot. */
export function findDiskShortages(view: View): readonly Finding[] {
  return shortages.flatMap(([applies, problem]) => {
    const slots = orderedSlots(view).filter(({ report }) => report.kind === "member" && applies(report));
    if (slots.length === 0) return [];
    return [diskFull(view, `${problem}: ${slotsOf(view, slots)}; `)];
  });
}

function diskFull(view: View, before: string): Finding {
  const advice = adviceFor(view, "enlarge-disk", "raise spec.storage.size");
  return trouble("DiskFull", `${before}remove other files from the disk, or ${advice}`);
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
