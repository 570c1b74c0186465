import type { RecoveryStatus } from "../api/v1alpha1/types.ts";
import { explainUnreachableNodes } from "./explain-stuck.ts";
import { isLastOfMajority } from "./membership.ts";
import type { Report, Slot } from "./observation.ts";
import { mergeOutcomes, type Outcome, trouble } from "./outcome.ts";
import { majorityLost, recovering, warnOfDeletedData } from "./recovery.ts";
import { maybeSetTemplate } from "./rolling-change.ts";
import { describeSlots, restoreFailureNote, startSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import { givesNoStatus, orderedSlots, type View } from "./view.ts";

/** Continues a recovery. Also starts the replicas of the surviving disks, in case the store was stopped meanwhile. */
export function planStartedRecovery(view: View, recovery: RecoveryStatus): Outcome {
  const slots = recovery.disks.map(({ slot }) => slot);
  const count = Math.max(...slots) + 1;
  const steps = startSlots(view, count, "the recovery needs a process in this slot");
  const findings = explainUnreachableNodes(view, slots);
  return mergeOutcomes([{ steps }, continueRecovery(view, recovery), { findings }]);
}

/** Begins the new cluster with the chosen disk, and then resets the other disks for new members. */
function continueRecovery(view: View, recovery: RecoveryStatus): Outcome {
  const { slot: index, clusterId } = recovery;
  const slot = view.slot(index);
  const report = slot?.report;
  if (hasOldLeader(view, clusterId)) {
    return giveUp(`cluster ${clusterId} has a leader again: the recovery is given up`);
  }
  if (report?.kind === "blank")
    return giveUp(`the disk in slot ${index} is lost, too: another plan is needed`);
  if (report?.kind !== "member" || report.clusterId === clusterId) return recoverDisk(view, slot, index);
  const resets = orderedSlots(view).flatMap((other) => resetOldDisk(other, recovery));
  const unread = recovery.disks.map((disk) => disk.slot).filter((other) => givesNoStatus(view.slot(other)));
  if (resets.length + unread.length > 0 || !view.settled) {
    const waits = unread.length === 0 ? "" : `: waiting for ${describeSlots(view, unread)}`;
    return { steps: resets, findings: [recovering(`the new cluster ${report.clusterId} has begun${waits}`)] };
  }
  const reason = `cluster ${report.clusterId} goes on with the data of slot ${index}`;
  const first = { clusterId: report.clusterId, memberId: report.memberId };
  return { steps: [{ kind: "endRecovery", first, reason }], findings: [recovering(reason)] };
}

/** Whether the old cluster has a leader again. That leader can acknowledge writes which the recovery would discard. */
function hasOldLeader({ input }: View, clusterId: string): boolean {
  return input.slots.some(
    ({ report }) => report.kind === "member" && report.clusterId === clusterId && !report.leaderless,
  );
}

function giveUp(reason: string): Outcome {
  return { steps: [{ kind: "recordRecovery", recovery: undefined, reason }], findings: [recovering(reason)] };
}

/** Resets a disk only if the confirmed plan discards its data. Other disks of the old cluster are later reported as `TwoClusters`. */
function resetOldDisk({ index: slot, report }: Slot, { clusterId, disks }: RecoveryStatus): readonly Step[] {
  if (report.kind !== "member" && report.kind !== "removed") return [];
  if (report.clusterId !== clusterId) return [];
  if (report.kind === "member" && !disks.some((disk) => isAsPlanned(report, disk))) return [];
  const { memberId } = report;
  const reason = "the new cluster has begun: the data of the old one is set aside";
  const removedIndex = report.kind === "removed" ? report.removedIndex : 1n;
  return [{ kind: "resetMember", slot, memberId, clusterId, removedIndex, reason }];
}

/** Whether the disk in the plan belongs to this member, and the member's log has not grown since the plan was made. */
function isAsPlanned(report: Report & { kind: "member" }, disk: RecoveryStatus["disks"][number]): boolean {
  if (report.memberId !== disk.memberId || report.logEnd === undefined) return false;
  const { lastTerm, lastIndex } = report.logEnd;
  return (lastTerm - disk.lastTerm || lastIndex - disk.lastIndex) <= 0;
}

/** The process recovers the disk before its replica starts. */
function recoverDisk(view: View, slot: Slot | undefined, index: number): Outcome {
  const replica = slot?.replica;
  if (replica === undefined || replica.deleting || replica.restores === true) {
    const message = `the disk in slot ${index} is being recovered${restoreFailureNote(slot)}`;
    const waiting = replica?.waiting ?? "Starting";
    if (waiting === "Starting") return { findings: [recovering(message)] };
    return { findings: [recovering(message), trouble(`Pod${waiting}`, message)] };
  }
  if (slot !== undefined && isLastOfMajority(view, slot)) {
    return {
      findings: [majorityLost(["the recovery waits", ...warnOfDeletedData(view, [slot])].join(". "))],
    };
  }
  const reason = `the process starts again to recover the disk in slot ${index}`;
  return {
    steps: [
      ...maybeSetTemplate(view, reason),
      { kind: "restartSlot", slot: index, replicaUid: replica.uid, how: "delete", reason },
    ],
    findings: [recovering(reason)],
  };
}
