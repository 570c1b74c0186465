import type { KeyValue } from "../mvcc/types.ts";
import { hasEnded } from "./call-end.ts";
import type { Clock } from "./clock.ts";
import { DeadlineQueue } from "./deadline-queue.ts";
import type { RuntimeLimits } from "./limits.ts";
import { oncePending } from "./once-pending.ts";
import { memoryOf, type ReadMemory, type ReadWaiter, waitExpiredError } from "./read-memory.ts";
import type { PacedOptions } from "./replica-api.ts";

/** Most composite reads that begin before the bytes of their later operations are counted. */
const UNCOUNTED_READS_MAX = 4;

/** Most reads whose size is checked in one turn. Their responses are counted only afterwards. */
const TURN_CHECKS_MAX = 128;

type PacerLimits = Pick<RuntimeLimits, "tickMs" | "readTurnMaxBytes" | "readTurnMaxMs">;

interface WaitingRead extends ReadWaiter {
  readonly isSmall: () => boolean;
}

/**
 * Decides when reads of keys begin. Their requests are small, so thousands are admitted before the first response is
 * counted. A read waits if too much was read in this turn of the event loop, or if other reads hold too much memory.
 * Waiting reads hold no data. Small reads pass the large ones.
 */
export class ReadPacer {
  readonly #clock: Clock;
  readonly #memory: ReadMemory;
  readonly #limits: PacerLimits;
  /** Waiting reads whose size is not known, in the order of their arrival. */
  readonly #arrived = new Set<WaitingRead>();
  readonly #large = new DeadlineQueue<WaitingRead>();
  /** Bytes read in this turn, or more: the count is reset only when a read has to wait. */
  #turnBytes = 0;
  /** The same for the time of the reads. A count or a compare takes time and returns nothing. */
  #turnMs = 0;
  #uncountedReads = 0;
  /** Whether `#beginWaiting` will run in this turn or the next. */
  #isDue = false;

  constructor(clock: Clock, memory: ReadMemory, limits: PacerLimits) {
    this.#clock = clock;
    this.#memory = memory;
    this.#limits = limits;
  }

  /**
   * Runs the read at once if there is room, otherwise later. Rejects with a ReplicaError if the call ends first.
   * `isSmall` is called only if the read has to wait.
   */
  run<T>(
    call: Omit<PacedOptions, "ranges">,
    isSmall: () => boolean,
    read: () => T | Promise<T>,
  ): T | Promise<T> {
    const { isComposite = false } = call;
    if (!this.#hasWaiting && this.#hasRoom) {
      if (this.#uncountedReads < UNCOUNTED_READS_MAX) return this.#begin(read, isComposite);
      this.#setWhenCounted();
    } else this.#setNextTurn();
    return new Promise<T>((resolve, reject) => {
      const begin = (): void => resolve((async () => this.#begin(read, isComposite))());
      this.#arrived.add({ call, isSmall, begin, reject });
    });
  }

  /** Counts a key-value that was read. Returns its size in memory. */
  count(keyValue: KeyValue): number {
    const bytes = memoryOf(keyValue);
    this.#turnBytes += bytes;
    return bytes;
  }

  get #hasWaiting(): boolean {
    return this.#arrived.size + this.#large.size > 0;
  }

  get #hasRoom(): boolean {
    const { readTurnMaxBytes, readTurnMaxMs } = this.#limits;
    return this.#turnBytes < readTurnMaxBytes && this.#turnMs < readTurnMaxMs && this.#memory.mayBegin;
  }

  #begin<T>(read: () => T | Promise<T>, isComposite: boolean): T | Promise<T> {
    if (isComposite) this.#uncountedReads++;
    const startMs = this.#clock.nowMs();
    const result = read();
    this.#turnMs += this.#clock.nowMs() - startMs;
    return result;
  }

  readonly #nextTurn = (): void => {
    this.#turnBytes = 0;
    this.#turnMs = 0;
    const nowMs = this.#clock.nowMs();
    for (const read of this.#large.takeEnded(nowMs)) read.reject(waitExpiredError());
    for (const read of this.#arrived) {
      if (!hasEnded(read.call, nowMs)) continue;
      this.#arrived.delete(read);
      read.reject(waitExpiredError());
    }
    this.#beginWaiting();
  };

  readonly #beginWaiting = (): void => {
    const nowMs = this.#clock.nowMs();
    this.#isDue = false;
    this.#uncountedReads = 0;
    while (this.#hasWaiting && this.#hasRoom) {
      if (this.#uncountedReads >= UNCOUNTED_READS_MAX) {
        this.#setWhenCounted();
        return;
      }
      const read = this.#large.take(nowMs) ?? this.#takeArrived();
      if (hasEnded(read.call, nowMs)) read.reject(waitExpiredError());
      else read.begin();
    }
    const { mayBeginSmall } = this.#memory;
    if (mayBeginSmall) this.#beginSmall();
    if (!this.#hasWaiting) return;
    if (this.#memory.mayBegin || (mayBeginSmall && this.#arrived.size > 0)) this.#setNextTurn();
    else this.#setTick();
  };

  #beginSmall(): void {
    const startMs = this.#clock.nowMs();
    for (let checks = 0; checks < TURN_CHECKS_MAX && this.#arrived.size > 0; checks++) {
      const read = this.#takeArrived();
      if (mayPass(read)) read.begin();
      else this.#large.add(read, startMs);
      if (this.#clock.nowMs() - startMs >= this.#limits.readTurnMaxMs) return;
    }
  }

  #takeArrived(): WaitingRead {
    const [read] = this.#arrived;
    this.#arrived.delete(read!);
    return read!;
  }

  #setWhenCounted(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    const startMs = this.#clock.nowMs();
    const counted = (): void => {
      this.#turnMs += this.#clock.nowMs() - startMs;
      this.#beginWaiting();
    };
    if (this.#clock.afterPromises === undefined) this.#clock.soon(counted);
    else this.#clock.afterPromises(counted);
  }

  #setNextTurn(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#clock.soon(this.#nextTurn);
  }

  /** No event tells that a call has ended, or that callers have received their responses. */
  readonly #setTick = oncePending(
    (run) => this.#clock.after(this.#limits.tickMs, run),
    () => {
      if (!this.#isDue) this.#nextTurn();
    },
  );
}

function mayPass({ isSmall }: WaitingRead): boolean {
  try {
    return isSmall();
  } catch {
    // The read uses the same store, and reports the error to its caller.
    return true;
  }
}
