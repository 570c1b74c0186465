import { type AppliedEntry, Applier } from "../apply/applier.ts";
import type { Logger } from "../log.ts";
import type { Store } from "../mvcc/store.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import type { Entry } from "../raft/types.ts";
import type { DurableStore } from "../storage/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";

interface StateMachineParts {
  readonly store: DurableStore;
  readonly clock: Clock;
  readonly flushBytes: number;
  /** The disk space that one flush may take. */
  readonly flushRoomBytes: () => number;
  readonly flushIntervalMs: number;
  /** A slower flush is logged. */
  readonly slowFlushMs: number;
  readonly log?: Logger;
  readonly clusterId: bigint;
  /** The last index of the log at the start. */
  readonly logLastIndex: bigint;
  /** The lowest term whose state hashes are compared. */
  readonly comparedFromTerm?: () => bigint;
  readonly failed: (error: unknown) => void;
  /** Called after a flush, when there is room for more changes. */
  readonly flushed: () => void;
  readonly metrics: RuntimeMetrics;
  readonly limits: RuntimeLimits;
}

/** The applier, and the flushes of its changes to disk. */
export class StateMachine {
  readonly #parts: StateMachineParts;
  #applier: Applier;
  #flushing: Promise<void> | undefined;
  #dirtySinceMs: number | undefined;
  /** Set while the store is being replaced. Nothing may be committed then. */
  #paused = false;
  readonly #historyHolds = new Set<{ readonly ended: () => void }>();
  /** Records of compacted history that the next flush may still remove. */
  #removalsLeft = 0;
  /** The history that writes have added during a compaction, measured in steps of compaction that are still to run. */
  #stepsOwed = 0;
  /** Records that these steps have added to the next flush. */
  #extraRemovals = 0;

  constructor(parts: StateMachineParts) {
    this.#parts = parts;
    this.#removalsLeft = parts.limits.flushMaxRemovals;
    this.#applier = this.#load();
  }

