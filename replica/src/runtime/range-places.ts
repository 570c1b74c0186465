import type { Clock } from "./clock.ts";
import { DeadlineQueue } from "./deadline-queue.ts";
import type { RuntimeLimits } from "./limits.ts";
import { oncePending } from "./once-pending.ts";
import { type ReadMemory, type ReadWaiter, waitExpiredError } from "./read-memory.ts";
import type { CallOptions } from "./replica-api.ts";

type PlaceLimits = Pick<RuntimeLimits, "tickMs" | "longRangesMax">;

/** Lets few ranges at a time collect keys in several turns of the event loop, because each may grow to a whole response. */
export class RangePlaces {
  readonly #clock: Clock;
  readonly #memory: ReadMemory;
  readonly #limits: PlaceLimits;
  readonly #waiting = new DeadlineQueue<ReadWaiter>();
  #taken = 0;

  constructor(clock: Clock, memory: ReadMemory, limits: PlaceLimits) {
    this.#clock = clock;
    this.#memory = memory;
    this.#limits = limits;
  }

  /** Whether more ranges wait than there are places. */
  get hasBacklog(): boolean {
    return this.#waiting.size > this.#limits.longRangesMax;
  }

  /**
   * Waits for a place for a range that has read `heldBytes`. Call the returned function once, when the range stops growing.
   * Rejects with a ReplicaError if the call ends first.
   */
  async take(heldBytes: number, options: CallOptions): Promise<() => void> {
    if (this.#waiting.size === 0 && this.#isFree) {
      this.#taken++;
      return this.#leave;
    }
    // The memory of a backlog delays all large reads, so a backlog should end soon.
    const { deadlineMs, backlogDeadlineMs = deadlineMs, caller } = options;
    const call = { deadlineMs: this.hasBacklog ? backlogDeadlineMs : deadlineMs, caller };
    this.#memory.waitingBytes += heldBytes;
    try {
      await new Promise<void>((begin, reject) => {
        this.#waiting.add({ call, begin, reject }, this.#clock.nowMs());
        this.#setTick();
      });
      return this.#leave;
    } finally {
      this.#memory.waitingBytes -= heldBytes;
    }
  }

  get #isFree(): boolean {
    return this.#taken < this.#limits.longRangesMax && this.#memory.mayContinue;
  }

  readonly #leave = (): void => {
    this.#taken--;
    // By the next turn, the response of this range is counted.
    if (this.#waiting.size > 0) this.#clock.soon(this.#beginWaiting);
  };

  readonly #beginWaiting = (): void => {
    const nowMs = this.#clock.nowMs();
    for (const range of this.#waiting.takeEnded(nowMs)) range.reject(waitExpiredError());
    while (this.#waiting.size > 0 && this.#isFree) {
      this.#taken++;
      this.#waiting.take(nowMs)?.begin();
    }
  };

  /** No event tells that a call has ended, or that callers have received their responses. */
  readonly #setTick: () => void = oncePending(
    (run) => this.#clock.after(this.#limits.tickMs, run),
    () => {
      this.#beginWaiting();
      if (this.#waiting.size > 0) this.#setTick();
    },
  );
}
