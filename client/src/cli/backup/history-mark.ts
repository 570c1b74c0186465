import {
  type BackupTime,
  decodeFingerprints,
  decodeTimes,
  type Fingerprint,
  sectionKinds,
} from "@rstore/proto/backup/sections";
import { BackupError } from "./backup-error.ts";
import { Overlap } from "./overlap.ts";
import type { BackupEntry } from "./targets/backup-name.ts";

/** A store that was set back, such as by a snapshot of its disk, repeats revisions with other changes under the same cluster id. */
export class OtherHistoryError extends BackupError {}

/** Identifies the history that led to a revision. All backups of one history agree on the parts that they both have. */
interface HistoryMark {
  /**
   * The store notes its revision every ten seconds, and this is the last note with a lower revision. The note with the
   * revision itself is unsuitable, because an idle store keeps updating its time.
   */
  readonly note: BackupTime | undefined;
  /** These tell histories apart that have diverged since the note. */
  readonly fingerprints: readonly Fingerprint[];
}

/** A backup with the mark of its revision, if that is known. */
export interface MarkedEntry extends BackupEntry {
  readonly mark?: HistoryMark | undefined;
}

/** Collects what one backup tells about the history of its store. */
export class BackupHistory {
  /** The times at which the store had some of the revisions. */
  readonly notes: BackupTime[] = [];
  readonly #fingerprints: Fingerprint[] = [];
  /** Set if the backup before this increment ends within it. It needs the changes of the increment. */
  readonly overlap: Overlap | undefined;

  constructor(overlap?: Overlap) {
    this.overlap = overlap;
  }

  /** Ignores sections of other kinds. */
  add({ kind, data }: { readonly kind: number; readonly data: Uint8Array }): void {
    if (kind === sectionKinds.times) this.notes.push(...decodeTimes(data));
    if (kind === sectionKinds.fingerprints) this.#fingerprints.push(...decodeFingerprints(data));
  }

  markOf(revision: number): HistoryMark {
    return {
      note: this.notes.findLast((note) => note.revision < revision),
      fingerprints: [...this.#fingerprints, ...(this.overlap?.fingerprints ?? [])].filter(
        (fingerprint) => fingerprint.revision === revision,
      ),
    };
  }

  /** Whether this increment does not continue the earlier backup. False if their marks have nothing to compare. */
  contradicts({ revision, mark }: Pick<MarkedEntry, "revision" | "mark">): boolean {
    if (mark === undefined) return false;
    const { note, fingerprints } = this.markOf(revision);
    if (note && mark.note && (note.revision !== mark.note.revision || note.timeMs !== mark.note.timeMs))
      return true;
    return fingerprints.some(({ count, checksum }) =>
      mark.fingerprints.some((earlier) => earlier.count === count && earlier.checksum !== checksum),
    );
  }
}

/** Compares each backup of a restore with the one before it. */
export class HistoryCheck {
  #earlier: MarkedEntry | undefined;

  /** An empty history for the next backup, which the caller fills and passes to `add`. */
  historyFor({ afterRevision }: BackupEntry): BackupHistory {
    const reached = this.#earlier?.revision ?? 0;
    return new BackupHistory(afterRevision < reached ? new Overlap(afterRevision, reached) : undefined);
  }

  /** Throws an OtherHistoryError if a restore would mix two histories. */
  add(entry: BackupEntry, history: BackupHistory): void {
    const earlier = this.#earlier;
    this.#earlier = { ...entry, mark: history.markOf(entry.revision) };
    if (earlier === undefined || !history.contradicts(earlier)) return;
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
