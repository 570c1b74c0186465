import type { ScanOptions, Table } from "../storage/kv-backend.types.ts";
import { compareBytes, NO_BYTES } from "./bytes.ts";

type StoredRecord = readonly [key: Uint8Array, value: Uint8Array];

export type TableScan = (table: Table, options: ScanOptions) => Iterable<StoredRecord>;

/**
 * One pass over a table, in steps between which the table changes. It visits every record that exists all the time.
 *
 * New records mostly sort after older ones, and may be added faster than the pass reads. `rev` grows only at its end, so
 * the pass stops after the record that was last at its start. The other tables grow at many places, such as under a
 * prefix of numbered keys, so they are read backwards. That would be slow for `rev`, which is large and needs read-ahead.
 */
export class TableWalk {
  readonly table: Table;
  readonly #scan: TableScan;
  /** The key of the last visited record. */
  #position: Uint8Array | undefined;
  #lastKey: Uint8Array | undefined;

  constructor(table: Table, scan: TableScan) {
    this.table = table;
    this.#scan = scan;
  }

  /** The remaining records. The next call begins with the record at which the caller stopped. */
  *rest(): Generator<StoredRecord> {
    const reverse = this.table !== "rev";
    if (!reverse) this.#lastKey ??= this.#findLastKey();
    const range = reverse
      ? { start: NO_BYTES, end: this.#position, reverse }
      : { start: this.#position ?? NO_BYTES, end: undefined };
    for (const record of this.#scan(this.table, range)) {
      const [key] = record;
      if (this.hasPassed(key)) continue;
      yield record;
      this.#position = key;
      if (this.#wasAppended(key)) return;
    }
  }

  /** Whether the pass will not come to this key any more. */
  hasPassed(key: Uint8Array): boolean {
    if (this.#position === undefined) return false;
    const order = compareBytes(key, this.#position);
    return this.table === "rev" ? order <= 0 : order >= 0;
  }

  /** If the last page is damaged, its keys may be too low. The pass then continues, and finds the damage there. */
  #wasAppended(key: Uint8Array): boolean {
    if (this.#lastKey === undefined || compareBytes(key, this.#lastKey) <= 0) return false;
    return compareBytes(key, this.#findLastKey() ?? key) <= 0;
  }

  #findLastKey(): Uint8Array | undefined {
    const [last] = this.#scan(this.table, { start: NO_BYTES, end: undefined, reverse: true });
    return last?.[0];
  }
}
