import type { KvReader, KvWrite } from "./kv-backend.types.ts";
import type { ScrubLimits } from "./types.ts";

/** Reads verify checksums and throw on damage. */
interface CheckedStore extends Pick<KvReader, "get"> {
  scanWithLookups(table: "meta", start: Uint8Array): Iterable<readonly [Uint8Array, Uint8Array]>;
  count(table: "meta"): number;
  damaged(what: string): Error;
}

/**
 * Checks that the table `meta` has all its records, and that a lookup finds each of them. A damaged page can hide a lease, a
 * user, or the record that switches access control on, while all checksums stay valid (B7).
 *
 * A pass holds no read transaction, which would make the file grow. So it must learn of every commit, and neither method may
 * be called during one.
 */
export class MetaCheck {
  readonly #store: CheckedStore;
  /** Where the pass continues, and how many records are before that key. Undefined between passes. */
  #pass: { readonly start: Uint8Array; counted: number } | undefined;

  constructor(store: CheckedStore) {
    this.#store = store;
  }

  /** Returns whether this step has completed a pass. */
  step({ maxRecords, maxBytes }: ScrubLimits): boolean {
    const store = this.#store;
    const { start, counted } = this.#pass ?? { start: new Uint8Array(), counted: 0 };
    let [records, bytes] = [0, 0];
    for (const [key, value] of store.scanWithLookups("meta", start)) {
      if (records >= maxRecords || bytes >= maxBytes) {
        this.#pass = { start: key, counted: counted + records };
        return false;
      }
      records++;
      bytes += key.byteLength + value.byteLength;
    }
    this.#pass = undefined;
    const [found, expected] = [counted + records, store.count("meta")];
    if (found !== expected) throw store.damaged(`meta has ${found} records instead of ${expected}`);
    return true;
  }

  /** Corrects the count for the records that the next commit adds or removes in the part that was counted. */
  beforeCommit(writes: readonly KvWrite[]): void {
    const pass = this.#pass;
    if (pass === undefined) return;
    // A commit may write a key more than once.
    const written = new Map<string, boolean>();
    for (const { table, key, value } of writes) {
      if (table !== "meta" || Buffer.compare(key, pass.start) >= 0) continue;
      const name = Buffer.from(key).toString("latin1");
      const exists = value !== undefined;
      const existed = written.get(name) ?? this.#store.get("meta", key) !== undefined;
      pass.counted += Number(exists) - Number(existed);
      written.set(name, exists);
    }
  }
}
