import { compareBytes } from "./bytes.ts";

/**
 * The keys that an unfinished long delete has taken from leases. They are not stored: reads of leases are linearizable, so
 * after a restart they wait for the end of the delete.
 */
export class DetachedKeys {
  readonly #keyAt: (sub: number) => Uint8Array;
  /** The sub revisions of the deletes, by lease. They take far less memory than the keys. */
  readonly #subs = new Map<bigint, number[]>();

  /** `keyAt` returns the key of a change of the open revision. */
  constructor(keyAt: (sub: number) => Uint8Array) {
    this.#keyAt = keyAt;
  }

  /** The keys must come in ascending order. */
  add(lease: bigint, sub: number): void {
    const subs = this.#subs.get(lease);
    if (subs === undefined) this.#subs.set(lease, [sub]);
    else subs.push(sub);
  }

  clear(): void {
    if (this.#subs.size > 0) this.#subs.clear();
  }

  /** At most `limit` keys after `after`, ascending. */
  first(lease: bigint, limit: number, after: Uint8Array): Uint8Array[] {
    const subs = this.#subs.get(lease) ?? [];
    let low = 0;
    for (let high = subs.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.#keyAt(subs[middle]!), after) > 0) high = middle;
      else low = middle + 1;
    }
    return subs.slice(low, low + limit).map((sub) => this.#keyAt(sub));
  }
}
