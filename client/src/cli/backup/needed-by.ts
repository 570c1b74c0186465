import { restorable } from "./restorable.ts";
import type { BackupEntry } from "./targets/backup-name.ts";

/** An increment that could not be restored any more without the chosen backups; undefined if there is none. */
export function neededBy(
  entries: readonly BackupEntry[],
  chosen: readonly BackupEntry[],
): BackupEntry | undefined {
  const leaving = new Set(chosen);
  for (const clusterId of new Set(chosen.map((entry) => entry.clusterId))) {
    const own = entries.filter((entry) => entry.clusterId === clusterId);
    const staying = own.filter((entry) => !leaving.has(entry));
    const [before, after] = [restorable(own), restorable(staying)];
    const orphan = staying.find(({ revision }) => before(revision) && !after(revision));
    if (orphan !== undefined) return orphan;
  }
  return undefined;
}
