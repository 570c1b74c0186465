import type { Logger } from "../log.ts";
import type { Status } from "../raft/status.ts";
import type { Entry } from "../raft/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { ClusterVersion } from "./cluster-version.ts";
import type { Compactor } from "./compactor.ts";
import type { ReplicaConfig } from "./config.ts";
import type { DiskWatch } from "./disk-watch.ts";
import type { RuntimeLimits } from "./limits.ts";
import { LogMove } from "./log-move.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";
import type { SnapshotSender } from "./snapshot-sender.ts";
import type { StateMachine } from "./state-machine.ts";
import { StoreRenewal } from "./store-renewal.ts";

interface HousekeepingParts {
  readonly directory: DataDirectory;
  readonly config: ReplicaConfig;
  readonly disk: DiskWatch;
  readonly limits: RuntimeLimits;
  readonly machine: StateMachine;
  readonly snapshotSender: SnapshotSender;
  readonly compactor: Compactor;
  readonly clusterVersion: ClusterVersion;
  readonly status: () => Status;
  readonly isLeader: () => boolean;
  readonly handOver: () => Promise<void>;
  /** The start of the oldest write to the log in progress; undefined if there is none. */
  readonly writingSinceMs: () => number | undefined;
  readonly random: () => number;
  readonly log: Logger;
  readonly metrics: RuntimeMetrics;
  readonly failed: (error: unknown) => void;
}

/**
 * A stalled leader stays until its write has taken this many times as long as another voter needed. On shared storage
 * all disks are slow at once, and a write can wait for the one before it. Another leader would be no faster then, and its
 * election would stop reads and writes for the time of several disk writes.
 */
const SLOWER_FACTOR = 3;

/** Election timeouts for which a stalled leader stays at most after another voter has stored its log. */
const STAY_MAX_TIMEOUTS = 6;

/** Whether another voter that answers has the whole log of this leader on its disk. */
function isStoredElsewhere(status: Status): boolean {
  const { voters } = status.configuration.configuration;
  return status.members.some(
    ({ id, recentActive, match }) =>
      id !== status.id && recentActive && voters.includes(id) && match === status.lastIndex,
  );
}

/** The periodic work of a member on its log, snapshots and disk. */
export class Housekeeping {
  readonly #parts: HousekeepingParts;
  readonly #renewal: StoreRenewal;
  readonly #logMove: LogMove;
  #nextMs = 0;
  #nextHandOverMs = 0;
  #nextStallMs = 0;
  /** The last write that another voter completed first: its start, and its age when that was noticed. */
  #overtaken: { readonly sinceMs: number; readonly afterMs: number } | undefined;
  /** Bytes written to the log since the last check of the disk. */
  #appendedBytes = 0;

  constructor(parts: HousekeepingParts) {
    this.#parts = parts;
    this.#renewal = new StoreRenewal(parts);
    this.#logMove = new LogMove(parts);
  }

  /** The time at which `tick` has work. */
  get dueMs(): number {
    return this.#nextMs;
  }

  appended(entries: readonly Entry[]): void {
    for (const { data } of entries) this.#appendedBytes += data.length;
  }

  tick(nowMs: number): void {
    this.#checkStall(nowMs);
    if (nowMs < this.#nextMs) {
      if (this.#isEarlyCheckDue()) this.#makeRoom(nowMs);
      return;
    }
    this.#nextMs = nowMs + this.#parts.limits.housekeepingMs;
    this.#parts.snapshotSender.tick();
    this.#parts.compactor.tick(nowMs);
    this.#parts.clusterVersion.tick();
    this.#logMove.tick(nowMs);
    this.#makeRoom(nowMs);
    this.#scrub();
    this.#renewal.tick(nowMs).catch(this.#parts.failed);
  }

  /** Between two regular checks a fast writer can fill a small disk (B11). */
  #isEarlyCheckDue(): boolean {
    const { disk, limits } = this.#parts;
    const { state, roomBytes } = disk.report;
    const allowedBytes = Math.max(limits.diskCheckMinBytes, roomBytes * limits.diskCheckShare);
    return state === "ok" && this.#appendedBytes > allowedBytes;
  }

