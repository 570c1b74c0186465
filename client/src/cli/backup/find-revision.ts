import type { BackupTime } from "@rstore/proto/backup/sections";
import { BackupError, WrongKeyError } from "./backup-error.ts";
import { expectBackupsOf, placeOfCluster } from "./plan-restore.ts";
import { readHistory } from "./read-history.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";
import { withAdvice } from "./with-advice.ts";

/** Before a change, the store notes its revision if its last note is older than this. */
const SAMPLE_EVERY_MS = 10_000;

/** A note is dated before its change commits. Up to this difference, a slow commit is assumed and not a wrong clock. */
const COMMIT_MAX_MS = 10_000;

interface TimeGoal {
  readonly clusterId: string | undefined;
  readonly timeMs: number;
  readonly key: Uint8Array | undefined;
}

export interface FoundRevision {
  readonly revision: number;
  /** Set if no backup has the changes between this time and the wanted one. */
  readonly endsMs: number | undefined;
  /** Set if the revision may have later changes, because the clocks of the members differed by at least this much. */
  readonly skewMs?: number;
}

/**
 * The newest revision that the store certainly had at a time. Changes that came within seconds before the time may be
 * left out, and none after it is included if the clocks of the members agree.
 */
export async function findRevision(
  target: BackupTarget,
  entries: readonly BackupEntry[],
  { clusterId, timeMs, key }: TimeGoal,
): Promise<FoundRevision> {
  const own = expectBackupsOf(entries, target.name, clusterId);
  let reached = 0;
  let reachedMs = 0;
  let oldestMs = Number.POSITIVE_INFINITY;
  for (const entry of own) {
    if (entry.timeMs <= timeMs) {
      reached = Math.max(reached, entry.revision);
      reachedMs = Math.max(reachedMs, entry.timeMs);
    }
    oldestMs = Math.min(oldestMs, entry.timeMs);
  }
  if (reached === 0) {
    const since = `its first backup is of ${new Date(oldestMs).toISOString()}`;
    const where = placeOfCluster(entries, target.name, own);
    throw new BackupError(`${where} doesn't reach back to ${new Date(timeMs).toISOString()}: ${since}`);
  }
  const readNotes = async (entry: BackupEntry) => (await readHistory(target, entry, key)).history.notes;
  const base = own.findLast((entry) => entry.revision === reached && entry.timeMs <= timeMs)!;
  // These notes only serve to compare the clocks, so an error is ignored. A restore that needs this backup fails later.
  const baseNotes = await readNotes(base).catch(() => []);
  // The time of a backup comes from the clock of the member that served it. The times in its notes come from the
  // leader's clock. Either clock may be wrong.
  const lastChangesMs = baseNotes.findLast(({ revision }) => revision < base.revision)?.timeMs ?? 0;
  let skew = lastChangesMs > timeMs && { skewMs: lastChangesMs - base.timeMs };
  for (;;) {
    const next = own.find(
      (entry) => entry.afterRevision > 0 && entry.afterRevision <= reached && entry.revision > reached,
    );
    const isClose = timeMs - reachedMs <= SAMPLE_EVERY_MS;
    const beforeGap = { revision: reached, endsMs: isClose ? undefined : reachedMs, ...skew };
    if (next === undefined) return beforeGap;
    let notes: readonly BackupTime[];
    try {
      notes = await readNotes(next);
    } catch (cause) {
      // The encryption key may have been replaced. A later backup of the same revision shows that the store was idle.
      const wasIdle = own.some((entry) => entry.revision === reached && entry.timeMs > timeMs);
      if (cause instanceof WrongKeyError && wasIdle) return { revision: reached, endsMs: undefined, ...skew };
      throw await withAdvice(cause, target, next.name);
    }
    const found = revisionWithin(next, notes, timeMs);
    if (found === undefined) return beforeGap;
    if (reached === base.revision) skew ||= skewOfNextChange(base, notes);
    reached = Math.max(reached, found);
    if (reached < next.revision) return { revision: reached, endsMs: undefined, ...skew };
    // If the clock of the member that was read was ahead, the next one may begin before the time as well.
    reachedMs = next.timeMs;
  }
}

/** The clocks differed if the first change that a backup lacks came well before that backup, by the leader's clock. */
function skewOfNextChange(backup: BackupEntry, notes: readonly BackupTime[]): { skewMs: number } | false {
  const note = notes.findLast(({ revision }) => revision <= backup.revision);
  const skewMs = note === undefined ? 0 : backup.timeMs - note.timeMs - SAMPLE_EVERY_MS;
  return skewMs > COMMIT_MAX_MS && { skewMs };
}

/** The newest revision of an increment at a time; undefined if it doesn't tell when its first changes came. */
function revisionWithin(
  entry: BackupEntry,
  notes: readonly BackupTime[],
  timeMs: number,
): number | undefined {
  const at = notes.findLastIndex((note) => note.timeMs <= timeMs);
  const next = notes[at + 1] ?? entry;
  const last = notes[at];
  if (last === undefined) return next.revision <= entry.afterRevision ? next.revision : undefined;
  // All changes between two notes came soon after the first one. Otherwise there would be a note between them.
  return timeMs - last.timeMs < SAMPLE_EVERY_MS ? last.revision : next.revision;
}
