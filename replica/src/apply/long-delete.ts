import { keyAfter } from "../mvcc/bytes.ts";
import type { StepTimer } from "../mvcc/step-budget.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyRange } from "../mvcc/types.ts";

/** Small, so that listing the keys from a slow disk leaves time to delete them. */
const LEASE_KEYS_AT_ONCE = 128;

/**
 * Deletes any number of keys at one revision, in steps. Reads see no change before the last step. Each step begins with
 * the first remaining key, so the delete continues after a restart, or on another member, from the state of the store.
 */
export class LongDelete {
  readonly #store: Store;
  readonly #stepMaxKeys: number;
  #deleted: number;
  /** The last deleted key. Until the deletes are durable, a scan from the beginning would be slow. */
  #after: Uint8Array | undefined;

  /** `deleted` is the number of keys that earlier steps deleted. */
  constructor(store: Store, { deleted, stepMaxKeys }: { deleted: number; stepMaxKeys: number }) {
    this.#store = store;
    this.#stepMaxKeys = stepMaxKeys;
    this.#deleted = deleted;
  }

  get deleted(): number {
    return this.#deleted;
  }

  /** Returns the revision when all keys of the range are deleted, or undefined if more remain. */
  ofRange({ start, end }: KeyRange, isLate: StepTimer): bigint | undefined {
    return this.#step(isLate, (maxKeys) => {
      const rest = { start: this.#after === undefined ? start : keyAfter(this.#after), end };
      return this.#store.deleteFirst(rest, maxKeys, isLate);
    });
  }

  /** Returns the revision when all keys of the lease are deleted, or undefined if more remain. */
  ofLease(lease: bigint, isLate: StepTimer): bigint | undefined {
    return this.#step(isLate, (maxKeys) => {
      const keys: Uint8Array[] = [];
      for (const key of this.#keysOf(lease)) {
        this.#store.deleteFirst({ start: key, end: undefined }, 1);
        keys.push(key);
        if (keys.length >= maxKeys || isLate()) break;
      }
      return keys;
    });
  }

  /** The remaining keys of a lease. The store may change during the iteration. */
  *#keysOf(lease: bigint): Generator<Uint8Array> {
    for (let after = this.#after; ;) {
      const keys = this.#store.leaseKeys.remaining(lease, LEASE_KEYS_AT_ONCE, after);
      yield* keys;
      if (keys.length < LEASE_KEYS_AT_ONCE) return;
      after = keys.at(-1);
    }
  }

  #step(isLate: StepTimer, deleteSome: (maxKeys: number) => readonly Uint8Array[]): bigint | undefined {
    this.#store.openRevision();
    const keys = deleteSome(this.#stepMaxKeys);
    this.#deleted += keys.length;
    this.#after = keys.at(-1);
    const mayHaveMore = keys.length >= this.#stepMaxKeys || (keys.length > 0 && isLate());
    if (!mayHaveMore) return this.#store.closeRevision();
    this.#store.hideOpenRevision();
    return undefined;
  }
}
