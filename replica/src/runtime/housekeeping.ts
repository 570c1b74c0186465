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

/** A leader whose followers were as slow as itself waits this many times longer before it compares again. */
const SHARED_STALL_FACTOR = 4;

/**
 * How far the other voters that answer have stored the log of a leader whose disk is stalled. On shared storage all
 * disks are slow at once. Another leader would be no faster then, and its election would stop reads and writes for the
 * time of several disk writes.
 */
function otherDisks(status: Status): "done" | "writing" | "as-slow" {
  const { voters } = status.configuration.configuration;
  const others = status.members.filter(
    ({ id, recentActive }) => id !== status.id && recentActive && voters.includes(id),
  );
  if (others.length === 0 || others.some(({ match }) => match === status.lastIndex)) return "done";
  return others.some(({ match }) => match > status.durableIndex) ? "writing" : "as-slow";
}

/** The periodic work of a member on its log, snapshots and disk. */
export class Housekeeping {
  readonly #parts: HousekeepingParts;
  readonly #renewal: StoreRenewal;
  readonly #logMove: LogMove;
  #nextMs = 0;
  #nextHandOverMs = 0;
  #nextStallMs = 0;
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
   * A leader whose disk is stalled transfers its leadership if another voter has stored its log, long before the
   * deadline ends the process (B12). The number of its writes in progress is bounded, so all writes of clients wait for
   * the disk. Checked at each tick while a write is in progress.
   */
  #checkStall(nowMs: number): void {
    const { config, limits, log, isLeader, handOver, writingSinceMs, failed } = this.#parts;
    const allowedMs = limits.stalledWriteTimeouts * config.electionTimeoutMs;
    const tookMs = nowMs - (writingSinceMs() ?? nowMs);
    if (tookMs < allowedMs || nowMs < this.#nextStallMs || !isLeader()) return;
    this.#nextStallMs = nowMs + allowedMs;
    const others = otherDisks(this.#parts.status());
    if (others === "as-slow") this.#nextStallMs = nowMs + SHARED_STALL_FACTOR * allowedMs;
    if (others !== "done") return;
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
