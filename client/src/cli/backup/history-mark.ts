import type { BackupTime } from "@rstore/proto/backup/sections";
import { BackupError } from "./backup-error.ts";
import type { BackupEntry } from "./targets/backup-name.ts";

/** A store that was set back, such as by a snapshot of its disk, repeats revisions with other changes under the same cluster id. */
export class OtherHistoryError extends BackupError {}

/** A backup with the mark of its revision, if that is known. */
export interface MarkedEntry extends BackupEntry {
  readonly mark?: BackupTime | undefined;
}

/**
 * Identifies the history that led to a revision. The store notes from time to time which revision it has, and the mark is
 * the last such note with a lower revision. All backups of one history have the same mark for a revision. The note with
 * the revision itself is unsuitable, because an idle store keeps updating its time.
 */
export function markOf(notes: readonly BackupTime[], revision: number): BackupTime | undefined {
  return notes.findLast((note) => note.revision < revision);
}

/** Whether the notes of an increment show that it does not continue the earlier backup. False if either lacks the mark. */
export function isOtherHistory(
  { revision, mark }: Pick<MarkedEntry, "revision" | "mark">,
  notes: readonly BackupTime[],
): boolean {
  const own = markOf(notes, revision);
  if (mark === undefined || own === undefined) return false;
  return own.revision !== mark.revision || own.timeMs !== mark.timeMs;
}

/** Compares each backup of a restore with the one before it. */
export class HistoryCheck {
  #earlier: MarkedEntry | undefined;

  /** Throws an OtherHistoryError if a restore would mix two histories. */
  add(entry: BackupEntry, notes: readonly BackupTime[]): void {
    const earlier = this.#earlier;
    this.#earlier = { ...entry, mark: markOf(notes, entry.revision) };
    if (earlier === undefined || !isOtherHistory(earlier, notes)) return;
    throw new OtherHistoryError(
      `${entry.name} does not continue ${earlier.name}: they have different histories of the store, as after a return to a snapshot of its disk. ${waysToRestore(earlier, entry)}`,
    );
  }
}

/** Names the options that restore each history. The user must choose one. */
function waysToRestore(earlier: BackupEntry, increment: BackupEntry): string {
  const time = new Date(earlier.timeMs).toISOString();
  const first = `To restore revision ${earlier.revision} of ${time}, add --without ${increment.name}`;
  const isLaterCopy = earlier.afterRevision === 0 && earlier.timeMs > increment.timeMs;
  if (!isLaterCopy) return first;
  return `${first}. To restore the other history from an earlier full copy, add --without ${earlier.name}`;
}
