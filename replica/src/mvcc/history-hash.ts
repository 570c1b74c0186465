import { NO_BYTES } from "./bytes.ts";
import { RollingHash, xxh32 } from "./hash.ts";
import type { Revision } from "./history.ts";
import type { HistoryRecords } from "./history-records.ts";
import { walkStates } from "./range.ts";
import { contentOffsetOf, decodeState, eventKey } from "./records.ts";
import { type StepBudget, StepMeter } from "./step-budget.ts";
import type { KeyRange, RevisionRefusal } from "./types.ts";

/** Any value would do: only a damaged store adds it to the hash. */
const STATE_BEHIND = 1;

export interface HashResult {
  readonly hash: bigint;
  readonly revision: bigint;
  readonly compactedRevision: bigint;
}

/**
 * A hash of the readable history up to a revision, like etcd's HashKV: for each key that exists at the compacted
 * revision, its newest event at or before it, in key order, and then every later event in order of revision. These are
 * the events that compaction keeps, whether or not it has removed the others yet. So members with the same data and the
 * same compacted revision have the same hash.
 *
 * Reads find a key through its state, not through its events. So a state that is missing, or older than an event of its
 * key, changes the hash, too.
 *
 * The hash is computed in steps. Entries may be applied in between, but a further compaction ends it.
 */
export class HistoryHash {
  readonly #records: HistoryRecords;
  readonly #through: number;
  readonly #compacted: number;
  readonly #compactedNow: () => number;
  readonly #hash = new RollingHash();
  /** The remaining keys at the compacted revision; undefined when they are done. */
  #keys: KeyRange | undefined;
  #next: Revision;

  constructor(records: HistoryRecords, through: number, compactedNow: () => number) {
    this.#records = records;
    this.#through = through;
    this.#compacted = compactedNow();
    this.#compactedNow = compactedNow;
    this.#keys = this.#compacted === 0 ? undefined : { start: NO_BYTES, end: NO_BYTES };
    this.#next = { main: this.#compacted + 1, sub: 0 };
  }

  /** Returns undefined if more steps are needed. After a further compaction it is refused and must be started again. */
  step(budget: StepBudget): HashResult | RevisionRefusal | undefined {
    const compactedNow = this.#compactedNow();
    if (compactedNow !== this.#compacted) {
      return { reason: "compacted", compactedRevision: BigInt(compactedNow) };
    }
    const meter = new StepMeter(budget);
    if (this.#keys !== undefined) this.#hashKeys(this.#keys, meter);
    if (this.#keys === undefined) this.#hashEvents(meter);
    if (this.#keys !== undefined || this.#next.main <= this.#through) return undefined;
    return {
      hash: this.#hash.value,
      revision: BigInt(this.#through),
      compactedRevision: BigInt(this.#compacted),
    };
  }

  #hashKeys(keys: KeyRange, meter: StepMeter): void {
    const records = this.#records;
    const revision = this.#compacted;
    this.#keys = walkStates(
      { records, revision },
      { ...keys, reverse: false },
      {
        get full() {
          return meter.spent;
        },
        visit: (_key, newest) => {
          const state = records.stateAt(decodeState(newest), revision);
          const record = state === undefined ? NO_BYTES : records.eventRecord(state.main, state.sub);
          meter.spend(record.length);
          if (state !== undefined) this.#hash.mixEvent(state, eventDigest(record));
        },
      },
    );
  }

  #hashEvents(meter: StepMeter): void {
    const end = { main: this.#through + 1, sub: 0 };
    for (const [revision, record] of this.#records.events(this.#next, end)) {
      if (meter.spent) {
        this.#next = revision;
        return;
      }
      meter.spend(record.length);
      this.#hash.mixEvent(revision, eventDigest(record));
      const newest = this.#records.newestState(eventKey(record));
      if (newest === undefined || newest.main < revision.main) this.#hash.mix(STATE_BEHIND);
    }
    this.#next = end;
  }
}

/** Covers only the content, because the pointers of the chain are not part of the history. */
function eventDigest(record: Uint8Array): number {
  return xxh32(record, contentOffsetOf(record), record.length, 0);
}