  #load(): Applier {
    const { store, clusterId, logLastIndex, comparedFromTerm, limits } = this.#parts;
    const { deleteStepMaxKeys } = limits;
    const applier = new Applier({
      backend: store,
      clusterId,
      decodeConfiguration,
      comparedAfter: logLastIndex,
      comparedFromTerm,
      deleteStepMaxKeys,
    });
    const damage = applier.store.crossCheck.checkNewest();
    if (damage !== undefined) throw store.damaged(damage);
    return applier;
  }

  /** Called after the installation of a snapshot has replaced the store. */
  reload(): void {
    this.#applier = this.#load();
    this.#dirtySinceMs = undefined;
    this.#paused = false;
  }

  get applier(): Applier {
    return this.#applier;
  }

  get store(): Store {
    return this.#applier.store;
  }

  get appliedIndex(): bigint {
    return this.#applier.appliedIndex;
  }

  get isWithinEntry(): boolean {
    return this.#applier.isWithinEntry;
  }

  get durableAppliedIndex(): bigint {
    return this.#applier.durableAppliedIndex;
  }

  /**
   * Keeps compacted history on this member's disk until the returned function is called, or until the disk needs the
   * space: then `ended` is called. Readers don't see a difference, and other members are not affected.
   */
  holdHistory(ended: () => void): () => void {
    const hold = { ended };
    this.#historyHolds.add(hold);
    return () => {
      this.#historyHolds.delete(hold);
    };
  }

  /** For a disk with little space. A backup whose caller reads nothing more would fill it. */
  endHistoryHolds(): void {
    if (!this.store.compactionPending) return;
    for (const { ended } of this.#historyHolds) ended();
    this.#historyHolds.clear();
  }

  get #hasRemovableHistory(): boolean {
    return this.store.compactionPending && this.#historyHolds.size === 0;
  }

  /** Each removal may read a page that is not in memory, so a flush has few of them and doesn't take long. */
  get #removesHistory(): boolean {
    return this.#hasRemovableHistory && this.#removalsLeft > 0;
  }

  canApply(): boolean {
    return !this.#applier.overlayFull;
  }

  /** Returns undefined if the entry needs another step. */
  apply(entry: Entry): AppliedEntry | undefined {
    const { clock, metrics, limits, log } = this.#parts;
    const startMs = clock.nowMs();
    const compactedBefore = this.store.compactedRevision;
    const { overlay } = this.store;
    const { activeEvents, activeBytes } = overlay;
    const applied = this.#applier.applyStep(entry);
    if (this.#hasRemovableHistory) {
      this.#stepsOwed +=
        (overlay.activeEvents - activeEvents) / limits.scanStepMaxKeys +
        (overlay.activeBytes - activeBytes) / limits.scanStepMaxBytes;
    }
    if (this.store.compactedRevision !== compactedBefore) metrics.compactions.increment();
    const tookMs = clock.nowMs() - startMs;
    metrics.applyDuration.observe(tookMs / 1000);
    if (tookMs >= limits.slowApplyMs) log?.record("apply.slow", { index: entry.index, tookMs });
    this.#dirtySinceMs ??= startMs;
    return applied;
  }

  /** The time at which `tick` has work. The end of a flush calls `flushed` instead. */
  dueMs(nowMs: number): number {
    const { limits } = this.#parts;
    if (this.#flushing !== undefined || this.#paused) return Number.POSITIVE_INFINITY;
    if (this.#removesHistory) return nowMs + limits.tickMs;
    return this.#dirtySinceMs === undefined ? Number.POSITIVE_INFINITY : this.#dirtySinceMs + this.#waitMs;
  }

  /** How long changes wait for a flush. Each flush removes little history, so a long interval would keep a store full. */
  get #waitMs(): number {
    const { flushIntervalMs, limits } = this.#parts;
    const hasRemovals = this.#removalsLeft < limits.flushMaxRemovals;
    return hasRemovals ? Math.min(flushIntervalMs, limits.removalFlushMaxMs) : flushIntervalMs;
  }

  /** Starts a flush if there are enough changes or they have waited long enough, and removes some compacted history. */
  tick(nowMs: number): void {
    const { flushBytes, flushRoomBytes, limits } = this.#parts;
    if (this.#paused) return;
    this.#keepUpWithWrites(nowMs);
    if (this.#flushing !== undefined) return;
    if (this.#removesHistory) {
      const maxRecords = Math.min(limits.scanStepMaxKeys, this.#removalsLeft);
      this.#removalsLeft -= maxRecords;
      this.store.compactStep({ maxRecords, maxBytes: limits.scanStepMaxBytes });
      this.#dirtySinceMs ??= nowMs;
    }
    if (this.#dirtySinceMs === undefined) return;
    // A large value needs adjacent free pages. If the store has none, its file grows, so the disk must have room for
    // the flush.
    const enoughBytes = Math.min(flushBytes, flushRoomBytes());
    // A full overlay stops applying, so it never reaches a larger `flushBytes`.
    const isEnough = this.store.overlay.activeBytes >= enoughBytes || this.#applier.overlayFull;
    if (isEnough || nowMs - this.#dirtySinceMs >= this.#waitMs) void this.#startFlush();
  }

  /**
   * Removes as much compacted history as writes have added. Writes can exceed any fixed pace, and would then fill the store.
   * This also runs during a flush, because under load one flush follows another.
   */
  #keepUpWithWrites(nowMs: number): void {
    const { scanStepMaxKeys, scanStepMaxBytes } = this.#parts.limits;
    while (this.#stepsOwed >= 1 && this.#mayKeepUp && !this.#applier.overlayFull) {
      this.#stepsOwed -= 1;
      const { activeRecords } = this.store.overlay;
      this.store.compactStep({ maxRecords: scanStepMaxKeys, maxBytes: scanStepMaxBytes });
      this.#extraRemovals += this.store.overlay.activeRecords - activeRecords;
      this.#dirtySinceMs ??= nowMs;
    }
    if (!this.#mayKeepUp) this.#stepsOwed = 0;
  }

  /** Removals need space before they free any. So on a nearly full disk only the fixed pace remains (B11). */
  get #mayKeepUp(): boolean {
    const { flushRoomBytes, limits } = this.#parts;
    const removals = limits.flushMaxRemovals + this.#extraRemovals;
    return this.#hasRemovableHistory && removals * limits.removalBytes < flushRoomBytes();
  }

  /** Writes everything to disk. No more is written until `reload`. */
  async pause(): Promise<void> {
    await this.flush();
    this.#paused = true;
  }

  /** Resolves when everything that is applied now is durable. Rejects if the disk failed. */
  async flush(): Promise<void> {
    while (this.#flushing !== undefined || this.#dirtySinceMs !== undefined) {
      await (this.#flushing ?? this.#startFlush());
    }
  }

  #startFlush(): Promise<void> {
    const { store, failed, flushed, clock, metrics, log, slowFlushMs, limits } = this.#parts;
    const applier = this.#applier;
    this.#dirtySinceMs = undefined;
    this.#removalsLeft = limits.flushMaxRemovals;
    this.#extraRemovals = 0;
    const batch = applier.freeze();
    if (batch === undefined) return Promise.resolve();
    const startMs = clock.nowMs();
    this.#flushing = store.commit(batch.writes).then(() => {
      applier.release();
      this.#flushing = undefined;
      const tookMs = clock.nowMs() - startMs;
      metrics.storeFlushDuration.observe(tookMs / 1000);
      if (tookMs >= slowFlushMs) log?.record("flush.slow", { target: "store", tookMs, entries: undefined });
      flushed();
    });
    this.#flushing.catch(failed);
    return this.#flushing;
  }
}
