/** A backup in a folder or bucket. Everything except the size is in its name, so that a listing is enough. */
export interface BackupEntry {
  readonly name: string;
  readonly bytes: number;
  readonly clusterId: string;
  /** 0 for a full copy. */
  readonly afterRevision: number;
  readonly revision: number;
  /** The store had `revision` at this time, in milliseconds since 1970. */
  readonly timeMs: number;
  /**
   * Set if the file is unusable: the reason, as the rest of a sentence that begins with the file's name. Restores report the
   * file, and no new backup may depend on it.
   */
  readonly flaw?: string;
}

/** The end of the names of backups. */
export const BACKUP_SUFFIX = ".backup";

const REVISION_DIGITS = 16;
const pattern =
  /^(?<cluster>[0-9a-f]{16})-(?<revision>\d{16})-(?:full|after-(?<after>\d{16}))-(?<time>\d{8}T\d{6})\.(?<ms>\d{3})Z\.backup$/i;

/** Names sort by cluster and revision. */
export function nameOf({
  clusterId,
  afterRevision,
  revision,
  timeMs,
}: Omit<BackupEntry, "name" | "bytes">): string {
  const kind = afterRevision === 0 ? "full" : `after-${digits(afterRevision)}`;
  const time = new Date(timeMs).toISOString().replace(/[-:]/g, "");
  return `${clusterId}-${digits(revision)}-${kind}-${time}${BACKUP_SUFFIX}`;
}

function digits(revision: number): string {
  return String(revision).padStart(REVISION_DIGITS, "0");
}

/** Whether a file is a backup whose name was changed or cut off, such as by a program that made a copy. */
export function isRenamed(name: string): boolean {
  return (
    /\.backup|[0-9a-f]{16}-\d{16}-/i.test(name) &&
    !name.startsWith(".") &&
    entryFromName(name, 0) === undefined
  );
}

/** Undefined if the name is not that of a backup. Some file systems change letters to upper or lower case. */
export function entryFromName(name: string, bytes: number): BackupEntry | undefined {
  const { cluster, revision, after, time, ms } = pattern.exec(name)?.groups ?? {};
  if (cluster === undefined) return undefined;
  const iso = time!.replace(/^(....)(..)(..)T(..)(..)(..)$/i, `$1-$2-$3T$4:$5:$6.${ms}Z`);
  const timeMs = Date.parse(iso);
  if (Number.isNaN(timeMs)) return undefined;
  return {
    name,
    bytes,
    clusterId: cluster.toLowerCase(),
    afterRevision: Number(after ?? 0),
    revision: Number(revision),
    timeMs,
  };
}
