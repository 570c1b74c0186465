import { startTimer } from "../mvcc/step-budget.ts";
import type { Entry } from "../raft/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { Clock } from "./clock.ts";
import type { ClusterVersion } from "./cluster-version.ts";
import type { Compactor } from "./compactor.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { LogMove } from "./log-move.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";
import type { SnapshotSender } from "./snapshot-sender.ts";
import { StallCheck, type StallCheckParts } from "./stall-check.ts";
import type { StateMachine } from "./state-machine.ts";
import { StoreRenewal } from "./store-renewal.ts";

interface HousekeepingParts extends StallCheckParts {
  readonly clock: Clock;
  readonly directory: DataDirectory;
  readonly disk: DiskWatch;
  readonly machine: StateMachine;
  readonly snapshotSender: SnapshotSender;
  readonly compactor: Compactor;
  readonly clusterVersion: ClusterVersion;
  readonly random: () => number;
  readonly metrics: RuntimeMetrics;
}

/** The periodic work of a member on its log, snapshots and disk. */
export class Housekeeping {
  readonly #parts: HousekeepingParts;
  readonly #renewal: StoreRenewal;
  readonly #logMove: LogMove;
  readonly #stallCheck: StallCheck;
  #nextMs = 0;
  #nextHandOverMs = 0;
  /** Bytes written to the log since the last check of the disk. */
  #appendedBytes = 0;

  constructor(parts: HousekeepingParts) {
    this.#parts = parts;
    this.#renewal = new StoreRenewal(parts);
    this.#logMove = new LogMove(parts);
    this.#stallCheck = new StallCheck(parts);
  }

  /** The time at which `tick` has work. */
  get dueMs(): number {
    return this.#nextMs;
  }

  appended(entries: readonly Entry[]): void {
    for (const { data } of entries) this.#appendedBytes += data.length;
  }

  tick(nowMs: number): void {
    this.#stallCheck.tick(nowMs);
    if (nowMs < this.#nextMs) {
      if (this.#isEarlyCheckDue()) this.#makeRoom(nowMs);
      return;
    }
    this.#nextMs = nowMs + this.#parts.limits.housekeepingMs;
    this.#parts.snapshotSender.tick({ isDiskLow: this.#parts.disk.report.reason === "disk" });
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

  /** Verifies records in the background, including those that are never read (B7). */
  #scrub(): void {
    const { clock, directory, limits, failed, metrics } = this.#parts;
    try {
      const time = { clock, maxMs: limits.scanStepMaxMs };
      const budget = { maxRecords: limits.scrubMaxRecords, maxBytes: limits.scrubMaxBytes, time };
      const { records, passed } = directory.store.scrubStep(budget);
      metrics.scrubbedRecords.increment(records);
      if (passed) metrics.scrubPasses.increment();
      // The scrub reads `meta`, too. This check also finds missing and outdated records, and does not wait for the large tables.
      directory.store.checkMetaStep(budget);
      this.#crossCheck();
    } catch (error) {
      failed(error);
    }
  }

  #crossCheck(): void {
    const { clock, directory, limits, machine } = this.#parts;
    const isLate = startTimer({ clock, maxMs: limits.crossCheckMaxMs });
    const isSpent = (records: number): boolean => records >= limits.scrubMaxRecords || isLate();
    const step = machine.store.crossCheck.step(isSpent);
    if (step.kind === "damaged") throw directory.store.damaged(step.what);
  }

  /**
   * Removes log entries that the store on disk contains, except for a margin and entries that followers may still need.
   */
  #compactLog(): void {
    const { directory, config, limits, failed, machine, snapshotSender, disk, log: logger } = this.#parts;
    const { log } = directory;
    const durable = machine.durableAppliedIndex;
    // The log shrinks before the disk is low. Otherwise puts would be refused each time it has grown back (B11).
    const minBytes = config.logRetainedBytes / limits.tightLogShare;
    const bytes = Math.max(minBytes, Math.min(config.logRetainedBytes, disk.report.growthBytes));
    const retained = log.indexLeaving({ entries: config.logRetainedEntries, bytes });
    let through = durable - limits.compactionMarginEntries;
    if (retained < through || log.bytesAfter(through) > bytes)
      through = retained < durable ? retained : durable;
    const maxBytes = config.logPinnedMaxBytes;
    for (const pinned of snapshotSender.pinnedIndexes(Math.max(bytes, disk.report.growthBytes))) {
      if (pinned >= through || pinned + 1n < log.firstIndex()) continue;
      if (log.bytesAfter(pinned) <= maxBytes) through = pinned;
      else logger.record("snapshot.outdated", { index: pinned, maxBytes });
    }
    if (through < log.firstIndex()) return;
    log.compact(through).then(() => logger.record("log.compacted", { through }), failed);
  }

  #checkDisk(nowMs: number): void {
    const { disk, machine, failed } = this.#parts;
    disk
      .check()
      .then(() => {
        if (disk.report.state !== "ok") machine.history.endHolds();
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
