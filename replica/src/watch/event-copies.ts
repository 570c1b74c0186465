import type { KeyValue } from "../mvcc/types.ts";

/** Smaller values are not shared: a copy for each of 10,000 streams takes at most 160 MiB. */
const SHARED_MIN_BYTES = 16 * 1024;
const SHARED_MAX_VALUES = 4096;

/**
 * Copies key-values for events, because records are views of a larger buffer, and a slow caller would keep all of it in memory.
 * Watches that are behind read the same change at different times. They share a large value as long as one of them holds it.
 */
export class EventCopies {
  readonly #values = new Map<string, WeakRef<Uint8Array>>();

  of(keyValue: KeyValue): KeyValue {
    return { ...keyValue, key: new Uint8Array(keyValue.key), value: this.#valueOf(keyValue) };
  }

  #valueOf({ key, value, modRevision }: KeyValue): Uint8Array {
    if (value.length < SHARED_MIN_BYTES) return new Uint8Array(value);
    const name = `${modRevision} ${Buffer.from(key).toString("latin1")}`;
    const shared = this.#values.get(name)?.deref();
    if (shared !== undefined && Buffer.compare(shared, value) === 0) return shared;
    const copy = new Uint8Array(value);
    this.#values.set(name, new WeakRef(copy));
    if (this.#values.size > SHARED_MAX_VALUES) this.#values.delete(this.#values.keys().next().value!);
    return copy;
  }
}
