import type { BackupEntry } from "./targets/backup-name.ts";

/** How far the backups reach, and why the last attempt failed. */
export interface FollowReport {
  /** The cluster of the newest backup. */
  readonly clusterId: string | undefined;
  /** A restore can reach the times between these two; undefined: there is no backup yet. */
  readonly oldestTime: string | undefined;
  readonly newestTime: string | undefined;
  /** The newest revision in the backups. */
  readonly revision: number | undefined;
  /** The most urgent problem: a backup fails or hangs, a restore would fail, a cluster has no backups, or a deletion fails. */
  readonly problem: string | undefined;
}

/** Remembers how far the backups of the followed store reach. */
export class FollowState {
  /** Set while the endpoints belong to several clusters, of which only one is backed up. */
  clusterProblem: string | undefined;
  /** Set while the current attempt makes no progress. */
  stallProblem: string | undefined;
  /** Set while the newest full copy has another encryption key than the increments. */
  keyProblem: string | undefined;
  /** Set while a backup that is no longer kept can't be deleted. */
  deleteProblem: string | undefined;
  /** Times of the oldest full copies, by cluster. */
  #oldestMs: ReadonlyMap<string, number> = new Map();
  #newest: { readonly clusterId: string; readonly revision: number; readonly timeMs: number } | undefined;
  #problem: string | undefined;
  /** Increments go on without full copies, but then nothing before them can be deleted. */
  #copyProblem: string | undefined;

  /** Call this with all backups whenever they are listed. */
  listed(entries: readonly BackupEntry[]): void {
    const oldestMs = new Map<string, number>();
    for (const { clusterId, afterRevision, timeMs } of entries) {
      if (afterRevision > 0) continue;
      oldestMs.set(clusterId, Math.min(timeMs, oldestMs.get(clusterId) ?? timeMs));
    }
    this.#oldestMs = oldestMs;
  }

  /** The backups have everything that the cluster had acknowledged at `timeMs`. */
  reached({ clusterId, revision }: Pick<BackupEntry, "clusterId" | "revision">, timeMs: number): void {
    this.#newest = { clusterId, revision, timeMs };
    this.#problem = undefined;
  }

  failed(problem: string): void {
    this.#problem = problem;
  }

  copied(): void {
    this.#copyProblem = undefined;
    this.keyProblem = undefined;
  }

  copyFailed(problem: string): void {
    this.#copyProblem = problem;
  }

  get report(): FollowReport {
    const newest = this.#newest;
    const oldestMs = newest && this.#oldestMs.get(newest.clusterId);
    return {
      clusterId: newest?.clusterId,
      oldestTime: oldestMs === undefined ? undefined : new Date(oldestMs).toISOString(),
      newestTime: newest && new Date(newest.timeMs).toISOString(),
      revision: newest?.revision,
      problem:
        this.stallProblem ??
        this.#problem ??
        this.#copyProblem ??
        this.keyProblem ??
        this.clusterProblem ??
        this.deleteProblem,
    };
  }
}
