import { BackupError } from "./backup-error.ts";
import type { BackupEntry } from "./targets/backup-name.ts";

/** The backups that lead to a state: a full copy, and the increments after it. */
export interface RestorePlan {
  readonly files: readonly BackupEntry[];
  /** Changes after this revision are left out. */
  readonly revision: number;
  /** Which changes are missing, if there are newer backups that can't be reached without them. */
  readonly gap: string | undefined;
}

export interface Goal {
  /** Undefined: the cluster with the newest backup. */
  readonly clusterId?: string | undefined;
  /** Undefined: the newest state. */
  readonly revision?: number | undefined;
  /** The time to restore. It chooses between backups of the same revision, which can differ in users and roles. */
  readonly timeMs?: number | undefined;
}

/** The backups of one cluster. */
export function backupsOf(
  entries: readonly BackupEntry[],
  clusterId: string | undefined,
): readonly BackupEntry[] {
  const newest = entries.reduce<BackupEntry | undefined>(
    (best, entry) => (best === undefined || entry.timeMs > best.timeMs ? entry : best),
    undefined,
  );
  const wanted = clusterId ?? newest?.clusterId;
  return entries.filter((entry) => entry.clusterId === wanted);
}

/** Messages name no more clusters than this. */
export const CLUSTERS_SHOWN = 10;

/** One line for each cluster that has backups, the newest first. */
export function clustersIn(entries: readonly BackupEntry[]): readonly string[] {
  const newest = new Map<string, BackupEntry>();
  for (const entry of entries) {
    const best = newest.get(entry.clusterId);
    if (best === undefined || entry.timeMs > best.timeMs) newest.set(entry.clusterId, entry);
  }
  return [...newest.values()]
    .sort((a, b) => b.timeMs - a.timeMs)
    .map(({ clusterId, revision, timeMs }) => {
      return `${clusterId}, last at ${new Date(timeMs).toISOString()} with revision ${revision}`;
    });
}

/** For each cluster, the full copy and the increments that lead to its newest state. The newest state comes first. */
export function newestChains(
  entries: readonly BackupEntry[],
  place: string,
): readonly RestorePlan["files"][] {
  const clusters = new Set(entries.map(({ clusterId }) => clusterId));
  return [...clusters]
    .map((clusterId) => backupsOf(entries, clusterId))
    .filter((own) => own.some(({ afterRevision }) => afterRevision === 0))
    .map((own) => planRestore(own, place).files)
    .filter((files) => files.every(({ flaw }) => flaw === undefined))
    .sort((a, b) => b.at(-1)!.timeMs - a.at(-1)!.timeMs);
}

/** The backups of one cluster. Throws a BackupError that names the other clusters if it has none. */
export function expectBackupsOf(
  entries: readonly BackupEntry[],
  place: string,
  clusterId: string | undefined,
): readonly BackupEntry[] {
  const own = backupsOf(entries, clusterId);
  if (own.length > 0) return own;
  if (entries.length === 0 && /^s3:\/\/.*\/.*\.(?:backup|db)$/.test(place)) {
    throw new BackupError(
      `there is no backup below the prefix ${place}/. In S3, give the prefix of the backups, not one object. To use a single object, download it first`,
    );
  }
  const whose = clusterId === undefined ? "" : ` of cluster ${clusterId}`;
  const others = clustersIn(entries).slice(0, CLUSTERS_SHOWN);
  const list = others.length === 0 ? "" : [". It has backups of:", ...others].join("\n  ");
  throw new BackupError(`${place} has no backup${whose}${list}`);
}

/** The name of a place in a message that is only true of one cluster's backups. */
export function placeOfCluster(
  entries: readonly BackupEntry[],
  place: string,
  own: readonly BackupEntry[],
): string {
  return own.length === entries.length ? place : `${place} (only cluster ${own[0]!.clusterId})`;
}

