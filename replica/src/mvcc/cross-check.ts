import { NO_BYTES } from "./bytes.ts";
import type { KeyState, Revision } from "./history.ts";
import type { HistoryRecords } from "./history-records.ts";
import { decodeEventState, decodeRevKey, decodeState, eventKey } from "./records.ts";
import { TableWalk } from "./table-walk.ts";

const tables = ["cur", "idx", "rev"] as const;
/** Limits of `checkNewest`, which blocks the event loop and may read from a cold disk. */
const NEWEST = { maxRecords: 200, maxBytes: 1024 * 1024 };

export type CrossCheckStep =
  { readonly kind: "continues" | "passed" } | { readonly kind: "damaged"; readonly what: string };

interface StoreCounters {
  /** The store's revision, or the next one while a change is unfinished. */
  readonly revision: number;
  readonly compacted: number;
  readonly liveKeys: number;
}

/**
 * Checks that the states of keys and their events agree. A checksum shows that a record is intact, but not that it is
 * missing or outdated, as after a lost write or a flipped bit in the header of a page (B7). The store may change
 * between steps.
 */
export class CrossCheck {
  readonly #records: HistoryRecords;
  readonly #counters: () => StoreCounters;
  #table = 0;
  #walk: TableWalk | undefined;
  /** The revision at which this pass began, and how many of the keys that existed then it has not found yet. */
  #pass: { readonly revision: number; unseenKeys: number } | undefined;

  constructor(records: HistoryRecords, counters: () => StoreCounters) {
    this.#records = records;
    this.#counters = counters;
  }

  /** Checks at least one record, and continues until `isSpent` or the end of a pass. A new pass follows each finished one. */
  step(isSpent: (records: number) => boolean): CrossCheckStep {
    const counters = this.#counters();
    this.#pass ??= { revision: counters.revision, unseenKeys: counters.liveKeys };
    let records = 0;
    for (; this.#table < tables.length; this.#table++) {
      const table = tables[this.#table]!;
      this.#walk ??= new TableWalk(table, (_, range) => this.#records.overlay.scan(table, range));
      for (const [key, record] of this.#walk.rest()) {
        if (records > 0 && isSpent(records)) return { kind: "continues" };
        records++;
        const what =
          table === "rev"
            ? this.#checkEvent(decodeRevKey(key), record, counters)
            : this.#checkState(decodeState(record));
        if (what !== undefined) return { kind: "damaged", what };
      }
      this.#walk = undefined;
    }
    this.#table = 0;
    this.#pass = undefined;
    return { kind: "passed" };
  }

  /**
   * Checks the newest changes, and describes the first damage. A start must call it before it applies entries: a change of an
   * outdated key or counter has a wrong result, and hides the damage.
   */
  checkNewest(): string | undefined {
    const counters = this.#counters();
    const newestFirst = { start: NO_BYTES, end: undefined, reverse: true };
    let [records, bytes] = [0, 0];
    for (const [key, record] of this.#records.overlay.scan("rev", newestFirst)) {
      const what = this.#checkEvent(decodeRevKey(key), record, counters);
      if (what !== undefined) return what;
      bytes += record.byteLength;
      if (++records === NEWEST.maxRecords || bytes >= NEWEST.maxBytes) break;
    }
    return undefined;
  }

  /** Must be called before a key is deleted, because the pass may not have reached it yet. */
  deleting(key: Uint8Array, state: KeyState): void {
    if (this.#walk?.table === "cur" && !this.#walk.hasPassed(key)) this.#count(state);
  }

  #count({ deleted, create }: KeyState): void {
    if (this.#pass !== undefined && !deleted && create <= this.#pass.revision) this.#pass.unseenKeys--;
  }

  #checkState(state: KeyState): string | undefined {
    this.#count(state);
    return this.#checkExists(state);
  }

  #checkExists({ main, sub }: Revision): string | undefined {
    return this.#records.overlay.event(main, sub) ? undefined : `a change of revision ${main} is missing`;
  }

  #checkEvent({ main, sub }: Revision, record: Uint8Array, counters: StoreCounters): string | undefined {
    const { revision, compacted } = counters;
    // With outdated counters, the entries of this change would be applied a second time.
    if (main > revision) return `it has a change of revision ${main}, but its counter is at ${revision}`;
    const newest = this.#records.newestState(eventKey(record));
    // A snapshot of etcd may lack a tombstone. The value before it then outlives its key on every member, and is no damage.
    const needsKey = main > compacted || (tables[this.#table] === "rev" && this.#pass!.unseenKeys > 0);
    if (newest === undefined ? needsKey : newest.main < main)
      return `a key that revision ${main} changed is missing or outdated`;
    const { previousMain, previousSub, version } = decodeEventState(main, sub, record);
    // An uncompacted update or delete needs the value that it replaced. A creation (version 1) replaced no value.
    const isKept = previousMain > compacted || (main > compacted && version !== 1);
    return isKept ? this.#checkExists({ main: previousMain, sub: previousSub }) : undefined;
  }
}
