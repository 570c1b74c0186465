import type { KvReader, KvWrite } from "./kv-backend.types.ts";
import { readSum, summandOf, sumWrite } from "./meta-sum.ts";
import { appliedKey } from "./store-meta.ts";
import type { ScrubLimits } from "./types.ts";

/** Reads verify checksums and throw on damage. */
interface CheckedStore extends Pick<KvReader, "get"> {
  scanWithLookups(table: "meta", start: Uint8Array): Iterable<readonly [Uint8Array, Uint8Array]>;
  count(table: "meta"): number;
  damaged(what: string): Error;
}

/** Where a pass continues, and the number and sum of the records before that key. */
interface Pass {
  start: Uint8Array;
  records: number;
  sum: number;
}

const newPass = (): Pass => ({ start: new Uint8Array(), records: 0, sum: 0 });

/**
 * Checks that the table `meta` has all its records, that none is outdated, and that a lookup finds each. A damaged page can
 * hide a lease or a user, and a lost write can bring back an old password or applied index, while all checksums stay valid (B7).
 *
 * A pass holds no read transaction, which would make the file grow. So it must learn of every commit, and neither method may
 * be called during one.
 */
export class MetaCheck {
  readonly #store: CheckedStore;
  #pass = newPass();
  /** The sum that the table must have. If none is stored, the first complete pass sets it. */
  #sum: number | undefined;

  constructor(store: CheckedStore) {
    this.#store = store;
  }

  /** Returns whether this step has completed a pass. */
  step({ maxRecords, maxBytes }: ScrubLimits): boolean {
    const [store, pass] = [this.#store, this.#pass];
    let [records, bytes] = [0, 0];
    for (const [key, value] of store.scanWithLookups("meta", pass.start)) {
      if (records >= maxRecords || bytes >= maxBytes) {
        pass.start = key;
        return false;
      }
      records++;
      bytes += key.byteLength + value.byteLength;
      pass.records++;
      pass.sum = (pass.sum + summandOf(key, value)) >>> 0;
    }
    this.#pass = newPass();
    const expected = store.count("meta");
    if (pass.records !== expected)
      throw store.damaged(`meta has ${pass.records} records instead of ${expected}`);
    this.#sum ??= readSum(store) ?? pass.sum;
    if (pass.sum !== this.#sum)
      throw store.damaged("meta has outdated records, as after a write that the disk has lost");
    return true;
  }

  /** Takes the next commit's writes to `meta`, at most one for each key. Returns the write of the new sum, which it must include. */
  beforeCommit(writes: Iterable<KvWrite>): KvWrite | undefined {
    this.#sum ??= readSum(this.#store);
    let applied: Uint8Array | undefined;
    for (const write of writes) {
      this.#note(write);
      if (Buffer.compare(write.key, appliedKey) === 0) applied = write.value;
    }
    applied ??= this.#store.get("meta", appliedKey);
    const write = this.#sum === undefined || applied === undefined ? undefined : sumWrite(this.#sum, applied);
    if (write) this.#note(write);
    return write;
  }

  #note({ key, value }: KvWrite): void {
    const before = this.#store.get("meta", key);
    const change = summandOf(key, value) - summandOf(key, before);
    if (this.#sum !== undefined) this.#sum = (this.#sum + change) >>> 0;
    const pass = this.#pass;
    if (Buffer.compare(key, pass.start) >= 0) return;
    pass.records += Number(value !== undefined) - Number(before !== undefined);
    pass.sum = (pass.sum + change) >>> 0;
  }
}
