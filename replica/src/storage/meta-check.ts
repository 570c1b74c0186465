import { textFromBytes } from "../mvcc/bytes.ts";
import { type StepBudget, StepMeter } from "../mvcc/step-budget.ts";
import type { KvReader, KvWrite, ScanOptions } from "./kv-backend.types.ts";
import { readSum, summandOf, sumWrite } from "./meta-sum.ts";

/** Reads verify checksums and throw on damage. */
interface CheckedStore extends Pick<KvReader, "get"> {
  scanWithLookups(table: "meta", range: ScanOptions): Iterable<readonly [Uint8Array, Uint8Array]>;
  count(table: "meta"): number;
  damaged(what: string): Error;
}

/** Where a pass continues, and the number and sum of the records before that key. */
interface Pass {
  start: Uint8Array;
  records: number;
  sum: number;
}

const OUTDATED = "meta has outdated records, as after a write that the disk has lost";

const newPass = (): Pass => ({ start: new Uint8Array(), records: 0, sum: 0 });

/**
 * Checks that the table `meta` has all its records, that none is outdated, and that a lookup finds each. A damaged page can
 * hide a lease or a user, and a lost write can bring back an old password or applied index, while all checksums stay valid (B7).
 *
 * A pass holds no read transaction, which would make the file grow. So it must learn of every commit, and neither method may
 * be called during one. It reads forwards, because the access rules sort first and a start may read only a part of the table.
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
  step(budget: StepBudget): boolean {
    const [store, pass] = [this.#store, this.#pass];
    this.#sum ??= this.#storedSum();
    const meter = new StepMeter(budget);
    for (const [key, value] of store.scanWithLookups("meta", { start: pass.start, end: undefined })) {
      if (meter.spent) {
        pass.start = key;
        return false;
      }
      meter.spend(key.byteLength + value.byteLength);
      pass.records++;
      pass.sum = (pass.sum + summandOf(key, value)) >>> 0;
    }
    this.#pass = newPass();
    const expected = store.count("meta");
    if (pass.records !== expected)
      throw store.damaged(`meta has ${pass.records} records instead of ${expected}`);
    this.#sum ??= pass.sum;
    if (pass.sum !== this.#sum) throw store.damaged(OUTDATED);
    return true;
  }

  /** Takes the next commit's writes to `meta`. Returns the write of the new sum, which that commit must include. */
  beforeCommit(writes: readonly KvWrite[]): KvWrite | undefined {
    this.#sum ??= this.#storedSum();
    const lastWrites = new Map(writes.map((write) => [textFromBytes(write.key), write]));
    for (const write of lastWrites.values()) this.#note(write);
    if (this.#sum === undefined) return undefined;
    const write = sumWrite(
      this.#sum,
      (key) => lastWrites.get(textFromBytes(key))?.value ?? this.#store.get("meta", key),
    );
    if (write) this.#note(write);
    return write;
  }

  #storedSum(): number | undefined {
    const sum = readSum((key) => this.#store.get("meta", key));
    if (sum === "mismatch") throw this.#store.damaged(OUTDATED);
    return sum;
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
