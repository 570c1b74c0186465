import { type BackupTime, decodeTimes, sectionKinds } from "@rstore/proto/backup/sections";
import { openBackup } from "./open-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** The times at which the store had some of the revisions of a backup. */
export async function readNotes(
  target: BackupTarget,
  entry: BackupEntry,
  key: Uint8Array | undefined,
): Promise<readonly BackupTime[]> {
  const notes: BackupTime[] = [];
  const reader = await openBackup(target, entry, key);
  for await (const block of reader.blocks()) {
    // Sections come before all changes.
    if (block.type === "changes") break;
    notes.push(...notesIn(block));
  }
  return notes;
}

/** The notes in a section of times. Other sections have none. */
export function notesIn({ kind, data }: { readonly kind: number; readonly data: Uint8Array }): BackupTime[] {
  return kind === sectionKinds.times ? decodeTimes(data) : [];
}