  #makeRoom(nowMs: number): void {
    this.#appendedBytes = 0;
    this.#compactLog();
    this.#checkDisk(nowMs);
  }

  /**
   * A leader whose disk is stalled transfers its leadership if another voter is much faster, long before the
   * deadline ends the process (B12). The number of its writes in progress is bounded, so all writes of clients wait for
   * the disk. Checked at each tick while a write is in progress.
   */
  #checkStall(nowMs: number): void {
    const { config, limits, log, isLeader, handOver, writingSinceMs, failed } = this.#parts;
    const allowedMs = limits.stalledWriteTimeouts * config.electionTimeoutMs;
    const sinceMs = writingSinceMs() ?? nowMs;
    const tookMs = nowMs - sinceMs;
    // The comparison begins early, so that a leader with fast followers waits no longer than `allowedMs`.
    if (tookMs < allowedMs / SLOWER_FACTOR / 2 || nowMs < this.#nextStallMs || !isLeader()) return;
    if (!isStoredElsewhere(this.#parts.status())) return;
    if (this.#overtaken?.sinceMs !== sinceMs) this.#overtaken = { sinceMs, afterMs: tookMs };
    const { afterMs } = this.#overtaken;
    const stayMs = Math.min(SLOWER_FACTOR * afterMs, afterMs + STAY_MAX_TIMEOUTS * config.electionTimeoutMs);
    if (tookMs < Math.max(allowedMs, stayMs)) return;
    this.#nextStallMs = nowMs + allowedMs;
    log.record("disk.stalled", { tookMs });
    handOver().catch(failed);
  }

  /** Verifies records in the background, including those that are never read (B7). */
  #scrub(): void {
    const { directory, limits, failed, metrics } = this.#parts;
    try {
      const bounds = { maxRecords: limits.scrubMaxRecords, maxBytes: limits.scrubMaxBytes };
      const { records, passed } = directory.store.scrubStep(bounds);
      metrics.scrubbedRecords.increment(records);
      if (passed) metrics.scrubPasses.increment();
    } catch (error) {
      failed(error);
    }
  }

  /**
   * Removes log entries that the store on disk contains, except for a margin and entries that followers may still need.
   */
  #compactLog(): void {
    const { directory, config, limits, failed, machine, snapshotSender, disk, log: logger } = this.#parts;
    const { log } = directory;
    const durable = machine.durableAppliedIndex;
    // Removed entries leave free pages for new ones, which matters on a disk on which the file cannot grow.
    const bytes = disk.report.isTight
      ? config.logRetainedBytes / limits.tightLogShare
      : config.logRetainedBytes;
    const retained = log.indexLeaving({ entries: config.logRetainedEntries, bytes });
    let through = durable - limits.compactionMarginEntries;
    if (retained < through || log.bytesAfter(through) > bytes)
      through = retained < durable ? retained : durable;
    const pinned = snapshotSender.pinnedIndex();
    if (pinned !== undefined && pinned < through && log.bytesAfter(pinned) <= config.logPinnedMaxBytes) {
      through = pinned;
    }
    if (through < log.firstIndex()) return;
    log.compact(through).then(() => logger.record("log.compacted", { through }), failed);
  }

  #checkDisk(nowMs: number): void {
    const { disk, machine, failed } = this.#parts;
    disk
      .check()
      .then(() => {
        if (disk.report.state !== "ok") machine.endHistoryHolds();
        return this.#maybeHandOver(nowMs);
      })
      .catch(failed);
  }

  /** A leader whose disk is about to refuse writes transfers its leadership (B11). */
  async #maybeHandOver(nowMs: number): Promise<void> {
    const { disk, limits, isLeader, handOver } = this.#parts;
    if (disk.report.state !== "full" || nowMs < this.#nextHandOverMs || !isLeader()) return;
    this.#nextHandOverMs = nowMs + limits.fullHandOverMs;
    await handOver();
  }
}
