import type { BackupEntry } from "./targets/backup-name.ts";

/** A backup that is ahead by less than this hardly delays the deletion of others. */
const AHEAD_MAX_MS = 3_600_000;

/**
 * The beginning of the time to keep. It ends with the newest backup, so a clock that has gone forward deletes nothing, and
 * neither does a time without new backups.
 */
export function keptSince(entries: readonly BackupEntry[], keepMs: number, nowMs = Date.now()): number {
  const newestMs = entries.reduce((newest, { timeMs }) => Math.max(newest, timeMs), 0);
  return Math.min(nowMs, newestMs) - keepMs;
}

/**
 * The backups that no restore to `sinceMs` or later needs. For each cluster this keeps the newest usable full copy from
 * before that time, and everything after it. `isUsable` is called only for a copy that would replace other backups,
 * and also gets the backups after that copy in their order.
 *
 * The order of the backups comes from their revisions. A backup counts as no older than those before it, so a clock that
 * was wrong for a while keeps too much, and never removes the copy that later increments need.
 */
export async function outdated(
  entries: readonly BackupEntry[],
  sinceMs: number,
  isUsable: (copy: BackupEntry, later: readonly BackupEntry[]) => Promise<boolean>,
): Promise<readonly BackupEntry[]> {
  const bases = new Map<string, BackupEntry>();
  for (const clusterId of new Set(entries.map((entry) => entry.clusterId))) {
    const own = entries.filter((entry) => entry.clusterId === clusterId).sort(compare);
    const kept = own.findIndex(({ timeMs }) => timeMs > sinceMs);
    for (const entry of own.slice(1, kept === -1 ? undefined : kept).reverse()) {
      if (entry.afterRevision > 0 || !(await isUsable(entry, own.slice(own.indexOf(entry) + 1)))) continue;
      bases.set(clusterId, entry);
      break;
    }
  }
  return entries.filter((entry) => {
    const base = bases.get(entry.clusterId);
    return base !== undefined && compare(entry, base) < 0;
  });
}

/**
 * A warning if a backup has a time in the future, because `outdated` keeps everything after it. The time is not ignored:
 * this machine's clock may be the wrong one.
 */
export function futureWarning(entries: readonly BackupEntry[], nowMs = Date.now()): string | undefined {
  const [first] = entries.filter(({ timeMs }) => timeMs > nowMs + AHEAD_MAX_MS).sort(compare);
  if (first === undefined) return undefined;
  return `${first.name} has a time in the future, so --keep deletes no later backup of its cluster. Check the clocks of this machine and of the members. If the backup's time is wrong, make a new full copy, and remove the backups with future times and their increments with \`rstore backup delete PLACE NAME\``;
}

/** Backups of the same revision can differ in their users and roles. A full copy replaces an increment of its time. */
function compare(a: BackupEntry, b: BackupEntry): number {
  const isIncrement = (entry: BackupEntry): number => Math.sign(entry.afterRevision);
  return a.revision - b.revision || a.timeMs - b.timeMs || isIncrement(b) - isIncrement(a);
}
