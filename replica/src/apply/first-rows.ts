import { compareBytes } from "../mvcc/bytes.ts";
import type { KeyValue } from "../mvcc/types.ts";
import type { RangeOperation, SortTarget } from "./operation.ts";
import { sortInSteps } from "./sort-in-steps.ts";

type Order = Pick<RangeOperation, "sort" | "limit">;

interface Selection {
  readonly chosen: KeyValue[];
  /** Whether there were more rows than the limit. */
  readonly more: boolean;
}

/** Selects the first rows of a sorted range. Equal rows stay in the order in which they were added. */
export class FirstRows {
  readonly #limit: number;
  readonly #compare: (a: KeyValue, b: KeyValue) => number;
  readonly #rows: KeyValue[] = [];
  /** The last row within the limit when rows were last dropped. Only rows before it can be chosen. */
  #last: KeyValue | undefined;

  constructor({ sort: { by, descending }, limit }: Order) {
    this.#limit = limit > 0 ? limit : Number.POSITIVE_INFINITY;
    this.#compare = descending ? (a, b) => compareRows(b, a, by) : (a, b) => compareRows(a, b, by);
  }

  /** Returns whether the row is kept for now. */
  add(row: KeyValue): boolean {
    if (this.#last !== undefined && this.#compare(row, this.#last) >= 0) return false;
    this.#rows.push(row);
    return true;
  }

  /** Whether the rows beyond the limit are as many as those within it. */
  get isFull(): boolean {
    return this.#rows.length >= 2 * this.#limit;
  }

  /** This or `sortInSteps` must precede `trim` and `finish`. */
  sort(): this {
    this.#rows.sort(this.#compare);
    return this;
  }

  sortInSteps(): Generator<void> {
    return sortInSteps(this.#rows, this.#compare);
  }

  /** Drops and returns the rows beyond the limit. */
  trim(): readonly KeyValue[] {
    const dropped = this.#rows.splice(this.#limit);
    this.#last = this.#rows.at(-1);
    return dropped;
  }

  finish(): Selection {
    const more = this.#last !== undefined || this.#rows.length > this.#limit;
    return { chosen: this.#rows.splice(0).slice(0, this.#limit), more };
  }
}

/** The rows must be in the order of their keys. */
export function firstRowsOf(rows: readonly KeyValue[], order: Order): Selection {
  const first = new FirstRows(order);
  for (const row of rows) if (first.add(row) && first.isFull) first.sort().trim();
  return first.sort().finish();
}

function compareRows(a: KeyValue, b: KeyValue, by: SortTarget): number {
  switch (by) {
    case "key":
      return compareBytes(a.key, b.key);
    case "value":
      return compareBytes(a.value, b.value);
    case "version":
      return Number(a.version - b.version);
    case "create":
      return Number(a.createRevision - b.createRevision);
    case "mod":
      return Number(a.modRevision - b.modRevision);
  }
}
