import { type AppliedEntry, Applier } from "../apply/applier.ts";
import type { Logger } from "../log.ts";
import type { Store } from "../mvcc/store.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import type { Entry } from "../raft/types.ts";
import type { DurableStore } from "../storage/types.ts";
import type { Clock } from "./clock.ts";
import { FlushBudget } from "./flush-budget.ts";
import { HistoryRemoval } from "./history-removal.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";

interface StateMachineParts {
  readonly store: DurableStore;
  readonly clock: Clock;
  readonly flushBytes: number;
  /** The disk space that one flush may take. */
  readonly flushRoomBytes: () => number;
  readonly flushIntervalMs: number;
  /** A flush that takes this long ends the process. */
  readonly diskDeadlineMs: number;
  /** A member that catches up has a backlog of entries, and no callers that wait for them. */
  readonly isCaughtUp: () => boolean;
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

/** Applying waits while the budget of bytes is spent, so it grows quickly. */
const BYTES_GROWTH = 2;

/** The applier, and the flushes of its changes to disk. */
export class StateMachine {
  readonly history: HistoryRemoval;
  readonly #parts: StateMachineParts;
  /** In bytes of the overlay, while the member catches up. */
  readonly #budget: FlushBudget;
  #applier: Applier;
  #flushing: Promise<void> | undefined;
  #dirtySinceMs: number | undefined;
  /** Set while the store is being replaced. Nothing may be committed then. */
  #paused = false;

  constructor(parts: StateMachineParts) {
    this.#parts = parts;
    const { clock, flushRoomBytes, diskDeadlineMs, limits } = parts;
    const flushMaxMs = diskDeadlineMs * limits.flushDeadlineShare;
    this.history = new HistoryRemoval({ store: () => this.store, clock, flushRoomBytes, flushMaxMs, limits });
    this.#budget = new FlushBudget({
      min: limits.flushMinBytes,
      max: Number.POSITIVE_INFINITY,
      growth: BYTES_GROWTH,
      extraMs: limits.flushExtraMs,
      totalMs: flushMaxMs,
    });
    this.#applier = this.#load();
  }

  #load(): Applier {
    const { store, clock, clusterId, logLastIndex, comparedFromTerm, limits } = this.#parts;
    const { deleteStepMaxKeys } = limits;
    const applier = new Applier({
      backend: store,
      clusterId,
      decodeConfiguration,
      comparedAfter: logLastIndex,
      comparedFromTerm,
      deleteStepMaxKeys,
      stepTime: { clock, maxMs: limits.applyTurnMaxMs },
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

  canApply(): boolean {
    if (this.#applier.overlayFull) return false;
    return this.#parts.isCaughtUp() || this.store.overlay.activeBytes < this.#budget.amount;
  }

  /** Returns undefined if the entry needs another step. */
  apply(entry: Entry): AppliedEntry | undefined {
    const { clock, metrics, limits, log } = this.#parts;
    const startMs = clock.nowMs();
    const compactedBefore = this.store.compactedRevision;
    const { overlay } = this.store;
    const { activeEvents, activeBytes } = overlay;
    const applied = this.#applier.applyStep(entry);
    this.history.added(overlay.activeEvents - activeEvents, overlay.activeBytes - activeBytes);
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
    if (this.history.isDue) return nowMs + limits.tickMs;
    return this.#dirtySinceMs === undefined ? Number.POSITIVE_INFINITY : this.#dirtySinceMs + this.#waitMs;
  }

  /** How long changes wait for a flush. Each flush removes little history, so a long interval would keep a store full. */
  get #waitMs(): number {
    const { flushIntervalMs, limits } = this.#parts;
    return this.history.hasStepped ? Math.min(flushIntervalMs, limits.removalFlushMaxMs) : flushIntervalMs;
  }

  /** Starts a flush if there are enough changes or they have waited long enough, and removes some compacted history. */
  tick(nowMs: number): void {
    const { flushBytes, flushRoomBytes } = this.#parts;
    if (this.#paused) return;
    if (this.history.keepUp()) this.#dirtySinceMs ??= nowMs;
    if (this.#flushing !== undefined) return;
    if (this.history.isDue) {
      this.history.step();
      this.#dirtySinceMs ??= nowMs;
    }
    if (this.#dirtySinceMs === undefined) return;
    // A large value needs adjacent free pages. If the store has none, its file grows, so the disk must have room for
    // the flush.
    const enoughBytes = Math.min(flushBytes, flushRoomBytes());
    // Once applying has stopped, the overlay never reaches a larger `flushBytes`.
    const isEnough = this.store.overlay.activeBytes >= enoughBytes || !this.canApply();
    if (isEnough || nowMs - this.#dirtySinceMs >= this.#waitMs) void this.#startFlush();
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
    const { store, failed, flushed, clock, metrics, log, slowFlushMs } = this.#parts;
    const applier = this.#applier;
    this.#dirtySinceMs = undefined;
    const removalsFlushed = this.history.flushStarts();
    const batch = applier.freeze();
    if (batch === undefined) return Promise.resolve();
    const startMs = clock.nowMs();
    this.#flushing = store.commit(batch.writes).then(() => {
      applier.release();
      this.#flushing = undefined;
      const tookMs = clock.nowMs() - startMs;
      this.#budget.flushed(batch.bytes, tookMs);
      removalsFlushed(tookMs);
      metrics.storeFlushDuration.observe(tookMs / 1000);
      if (tookMs >= slowFlushMs) log?.record("flush.slow", { target: "store", tookMs, entries: undefined });
      flushed();
    });
    this.#flushing.catch(failed);
    return this.#flushing;
  }
}
