import type { BackupHeader } from "./format/header.ts";
import { BackupHistory } from "./history-mark.ts";
import { openBackup } from "./open-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** Reads only the beginning of the backup. */
export async function readHistory(
  target: BackupTarget,
  entry: BackupEntry,
  key: Uint8Array | undefined,
): Promise<{ readonly header: BackupHeader; readonly history: BackupHistory }> {
  const history = new BackupHistory();
  const reader = await openBackup(target, entry, key);
  for await (const block of reader.blocks()) {
    // Sections come before all changes.
    if (block.type === "changes") break;
    history.add(block);
  }
  return { header: reader.header, history };
}
