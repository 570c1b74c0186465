import { planRestore } from "../cli/backup/plan-restore.ts";
import { type RestorePart, readPlan } from "../cli/backup/restore-backup.ts";
import type { BackupTarget } from "../cli/backup/targets/target.types.ts";

/** The parts that a restore of the newest state passes on. */
export async function restoredParts(target: BackupTarget): Promise<readonly RestorePart[]> {
  const parts: RestorePart[] = [];
  const plan = planRestore(await target.list(), target.name);
  for await (const part of readPlan(target, plan, undefined)) parts.push(part);
  return parts;
}
