import { FirstRows } from "../apply/first-rows.ts";
import type { RangeOperation, RangeResult } from "../apply/operation.ts";
import { isFiltered, isWithin } from "../apply/txn-range.ts";
import { compareBytes, keyAfter } from "../mvcc/bytes.ts";
import type { KeyRange, KeyValue, RangeQuery, RangeStep } from "../mvcc/types.ts";
import { bytesOf } from "../runtime/read-memory.ts";
import type { StateReads } from "../runtime/replica-api.ts";
import type { Answer } from "./answers.ts";
import type { RangeCounts } from "./range-counts.ts";

/** The number of keys in one turn of the event loop. */
const STEP_MAX_KEYS = 256;
/** The same if few of them are kept. With short steps, the reads of a lock's many callers would all begin, and few end in time. */
const SEARCH_STEP_MAX_KEYS = 2048;
const STEP_MAX_BYTES = 1024 * 1024;

export interface RangeReader {
  readonly state: StateReads;
  /** All callers share them. */
  readonly counts: RangeCounts;
  /** The response that the range belongs to. */
  readonly answer: Answer;
  /** Takes the first keys of a long range, step by step. The result has only the remaining ones. */
  readonly drain?: (keyValues: readonly KeyValue[]) => void;
}

/**
 * Reads a range at one revision, in several turns of the event loop. Unlike ranges in transactions, its length is not
 * limited.
 */
export async function readRange(
  reader: RangeReader,
  range: RangeOperation & { readonly revision: bigint },
): Promise<RangeResult> {
  if (range.end === undefined) return readKey(reader, range);
  const reading = new Reading(reader, range);
  if (range.countOnly)
    return { type: "range", keyValues: [], count: await reading.count(range), more: false };
  const isWhole = range.sort.by !== "key" || isFiltered(range);
  return isWhole ? reading.sorted() : reading.page();
}

/** Drains the remaining keys, too, if the response is long. The short ranges of a transaction can make it long together. */
export function drainIfLong({ answer, drain }: RangeReader, result: RangeResult): RangeResult {
  if (drain === undefined || answer.bytes < STEP_MAX_BYTES || result.keyValues.length === 0) return result;
  drain(result.keyValues);
  return { ...result, keyValues: [] };
}

function readKey(
  { state, answer }: RangeReader,
  range: RangeOperation & { readonly revision: bigint },
): RangeResult {
  const row = state.get(range.start, range.revision);
  if (row === undefined || range.countOnly || !isWithin(range, row)) {
    return { type: "range", keyValues: [], count: row === undefined ? 0 : 1, more: false };
  }
  const keyValue = range.keysOnly ? { ...row, value: NO_BYTES } : row;
  answer.take(bytesOf(keyValue), "object");
  return { type: "range", keyValues: [keyValue], count: 1, more: false };
}

const NO_BYTES = new Uint8Array(0);

class Reading {
  readonly #reader: RangeReader;
  readonly #range: RangeOperation & { readonly revision: bigint };

  constructor(reader: RangeReader, range: RangeOperation & { readonly revision: bigint }) {
    this.#reader = reader;
    this.#range = range;
  }

