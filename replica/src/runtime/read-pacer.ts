import type { KeyValue } from "../mvcc/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import { type PacedOptions, ReplicaError } from "./replica-api.ts";

/** Estimated memory of a key-value in addition to its bytes. */
const KEY_VALUE_OVERHEAD_BYTES = 200;

/** Most composite reads that begin before the bytes of their later operations are counted. */
const UNCOUNTED_READS_MAX = 4;

type PacerLimits = Pick<RuntimeLimits, "tickMs" | "readTurnMaxBytes" | "readMemoryShare" | "longRangesMax">;

interface WaitingRead {
  readonly deadlineMs: number;
  readonly begin: () => void;
  readonly reject: (error: ReplicaError) => void;
}

interface WaitingRange extends WaitingRead {
  /** At this time, the range has waited for half of the time that it had left. */
  readonly lateMs: number;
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
  /** Bytes read in this turn, or more: the count is reset only when a read has to wait. */
  #turnBytes = 0;
  /** Bytes of the ranges that are not complete yet. */
  #heldBytes = 0;
  #uncountedReads = 0;
  #longRanges = 0;
  readonly #waitingRanges = new Set<WaitingRange>();

  constructor(clock: Clock, inflightMaxBytes: number, limits: PacerLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#maxBytes = inflightMaxBytes * limits.readMemoryShare;
  }

  /** Runs the read at once if there is room, otherwise later. Rejects with a ReplicaError at the deadline. */
  run<T>({ deadlineMs, isComposite = false }: PacedOptions, read: () => T | Promise<T>): T | Promise<T> {
    if (this.#waiting.size === 0) {
      if (!this.#hasRoom) this.#clock.soon(this.#nextTurn);
      else if (this.#uncountedReads >= UNCOUNTED_READS_MAX) this.#beginWhenCounted();
      else return this.#begin(read, isComposite);
    }
    return new Promise<T>((resolve, reject) => {
      const begin = (): void => resolve((async () => this.#begin(read, isComposite))());
      this.#waiting.add({ deadlineMs, begin, reject });
    });
  }

  /** Whether more ranges wait than may go on at a time. */
  get hasRangeBacklog(): boolean {
    return this.#waitingRanges.size > this.#limits.longRangesMax;
  }

  /** Counts a key-value that was read. Returns its size in memory. */
  count({ key, value }: KeyValue): number {
    const bytes = key.length + value.length + KEY_VALUE_OVERHEAD_BYTES;
    this.#turnBytes += bytes;
    return bytes;
  }

  /**
   * Waits until a range that has read `heldBytes` may go on collecting keys in further turns. Few do so at a time, because
   * each may grow to a whole response. Call the returned function when the range has ended. Rejects with a ReplicaError after
   * the deadline.
   */
  async continueRange(heldBytes: number, deadlineMs: number): Promise<() => void> {
    this.#heldBytes += heldBytes;
    if (this.#longRanges < this.#limits.longRangesMax) this.#longRanges++;
    else {
      const lateMs = (this.#clock.nowMs() + deadlineMs) / 2;
      try {
        await new Promise<void>((begin, reject) =>
          this.#waitingRanges.add({ deadlineMs, lateMs, begin, reject }),
        );
      } catch (thrown) {
        this.#heldBytes -= heldBytes;
        throw thrown;
      }
    }
    return () => {
      this.#heldBytes -= heldBytes;
      const next = this.#takeNextRange();
      if (next === undefined) this.#longRanges--;
      else next.begin();
    };
  }

  /**
   * Takes the oldest range that is not late, or else the newest. Under overload, the oldest of all is always close to its
   * deadline, so no range would finish.
   */
  #takeNextRange(): WaitingRange | undefined {
    const nowMs = this.#clock.nowMs();
    let next: WaitingRange | undefined;
    for (const range of this.#waitingRanges) {
      if (range.deadlineMs <= nowMs) {
        this.#waitingRanges.delete(range);
        range.reject(expiredError());
      } else if (next === undefined || next.lateMs <= nowMs) next = range;
    }
    if (next !== undefined) this.#waitingRanges.delete(next);
    return next;
  }

  #begin<T>(read: () => T | Promise<T>, isComposite: boolean): T | Promise<T> {
    if (isComposite) this.#uncountedReads++;
    return read();
  }

  #beginWhenCounted(): void {
    if (this.#clock.afterPromises === undefined) this.#clock.soon(this.#beginWaiting);
    else this.#clock.afterPromises(this.#beginWaiting);
  }

  get #hasRoom(): boolean {
    if (this.#turnBytes >= this.#limits.readTurnMaxBytes) return false;
    return this.unsentBytes() + this.#heldBytes < this.#maxBytes;
  }

  readonly #nextTurn = (): void => {
    this.#turnBytes = 0;
    this.#beginWaiting();
  };

  readonly #beginWaiting = (): void => {
    const nowMs = this.#clock.nowMs();
    this.#uncountedReads = 0;
    for (const read of this.#waiting) {
      if (this.#uncountedReads >= UNCOUNTED_READS_MAX) {
        this.#beginWhenCounted();
        return;
      }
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