/** Chooses the backups for a revision. Throws a BackupError that names what is missing. */
export function planRestore(entries: readonly BackupEntry[], place: string, goal: Goal = {}): RestorePlan {
  const own = expectBackupsOf(entries, place, goal.clusterId);
  const where = placeOfCluster(entries, place, own);
  const wanted = goal.revision ?? Number.POSITIVE_INFINITY;
  const copies = own
    .filter(({ afterRevision }) => afterRevision === 0)
    .sort((a, b) => (isFurther(a, b, goal) ? -1 : 1));
  const full = copies.find(({ revision }) => revision <= wanted);
  if (full === undefined) throw noCopy(copies, where, wanted);
  const files = followFrom(full, own, goal);
  const reached = files.at(-1)!.revision;
  const later = own.find(({ afterRevision }) => afterRevision > reached);
  const nextCopy = copies.findLast(({ revision }) => revision > reached);
  const gapEnd = Math.min(
    later?.afterRevision ?? Number.POSITIVE_INFINITY,
    nextCopy?.revision ?? Number.POSITIVE_INFINITY,
  );
  const gap =
    gapEnd === Number.POSITIVE_INFINITY
      ? undefined
      : `the changes between ${reached} and ${gapEnd} are missing`;
  if (goal.revision === undefined) return { files, revision: reached, gap };
  if (reached >= goal.revision) return { files, revision: goal.revision, gap: undefined };
  const next = nextCopy === undefined ? "" : `. The next full copy is of ${stateText(nextCopy)}`;
  throw new BackupError(
    `${where} leads up to revision ${reached}, and ${gap ?? "nothing after it"}: revision ${wanted} can't be restored${next}`,
  );
}

/**
 * A full copy and the increments that lead from it to a revision. Each one is the increment that leads furthest, because
 * they may overlap. There may be hundreds of thousands.
 */
function followFrom(full: BackupEntry, entries: readonly BackupEntry[], goal: Goal): BackupEntry[] {
  const { revision: wanted = Number.POSITIVE_INFINITY } = goal;
  const increments = entries
    .filter(({ afterRevision }) => afterRevision > 0)
    .sort((a, b) => a.afterRevision - b.afterRevision);
  const files = [full];
  let last = full;
  let furthest = full;
  /** Increments before this place are compared with the furthest one. */
  let seen = 0;
  while (last.revision < wanted) {
    for (; seen < increments.length && increments[seen]!.afterRevision <= last.revision; seen++) {
      if (isFurther(increments[seen]!, furthest, goal)) furthest = increments[seen]!;
    }
    if (furthest.revision <= last.revision) break;
    files.push(furthest);
    last = furthest;
  }
  // The users and roles of the last file count.
  const newest = increments.reduce(
    (best, entry) => (entry.revision === last.revision && isFurther(entry, best, goal) ? entry : best),
    last,
  );
  if (newest !== last) files.push(newest);
  return files;
}

/** Of equal revisions, the last one before the time of the goal leads furthest, and then the first one after it. */
export function isFurther(
  entry: BackupEntry,
  than: BackupEntry,
  { timeMs: wantedMs = Number.POSITIVE_INFINITY }: Goal,
): boolean {
  const rank = ({ timeMs }: BackupEntry): number => (timeMs <= wantedMs ? timeMs : -timeMs);
  return entry.revision > than.revision || (entry.revision === than.revision && rank(entry) > rank(than));
}

function noCopy(copies: readonly BackupEntry[], place: string, wanted: number): BackupError {
  const oldest = copies.at(-1);
  if (oldest === undefined) {
    return new BackupError(
      place.endsWith(".backup")
        ? `${place} is an increment, which needs the backups before it: give the folder that has all of them`
        : `${place} has only increments: the full copy before them is missing`,
    );
  }
  return new BackupError(
    `the oldest full copy in ${place} is of ${stateText(oldest)}: revision ${wanted} can't be restored`,
  );
}

function stateText({ revision, timeMs }: BackupEntry): string {
  return `revision ${revision} (${new Date(timeMs).toISOString()})`;
}
