import { BackupHistory } from "./history-mark.ts";
import { openBackup } from "./open-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** Reads only the beginning of the backup. */
export async function readHistory(
  target: BackupTarget,
  entry: BackupEntry,
  key: Uint8Array | undefined,
): Promise<BackupHistory> {
  const history = new BackupHistory();
  const reader = await openBackup(target, entry, key);
  for await (const block of reader.blocks()) {
    // Sections come before all changes.
    if (block.type === "changes") break;
    history.add(block);
  }
  return history;
}
