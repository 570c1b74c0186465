/** Records between these two keys may be lost. Undefined stands for an end of the table. */
interface Gap {
  readonly after: Uint8Array | undefined;
  before: Uint8Array | undefined;
}

/** The parts of a table that could not be read. It must be given all records and losses in the order of the keys. */
export class Gaps {
  readonly #gaps: Gap[] = [];
  #last: Uint8Array | undefined;
  #open: Gap | undefined;
  #records = 0;

  addRecord(key: Uint8Array): void {
    // A view would keep its whole page in memory.
    if (this.#open !== undefined) this.#open.before = Uint8Array.from(key);
    this.#open = undefined;
    this.#last = key;
    this.#records++;
  }

  addLoss(): void {
    if (this.#open !== undefined) return;
    this.#open = { after: this.#last && Uint8Array.from(this.#last), before: undefined };
    this.#gaps.push(this.#open);
  }

  /** An outdated page looks intact. Only the count shows it, and then a record may be missing anywhere. */
  finish(expectedRecords: number | undefined): void {
    if (this.#gaps.length === 0 && this.#records !== expectedRecords)
      this.#gaps.push({ after: undefined, before: undefined });
  }

  mayLack(key: Uint8Array): boolean {
    return this.mayLackAny(key, key);
  }

  /** Both bounds are inclusive. Without `last`, the range ends with the table. */
  mayLackAny(first: Uint8Array, last?: Uint8Array): boolean {
    let [low, high] = [0, this.#gaps.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (isBelow(first, this.#gaps[middle]!.before)) high = middle;
      else low = middle + 1;
    }
    const gap = this.#gaps[low];
    return gap !== undefined && isBelow(gap.after, last);
  }
}

function isBelow(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined || Buffer.compare(a, b) < 0;
}
