import type { BackupEntry } from "./targets/backup-name.ts";

/**
 * The beginning of the time to keep. It ends with the newest backup, so a clock that has gone forward deletes nothing, and
 * neither does a time without new backups.
 */
export function keptSince(entries: readonly BackupEntry[], keepMs: number, nowMs = Date.now()): number {
  const newestMs = entries.reduce((newest, { timeMs }) => Math.max(newest, timeMs), 0);
  return Math.min(nowMs, newestMs) - keepMs;
}

/**
 * The backups that no restore to `sinceMs` or later needs. For each cluster this keeps the newest full copy from before
 * that time, and everything after it.
 *
 * The order of the backups comes from their revisions. A backup counts as no older than those before it, so a clock that
 * was wrong for a while keeps too much, and never removes the copy that later increments need.
 */
export function outdated(entries: readonly BackupEntry[], sinceMs: number): readonly BackupEntry[] {
  const newestMs = new Map<string, number>();
  const bases = new Map<string, BackupEntry>();
  for (const entry of [...entries].sort(compare)) {
    const { clusterId, afterRevision, timeMs, isBrokenLink } = entry;
    const reachedMs = Math.max(timeMs, newestMs.get(clusterId) ?? timeMs);
    newestMs.set(clusterId, reachedMs);
    if (afterRevision === 0 && !isBrokenLink && reachedMs <= sinceMs) bases.set(clusterId, entry);
  }
  return entries.filter((entry) => {
    const base = bases.get(entry.clusterId);
    return base !== undefined && compare(entry, base) < 0;
  });
}

/** Backups of the same revision can differ in their users and roles. A full copy replaces an increment of its time. */
function compare(a: BackupEntry, b: BackupEntry): number {
  const isIncrement = (entry: BackupEntry): number => Math.sign(entry.afterRevision);
  return a.revision - b.revision || a.timeMs - b.timeMs || isIncrement(b) - isIncrement(a);
}
