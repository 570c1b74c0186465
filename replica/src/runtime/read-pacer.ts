import type { KeyValue } from "../mvcc/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import { ReplicaError } from "./replica-api.ts";

/** Estimated memory of a key-value in addition to its bytes. */
const KEY_VALUE_OVERHEAD_BYTES = 200;

type PacerLimits = Pick<RuntimeLimits, "tickMs" | "readTurnMaxBytes" | "readMemoryShare" | "longRangesMax">;

interface WaitingRead {
  readonly deadlineMs: number;
  readonly begin: () => void;
  readonly reject: (error: ReplicaError) => void;
}

/**
 * Limits the memory of reads of keys. Their requests are small, so thousands are admitted before the first response is
 * counted. A read waits if too much was read in this turn of the event loop, or if callers have not received earlier
 * responses yet. Waiting reads hold no data, and begin in the order of their arrival.
 */
export class ReadPacer {
  /** Bytes of the responses that callers have not received yet. The client port provides this. */
  unsentBytes: () => number = () => 0;
  readonly #clock: Clock;
  readonly #limits: PacerLimits;
  readonly #maxBytes: number;
  readonly #waiting = new Set<WaitingRead>();
  /** Bytes that were read since a read last had to wait for another turn. */
  #turnBytes = 0;
  /** Bytes of the ranges that are not complete yet. */
  #heldBytes = 0;
  #longRanges = 0;
  readonly #waitingRanges: (() => void)[] = [];

  constructor(clock: Clock, inflightMaxBytes: number, limits: PacerLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#maxBytes = inflightMaxBytes * limits.readMemoryShare;
  }

  /** Runs the read at once if there is room, otherwise later. Rejects with a ReplicaError at the deadline. */
  run<T>(deadlineMs: number, read: () => T | Promise<T>): T | Promise<T> {
    if (this.#waiting.size === 0) {
      if (this.#hasRoom) return read();
      this.#clock.soon(this.#nextTurn);
    }
    return new Promise<T>((resolve, reject) => {
      const begin = (): void => resolve((async () => read())());
      this.#waiting.add({ deadlineMs, begin, reject });
    });
  }

  /** Counts a key-value that was read. Returns its size in memory. */
  count({ key, value }: KeyValue): number {
    const bytes = key.length + value.length + KEY_VALUE_OVERHEAD_BYTES;
    this.#turnBytes += bytes;
    return bytes;
  }

  /**
   * Waits until a range that has read `heldBytes` may go on collecting keys in further turns. Few do so at a time, because
   * each may grow to a whole response. Call the result when the range has ended.
   */
  async continueRange(heldBytes: number): Promise<() => void> {
    this.#heldBytes += heldBytes;
    if (this.#longRanges < this.#limits.longRangesMax) this.#longRanges++;
    else await new Promise<void>((resolve) => this.#waitingRanges.push(resolve));
    return () => {
      this.#heldBytes -= heldBytes;
      const next = this.#waitingRanges.shift();
      if (next === undefined) this.#longRanges--;
      else next();
    };
  }

  get #hasRoom(): boolean {
    if (this.#turnBytes >= this.#limits.readTurnMaxBytes) return false;
    return this.unsentBytes() + this.#heldBytes < this.#maxBytes;
  }

  readonly #nextTurn = (): void => {
    const nowMs = this.#clock.nowMs();
    this.#turnBytes = 0;
    for (const read of this.#waiting) {
      if (read.deadlineMs <= nowMs) read.reject(expiredError());
      else if (this.#hasRoom) read.begin();
      else continue;
      this.#waiting.delete(read);
    }
    if (this.#waiting.size === 0) return;
    if (this.#turnBytes > 0) this.#clock.soon(this.#nextTurn);
    else this.#clock.after(this.#limits.tickMs, this.#nextTurn);
  };
}

function expiredError(): ReplicaError {
  return new ReplicaError(
    "deadline-exceeded",
    "the read waited for other large reads until its deadline: read less at once, or spread the reads over the members",
  );
}
