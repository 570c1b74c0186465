import { NO_BYTES, textFromBytes } from "../mvcc/bytes.ts";
import { keyValueOf } from "../mvcc/history-records.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyRange, KeyValue } from "../mvcc/types.ts";
import type { PutOperation } from "./operation.ts";
import type { TxnMeter } from "./txn-meter.ts";

/** A state of the store that a transaction reads. */
export interface TxnState {
  /** The rows of a range in the order of their keys. Values may be missing; `load` returns them. */
  rows(range: KeyRange): Iterable<KeyValue>;
  /** Returns the row with its value. */
  load(row: KeyValue): KeyValue;
}

/**
 * The newest state with the changes of a transaction's steps. The store itself is not changed, so the results of later
 * steps can be measured before anything is applied.
 */
export class TxnDraft implements TxnState {
  readonly store: Store;
  readonly #meter: TxnMeter;
  /** The key is the store's key as Latin-1 text, which has the same order as the bytes. */
  readonly #puts = new Map<string, KeyValue>();
  /** The keys of `#puts` in ascending order, so that a range doesn't visit the puts outside of it. */
  readonly #putKeys: string[] = [];
  readonly #deleted = new Set<string>();

  constructor(store: Store, meter: TxnMeter) {
    this.store = store;
    this.#meter = meter;
  }

  *rows(range: KeyRange): Generator<KeyValue> {
    const puts = this.#putsWithin(range);
    let next = 0;
    for (const { key, state } of this.store.live(range)) {
      const text = this.#puts.size + this.#deleted.size > 0 ? textFromBytes(key) : "";
      while (next < puts.length && puts[next]![0] < text) yield puts[next++]![1];
      if (this.#deleted.has(text)) {
        // The caller doesn't count this row, which takes as much time as others.
        if (!this.#meter.scan()) return;
      } else if (!this.#puts.has(text)) yield keyValueOf(state, key, NO_BYTES);
    }
    while (next < puts.length) yield puts[next++]![1];
  }

  #putsWithin({ start, end }: KeyRange): (readonly [string, KeyValue])[] {
    if (this.#puts.size === 0) return [];
    const first = textFromBytes(start);
    if (end === undefined) {
      const put = this.#puts.get(first);
      return put === undefined ? [] : [[first, put]];
    }
    const after = end.length === 0 ? undefined : this.#putsBelow(textFromBytes(end));
    return this.#putKeys.slice(this.#putsBelow(first), after).map((text) => [text, this.#puts.get(text)!]);
  }

  #putsBelow(text: string): number {
    let low = 0;
    let high = this.#putKeys.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#putKeys[middle]! < text) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  load(row: KeyValue): KeyValue {
    const put = this.#puts.size > 0 ? this.#puts.get(textFromBytes(row.key)) : undefined;
    if (put !== undefined) return put;
    const [live] = this.store.live({ start: row.key, end: undefined });
    return live === undefined ? row : this.store.keyValue(live);
  }

  /** `before` is the current row of the key, if it exists. */
  put(operation: PutOperation, before: KeyValue | undefined): void {
    const { key, keepValue, keepLease } = operation;
    const text = textFromBytes(key);
    const modRevision = this.store.revision + 1n;
    this.#deleted.delete(text);
    if (!this.#puts.has(text)) this.#putKeys.splice(this.#putsBelow(text), 0, text);
    this.#puts.set(text, {
      key,
      value: before !== undefined && keepValue ? this.load(before).value : operation.value,
      createRevision: before?.createRevision ?? modRevision,
      modRevision,
      version: (before?.version ?? 0n) + 1n,
      lease: before !== undefined && keepLease ? before.lease : operation.lease,
    });
  }

  delete(key: Uint8Array): void {
    const text = textFromBytes(key);
    if (this.#puts.delete(text)) this.#putKeys.splice(this.#putsBelow(text), 1);
    this.#deleted.add(text);
  }
}
