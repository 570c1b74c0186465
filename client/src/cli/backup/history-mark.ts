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
  historyFor(entry: BackupEntry): BackupHistory {
    return historyAfter(this.#earlier, entry);
  }

  /** Throws an OtherHistoryError if a restore would mix two histories. */
  add(entry: BackupEntry, history: BackupHistory): void {
    const earlier = this.#earlier;
    this.#earlier = { ...entry, mark: history.markOf(entry.revision) };
    if (earlier === undefined || !history.contradicts(earlier)) return;
    throw new OtherHistoryError(`${conflictText(earlier, entry)}. ${waysToRestore(earlier, entry)}`);
  }
}

/**
 * Compares the backups that only a restore of an older state reads. They must come in the order of their revisions. It keeps
 * only two marks, because there may be hundreds of thousands of backups.
 */
export class OlderHistoryCheck {
  #copy: MarkedEntry | undefined;
  #previous: MarkedEntry | undefined;
  /** Describes the first two backups with different histories. */
  warning: string | undefined;

  /** An empty history for the next backup, which the caller fills and passes to `add`. */
  historyFor(entry: BackupEntry): BackupHistory {
    return historyAfter(this.#before(entry), entry);
  }

  add(entry: BackupEntry, history: BackupHistory): void {
    const earlier = this.#before(entry);
    if (earlier && history.contradicts(earlier)) this.warning ??= olderWarning(earlier, entry);
    this.#previous = { ...entry, mark: history.markOf(entry.revision) };
    if (entry.afterRevision === 0) this.#copy = this.#previous;
  }

  /** The backup that a restore would read before this one. A restore prefers the last full copy. */
  #before({ afterRevision, revision }: BackupEntry): MarkedEntry | undefined {
    if (afterRevision === 0) return undefined;
    const copy = this.#copy;
    if (copy && afterRevision <= copy.revision && copy.revision < revision) return copy;
    return this.#previous?.revision === afterRevision ? this.#previous : undefined;
  }
}

function historyAfter(earlier: BackupEntry | undefined, { afterRevision }: BackupEntry): BackupHistory {
  const reached = earlier?.revision ?? 0;
  return new BackupHistory(afterRevision < reached ? new Overlap(afterRevision, reached) : undefined);
}

function conflictText(earlier: BackupEntry, increment: BackupEntry): string {
  return `${increment.name} does not continue ${earlier.name}: they have different histories of the store, as after a return to a snapshot of its disk`;
}

/** Names the options that restore each history. The user must choose one. */
function waysToRestore(earlier: BackupEntry, increment: BackupEntry): string {
  const time = new Date(earlier.timeMs).toISOString();
  const first = `To restore revision ${earlier.revision} of ${time}, add --without ${increment.name}`;
  if (!isLaterCopy(earlier, increment)) return first;
  return `${first}. To restore the other history from an earlier full copy, add --without ${earlier.name}`;
}

/** The suggested options include `--revision`, because `--without` alone would restore the newest state. */
function olderWarning(earlier: BackupEntry, increment: BackupEntry): string {
  const warning = `warning: ${conflictText(earlier, increment)}. A restore of the newest state is not affected`;
  if (!isLaterCopy(earlier, increment)) return warning;
  return `${warning}. To restore the increment from an earlier full copy, add --revision ${increment.revision} --without ${earlier.name}`;
}

function isLaterCopy(entry: BackupEntry, than: BackupEntry): boolean {
  return entry.afterRevision === 0 && entry.timeMs > than.timeMs;
}
