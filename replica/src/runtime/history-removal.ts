import type { Store } from "../mvcc/store.ts";
import type { Clock } from "./clock.ts";
import { FlushBudget } from "./flush-budget.ts";
import type { RuntimeLimits } from "./limits.ts";

interface RemovalParts {
  readonly store: () => Store;
  readonly clock: Clock;
  /** The disk space that one flush may take. */
  readonly flushRoomBytes: () => number;
  /** The time that one flush may take. */
  readonly flushMaxMs: number;
  readonly limits: RuntimeLimits;
}

/** Removals get more costly as they scatter the free pages, so their budget grows slowly. */
const GROWTH = 1.25;

/** Removes compacted history from the store, at a pace that leaves the disk time for the log (ADR 27). */
export class HistoryRemoval {
  readonly #parts: RemovalParts;
  readonly #holds = new Set<{ readonly ended: () => void }>();
  /** In records. Each removal may read a page that is not in memory, and write one at another place. */
  readonly #budget: FlushBudget;
  /** The part of the budget that the next flush has used. */
  #spent = 0;
  #hasStepped = false;
  /** The history that writes have added during a compaction, measured in steps of compaction that are still to run. */
  #stepsOwed = 0;
  /** Records that these steps have added to the next flush. */
  #extraRemovals = 0;

  constructor(parts: RemovalParts) {
    this.#parts = parts;
    const { flushMinRemovals, flushMaxRemovals, removalExtraMs } = parts.limits;
    this.#budget = new FlushBudget({
      min: flushMinRemovals,
      max: flushMaxRemovals,
      growth: GROWTH,
      extraMs: removalExtraMs,
      totalMs: parts.flushMaxMs,
    });
  }

  /**
   * Keeps compacted history on this member's disk until the returned function is called, or until the disk needs the
   * space: then `ended` is called. Readers don't see a difference, and other members are not affected.
   */
  hold(ended: () => void): () => void {
    const hold = { ended };
    this.#holds.add(hold);
    return () => {
      this.#holds.delete(hold);
    };
  }

  /** For a disk with little space. A backup whose caller reads nothing more would fill it. */
  endHolds(): void {
    if (!this.#parts.store().compactionPending) return;
    for (const { ended } of this.#holds) ended();
    this.#holds.clear();
  }

  get #hasWork(): boolean {
    return this.#parts.store().compactionPending && this.#holds.size === 0;
  }

  /** Whether the next flush has room for a `step`. */
  get isDue(): boolean {
    return this.#hasWork && this.#spent < this.#budget.amount;
  }

  /** Whether the next flush contains a `step`. */
  get hasStepped(): boolean {
    return this.#hasStepped;
  }

  step(): void {
    const { scanStepMaxKeys: maxRecords, scanStepMaxBytes: maxBytes, scanStepMaxMs } = this.#parts.limits;
    const store = this.#parts.store();
    const maxRemovals = Math.min(maxRecords, this.#budget.amount - this.#spent);
    const time = { clock: this.#parts.clock, maxMs: scanStepMaxMs };
    const { activeRecords } = store.overlay;
    store.compactStep({ maxRecords, maxBytes, maxRemovals, time });
    // A step that only reads costs no write, and says nothing about the disk's speed.
    this.#spent += Math.min(maxRemovals, store.overlay.activeRecords - activeRecords);
    this.#hasStepped = true;
  }

  /** Counts history that writes have added. */
  added(events: number, bytes: number): void {
    const { scanStepMaxKeys, scanStepMaxBytes } = this.#parts.limits;
    if (this.#hasWork) this.#stepsOwed += events / scanStepMaxKeys + bytes / scanStepMaxBytes;
  }

  /**
   * Removes as much history as writes have added, and returns whether there was any. Writes can exceed any budget, and would
   * then fill the store. This also runs during a flush, because under load one flush follows another.
   */
  keepUp(): boolean {
    const { scanStepMaxKeys, scanStepMaxBytes, flushMinRemovals } = this.#parts.limits;
    const store = this.#parts.store();
    // A whole step at once would be too much for a slow disk with few writes.
    const minShare = Math.min(1, flushMinRemovals / scanStepMaxKeys);
    let hasRemoved = false;
    while (this.#stepsOwed >= minShare && this.#mayKeepUp && !store.overlay.full) {
      const share = Math.min(1, this.#stepsOwed);
      this.#stepsOwed -= share;
      const { activeRecords } = store.overlay;
      store.compactStep({ maxRecords: share * scanStepMaxKeys, maxBytes: share * scanStepMaxBytes });
      this.#extraRemovals += store.overlay.activeRecords - activeRecords;
      hasRemoved = true;
    }
    if (!this.#mayKeepUp) this.#stepsOwed = 0;
    return hasRemoved;
  }

  /** Removals need space before they free any. So on a nearly full disk only the budget remains (B11). */
  get #mayKeepUp(): boolean {
    const { flushRoomBytes, limits } = this.#parts;
    const removals = limits.flushMaxRemovals + this.#extraRemovals;
    return this.#hasWork && removals * limits.removalBytes < flushRoomBytes();
  }

  /** Returns a function to call with the duration of this flush. */
  flushStarts(): (tookMs: number) => void {
    // The next compaction starts with a small budget again.
    const spent = this.#hasWork ? this.#spent : 0;
    this.#spent = 0;
    this.#hasStepped = false;
    this.#extraRemovals = 0;
    return (tookMs) => this.#budget.flushed(spent, tookMs);
  }
}
