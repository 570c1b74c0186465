import type { ReplicaError } from "../runtime/replica-api.ts";
import { limitExceeded } from "./errors.ts";

/** The remaining bytes of a response. The operations of a batch share one budget. */
export class ResponseBudget {
  readonly #maxBytes: number;
  #leftBytes: number;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
    this.#leftBytes = maxBytes;
  }

  /**
   * Subtracts the bytes. Returns false, and subtracts nothing, if they don't fit. The first part of a response always fits:
   * otherwise a value above the limit could be written but not read.
   */
  take(bytes: number): boolean {
    const isFirst = this.#leftBytes === this.#maxBytes;
    if (bytes > this.#leftBytes && !isFirst) return false;
    this.#leftBytes = Math.max(0, this.#leftBytes - bytes);
    return true;
  }

  exhausted(): ReplicaError {
    return limitExceeded(
      "response_max_bytes",
      this.#maxBytes,
      "the response is full; request less data at once",
    );
  }
}
