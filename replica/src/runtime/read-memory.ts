import type { KeyValue } from "../mvcc/types.ts";
import type { CallEnd } from "./call-end.ts";
import type { RuntimeLimits } from "./limits.ts";
import { ReplicaError } from "./replica-api.ts";

/** Estimated memory of a key, value or lease in a response in addition to its bytes. */
export const ITEM_OVERHEAD_BYTES = 200;

export function bytesOf({ key, value }: KeyValue): number {
  return key.length + value.length;
}

export function memoryOf(keyValue: KeyValue): number {
  return bytesOf(keyValue) + ITEM_OVERHEAD_BYTES;
}

export type MemoryLimits = Pick<
  RuntimeLimits,
  "readMemoryShare" | "smallReadMemoryShare" | "waitingRangesShare"
>;

/** The memory that reads hold, and which reads it has room for. */
export class ReadMemory {
  /** Bytes of the responses that callers have not received yet. The client port provides this. */
  unsentBytes: () => number = () => 0;
  /** Bytes of the ranges that wait for a place (range-places.ts). */
  waitingBytes = 0;
  readonly #maxBytes: number;
  readonly #limits: MemoryLimits;

  constructor(inflightMaxBytes: number, limits: MemoryLimits) {
    this.#maxBytes = inflightMaxBytes;
    this.#limits = limits;
  }

  get mayBegin(): boolean {
    return this.mayContinue && this.waitingBytes < this.#maxBytes * this.#limits.waitingRangesShare;
  }

  /** The bytes of waiting ranges don't count here, because these ranges must continue to release them. */
  get mayContinue(): boolean {
    return this.unsentBytes() < this.#maxBytes * this.#limits.readMemoryShare;
  }

  get mayBeginSmall(): boolean {
    return this.unsentBytes() < this.#maxBytes * this.#limits.smallReadMemoryShare;
  }
}

export interface ReadWaiter {
  readonly call: CallEnd;
  readonly begin: () => void;
  readonly reject: (error: ReplicaError) => void;
}

export function waitExpiredError(): ReplicaError {
  return new ReplicaError(
    "deadline-exceeded",
    "the read waited for other large reads until its deadline: read less at once, or spread the reads over the members",
  );
}
