import type { RestorePlan } from "./plan-restore.ts";
import type { BackupEntry } from "./targets/backup-name.ts";

/** The clocks of two members that write backups at once may differ by this much without a warning. */
const SKEW_MAX_MS = 60_000;

/**
 * A warning if the plan leaves out a later full copy, because that copy has a lower revision. Backups after `untilMs` don't
 * count. A later increment alone shows only a wrong clock: increments fail while a store is behind its last backup.
 */
export function setBackWarning(
  entries: readonly BackupEntry[],
  { files }: RestorePlan,
  untilMs = Number.POSITIVE_INFINITY,
): string | undefined {
  const last = files.at(-1)!;
  const later = entries.filter(
    ({ clusterId, revision, timeMs }) =>
      clusterId === last.clusterId &&
      revision < last.revision &&
      timeMs > last.timeMs + SKEW_MAX_MS &&
      timeMs <= untilMs,
  );
  if (!later.some(({ afterRevision }) => afterRevision === 0)) return undefined;
  const { name, revision } = later.at(-1)!;
  return `warning: ${name} is newer than the backup of revision ${last.revision}, but has a lower revision. If the store was set back, such as by a snapshot of its disk, restore with --revision ${revision} for the writes since then. Ignore this warning if the clock of a member was wrong, or if that backup was made with --serializable`;
}
