import { type CompactionBudget, removeCompacted } from "./compaction.ts";
import type { Revision } from "./history.ts";
import type { HistoryRecords } from "./history-records.ts";
import type { HistoryMeta } from "./meta.ts";

/** The revision at which the history is compacted, and how much of the compacted history this member has removed. */
export class CompactionProgress {
  /** Reads below this revision are refused. 0: nothing was compacted. */
  #through: number;
  #tombstonesFrom: number;
  #next: Revision;

  constructor({ compacted, tombstonesFrom, compactNext }: CompactionMeta) {
    this.#through = compacted;
    this.#tombstonesFrom = tombstonesFrom;
    this.#next = compactNext;
  }

  /** The part of the store's counters that belongs to compaction. */
  get meta(): CompactionMeta {
    return { compacted: this.#through, tombstonesFrom: this.#tombstonesFrom, compactNext: this.#next };
  }

  get through(): number {
    return this.#through;
  }

  /** Tombstones of this revision and of later ones are kept. So every member has all changes from here on. */
  get tombstonesFrom(): number {
    return this.#tombstonesFrom;
  }

  /**
   * The oldest position from which this member has every change, because compaction has not removed them yet. Reads
   * from here return the same as before the compaction.
   */
  get leftFrom(): Revision {
    const isAhead = this.#next.main >= this.#tombstonesFrom;
    return isAhead ? { main: this.#tombstonesFrom, sub: 0 } : this.#next;
  }

  /** Whether there are events to read that may have replaced others. */
  get isPending(): boolean {
    return this.#next.main <= this.#through;
  }

  /** Compacts at a later revision. `step` then removes the history. */
  begin(revision: number, keepsTombstones: boolean): void {
    const kept = this.#tombstonesFrom;
    // The tombstones that the last compaction kept are read again.
    if (kept === this.#through && this.#next.main >= kept) this.#next = { main: kept, sub: 0 };
    this.#through = revision;
    this.#tombstonesFrom = keepsTombstones ? revision : revision + 1;
  }

  /** Nothing before this position has replaced an earlier event. */
  skipTo(next: Revision): void {
    this.#next = next;
  }

  step(records: HistoryRecords, budget: CompactionBudget): void {
    const task = { through: this.#through, tombstonesFrom: this.#tombstonesFrom };
    this.#next = removeCompacted(records, this.#next, task, budget);
  }
}

type CompactionMeta = Pick<HistoryMeta, "compacted" | "tombstonesFrom" | "compactNext">;