  /** Returns the first keys and the total number. */
  async page(): Promise<RangeResult> {
    const { start, end, limit, revision, keysOnly, sort } = this.#range;
    const { counts, state, answer, drain } = this.#reader;
    const user = state.user ?? "";
    const keyValues: KeyValue[] = [];
    const most = limit === 0 ? Number.POSITIVE_INFINITY : limit;
    let left: KeyRange | undefined = { start, end };
    let read = 0;
    while (left !== undefined && read < most) {
      if (drain !== undefined && keyValues.length > 0) drain(keyValues.splice(0));
      const maxKeys = Math.min(most - read, STEP_MAX_KEYS);
      const step = this.#step(left, { keysOnly, maxKeys, reverse: sort.descending });
      for (const keyValue of step.keyValues) {
        answer.take(bytesOf(keyValue), "object");
        keyValues.push(keyValue);
      }
      read += step.keyValues.length;
      left = step.next;
      if (left !== undefined) await answer.turn(most - read);
    }
    if (left === undefined) return { type: "range", keyValues, count: read, more: false };
    const known = counts.nearest({ start, end }, revision, user);
    const rest =
      known === undefined
        ? await this.count(left)
        : known.count - (await this.#countBetween(known.start, start)) - read;
    counts.set({ start, end }, revision, user, read + rest);
    if (!sort.descending) counts.set({ start: keyAfter(keyValues.at(-1)!.key), end }, revision, user, rest);
    return { type: "range", keyValues, count: read + rest, more: rest > 0 };
  }

  /** Returns keys that are selected by other fields than the key. */
  async sorted(): Promise<RangeResult> {
    const { start, end, limit, sort } = this.#range;
    const needsValues = sort.by === "value";
    const { answer } = this.#reader;
    const maxKeys = limit > 0 && 2 * limit <= STEP_MAX_KEYS ? SEARCH_STEP_MAX_KEYS : STEP_MAX_KEYS;
    const rows = new FirstRows(this.#range);
    let count = 0;
    let left: KeyRange | undefined = { start, end };
    while (left !== undefined) {
      const step = this.#step(left, { keysOnly: !needsValues, maxKeys, reverse: false });
      count += step.count;
      for (const row of step.keyValues) {
        if (!isWithin(this.#range, row) || !rows.add(row)) continue;
        answer.take(bytesOf(row), "row");
        if (!rows.isFull) continue;
        for (const _ of rows.sortInSteps()) if (answer.isTurnDue) await answer.turn();
        for (const dropped of rows.trim()) answer.release(bytesOf(dropped), "row");
      }
      left = step.next;
      if (left !== undefined) await answer.turn();
    }
    for (const _ of rows.sortInSteps()) if (answer.isTurnDue) await answer.turn();
    const { chosen, more } = rows.finish();
    return { type: "range", keyValues: await this.#complete(chosen), count, more };
  }

  /** Adds or removes the values of sorted rows. Empties `rows` meanwhile, so that they can be collected. */
  async #complete(rows: KeyValue[]): Promise<KeyValue[]> {
    const { answer, drain } = this.#reader;
    const keyValues: KeyValue[] = [];
    let stepKeys = 0;
    let stepBytes = 0;
    rows.reverse();
    while (rows.length > 0) {
      const row = rows.pop()!;
      const keyValue = this.#withWantedValue(row);
      answer.release(bytesOf(row), "row");
      // Old objects are collected late.
      answer.memory.add("row", bytesOf(row));
      answer.take(bytesOf(keyValue), "object");
      keyValues.push(keyValue);
      stepKeys++;
      stepBytes += bytesOf(keyValue);
      const isStepOver = stepKeys === STEP_MAX_KEYS || stepBytes >= STEP_MAX_BYTES || answer.isTurnDue;
      if (!isStepOver || rows.length === 0) continue;
      drain?.(keyValues.splice(0));
      await answer.turn(rows.length);
      stepKeys = stepBytes = 0;
    }
    return keyValues;
  }

  /** A row has its value only if it was sorted by it. */
  #withWantedValue(row: KeyValue): KeyValue {
    const { keysOnly, sort, revision } = this.#range;
    if (sort.by === "value") return keysOnly ? { ...row, value: NO_BYTES } : row;
    return keysOnly ? row : this.#reader.state.get(row.key, revision)!;
  }

  /** `end` is a key, which may be empty. In a range, an empty end is the end of the store. */
  async #countBetween(start: Uint8Array, end: Uint8Array): Promise<number> {
    return compareBytes(start, end) === 0 ? 0 : await this.count({ start, end });
  }

  async count(range: KeyRange): Promise<number> {
    const { revision } = this.#range;
    let count = 0;
    let left: KeyRange | undefined = range;
    while (left !== undefined) {
      const query = { ...left, revision, reverse: false, keysOnly: true, countOnly: true };
      const step = this.#reader.state.rangeStep({
        ...query,
        maxKeys: Number.POSITIVE_INFINITY,
        maxBytes: STEP_MAX_BYTES,
      });
      count += step.count;
      left = step.next;
      if (left !== undefined) await this.#reader.answer.turn(0);
    }
    return count;
  }

  #step(left: KeyRange, options: Pick<RangeQuery, "keysOnly" | "maxKeys" | "reverse">): RangeStep {
    return this.#reader.state.rangeStep({
      ...left,
      ...options,
      revision: this.#range.revision,
      countOnly: false,
      maxBytes: STEP_MAX_BYTES,
    });
  }
}
