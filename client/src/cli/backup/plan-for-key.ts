import { WrongKeyError } from "./backup-error.ts";
import { expectOpens } from "./open-backup.ts";
import { type Goal, planRestore, type RestorePlan } from "./plan-restore.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/**
 * Chooses the backups for a restore, as `planRestore` does. That function may choose a full copy from after the wanted
 * time, if the store was idle until then. If the copy has another encryption key, this function uses the earlier backups.
 */
export async function planForKey(
  target: BackupTarget,
  entries: readonly BackupEntry[],
  goal: Goal,
  key: Uint8Array | undefined,
): Promise<RestorePlan> {
  const best = planRestore(entries, target.name, goal);
  const { revision, timeMs } = goal;
  const copy = best.files[0]!;
  // Earlier backups may have outdated users and roles. So they replace only a copy from after the wanted time.
  if (timeMs === undefined || copy.timeMs <= timeMs || copy.revision !== revision) return best;
  if (key === undefined || !(await hasOtherKey(target, copy, key))) return best;
  const earlier = entries.filter((entry) => entry.timeMs < copy.timeMs);
  // If the earlier backups don't reach the revision, keep the first plan. Its restore then reports the wrong key.
  return planForKey(target, earlier, { ...goal, clusterId: copy.clusterId }, key).catch(() => best);
}

/** Returns false for a damaged or unreadable backup. The restore opens the backup again, and reports that error. */
async function hasOtherKey(target: BackupTarget, entry: BackupEntry, key: Uint8Array): Promise<boolean> {
  try {
    await expectOpens(target, entry, key);
    return false;
  } catch (error) {
    return error instanceof WrongKeyError;
  }
}
