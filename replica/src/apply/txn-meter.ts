import { TXN_DELETE_MAX_KEYS, TXN_RESULT_MAX_BYTES, TXN_SCAN_MAX_KEYS } from "../mvcc/limits.ts";
import type { ReplicatedLimit, WriteRefusal } from "./operation.ts";

/** Counts how much of its limits a transaction has used, and keeps the reason for a refusal. */
export class TxnMeter {
  refusal: WriteRefusal | undefined;
  readonly #isBounded: boolean;
  readonly #returnMaxBytes: number;
  #scannedKeys = 0;
  #deletedKeys = 0;
  #returnedBytes = 0;

  /** `isBounded: false` is for a transaction that was checked already. */
  constructor({ isBounded = true, returnMaxBytes = TXN_RESULT_MAX_BYTES } = {}) {
    this.#isBounded = isBounded;
    this.#returnMaxBytes = returnMaxBytes;
  }

  get scannedKeys(): number {
    return this.#scannedKeys;
  }

  get returnedBytes(): number {
    return this.#returnedBytes;
  }

  /** `scan`, `delete` and `return` return whether the transaction may continue. */
  scan(keys = 1): boolean {
    this.#scannedKeys += keys;
    return this.#within(this.#scannedKeys, "txn_scan_max_keys", TXN_SCAN_MAX_KEYS);
  }

  delete(): boolean {
    this.#deletedKeys += 1;
    return this.#within(this.#deletedKeys, "txn_delete_max_keys", TXN_DELETE_MAX_KEYS);
  }

  return(bytes: number): boolean {
    this.#returnedBytes += bytes;
    return this.#within(this.#returnedBytes, "txn_result_max_bytes", this.#returnMaxBytes);
  }

  refuse(refusal: WriteRefusal): void {
    this.refusal ??= refusal;
  }

  #within(used: number, subject: ReplicatedLimit, limit: number): boolean {
    if (this.#isBounded && used > limit) this.refuse({ reason: "limit", subject, limit });
    return this.refusal === undefined;
  }
}
