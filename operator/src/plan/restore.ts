import { timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import { type Finding, type Outcome, progress } from "./outcome.ts";
import { restoreFailureNote } from "./slots.ts";
import type { View } from "./view.ts";

/**
 * For a new store with `spec.restoreFrom`, when all disks are blank. An empty cluster is never bootstrapped instead. The
 * restore is recorded first: from then on the process in slot 0 restores the backup before its replica starts.
 */
export function beginRestore({ input }: View): Outcome {
  const reason = "all disks are blank: the backup is restored in slot 0";
  const restore = { startedTime: timestampFromMilliseconds(input.now) };
  return {
    steps: input.status.restore === undefined ? [{ kind: "recordRestore", restore, reason }] : [],
    findings: [restoring(reason)],
  };
}

/**
 * Starts the process in slot 0 again if it does not restore the backup that the spec names now, or restores one although
 * the spec names none any more. When the restore is complete, its disk belongs to a new cluster, which is adopted like any
 * other.
 */
export function planRestore(view: View): Outcome {
  const { spec, status } = view.input;
  const slot = view.slot(0);
  const replica = slot?.replica;
  if (status.restore === undefined || replica === undefined) return {};
  if (spec.restores !== true && replica.restores === undefined) return {};
  if (slot?.report.kind !== "silent" && slot?.report.kind !== "blank") return {};
  if (replica.restores === true || replica.deleting) {
    return { findings: [restoring(`the backup is being restored in slot 0${restoreFailureNote(slot)}`)] };
  }
  const reason =
    spec.restores === true
      ? "the process starts again to restore the backup"
      : "the process starts again without a backup";
  const how = replica.ready ? "evict" : "delete";
  return {
    steps: [{ kind: "restartSlot", slot: 0, replicaUid: replica.uid, how, reason }],
    findings: [restoring(reason)],
  };
}

function restoring(message: string): Finding {
  return progress("Restoring", message);
}
