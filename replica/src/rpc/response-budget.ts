import type { ReplicaError } from "../runtime/replica-api.ts";
import { limitExceeded } from "./errors.ts";

/** Most bytes that one call reads only to find that they don't fit. */
const DISCARDED_MAX_BYTES = 64 * 1024 * 1024;

/** The remaining bytes of a response. The operations of a batch share one budget. */
export class ResponseBudget {
  readonly #maxBytes: number;
  #takenBytes = 0;
  #discardedBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get takenBytes(): number {
    return this.#takenBytes;
  }

  /** Whether further reads are refused without a try. */
  get isSpent(): boolean {
    return this.#discardedBytes > DISCARDED_MAX_BYTES;
  }

  /**
   * Subtracts the bytes. Returns false, and subtracts nothing, if they don't fit. The first part of a response always fits:
   * otherwise a value above the limit could be written but not read.
   */
  take(bytes: number): boolean {
    const isFirst = this.#takenBytes === 0;
    if (isFirst || bytes === 0 || this.#takenBytes + bytes <= this.#maxBytes) {
      this.#takenBytes += bytes;
      return true;
    }
    this.discard(bytes);
    return false;
  }

  /** Counts bytes that were read and are left out of the response. */
  discard(bytes: number): void {
    this.#discardedBytes += bytes;
  }

  /** Undoes `take` for results that are dropped. */
  giveBack(bytes: number): void {
    this.#takenBytes -= bytes;
  }

  exhausted(): ReplicaError {
    return limitExceeded(
      "response_max_bytes",
      this.#maxBytes,
      "the response is full; request less data at once",
    );
  }
}
