import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";

type PacerLimits = Pick<
  RuntimeLimits,
  "tickMs" | "watchTurnMaxBytes" | "watchExcessMaxBytes" | "watchExcessMaxMs"
>;

/** The next events of a stream. */
export interface PacedMessage {
  readonly bytes: number;
  /** The part of `bytes` above the stream's share of the memory for watches. */
  readonly excessBytes: number;
}

/**
 * Decides when streams get their events. All streams share one copy of an event, but each encodes its own message. So
 * without a pace, a large value with a thousand watchers takes a gigabyte and seconds in one turn of the event loop.
 */
export class WatchPacer {
  readonly #clock: Clock;
  readonly #limits: PacerLimits;
  readonly #waiting = new Map<PacedMessage, () => void>();
  /** These messages also wait for memory. The others pass them. */
  readonly #waitingWithExcess = new Map<PacedMessage, () => void>();
  /** Messages with an excess that are being sent, and since when. */
  readonly #unsent = new Map<PacedMessage, number>();
  #excessBytes = 0;
  /** Bytes of this turn, or more: the count is reset only when a message has to wait. */
  #turnBytes = 0;
  #isDue = false;
  #cancelTick: () => void = () => {};

  constructor(clock: Clock, limits: PacerLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Returns undefined if the message may be sent at once. Otherwise the promise resolves when it may, or at `end`. */
  begin(message: PacedMessage): Promise<void> | undefined {
    const queue = this.#queueOf(message);
    if (queue.size === 0 && this.#admit(message)) return undefined;
    this.#setNextTurn();
    return new Promise((resolve) => queue.set(message, resolve));
  }

  /** The message is sent, or its stream is closed. */
  end(message: PacedMessage): void {
    const queue = this.#queueOf(message);
    queue.get(message)?.();
    queue.delete(message);
    if (this.#uncount(message) && queue.size > 0) this.#setNextTurn();
  }

  #queueOf({ excessBytes }: PacedMessage): Map<PacedMessage, () => void> {
    return excessBytes > 0 ? this.#waitingWithExcess : this.#waiting;
  }

  #admit(message: PacedMessage): boolean {
    if (this.#turnBytes >= this.#limits.watchTurnMaxBytes) return false;
    if (message.excessBytes > 0) {
      if (!this.#hasMemory) return false;
      this.#excessBytes += message.excessBytes;
      this.#unsent.set(message, this.#clock.nowMs());
    }
    this.#turnBytes += message.bytes;
    return true;
  }

  get #hasMemory(): boolean {
    return this.#excessBytes < this.#limits.watchExcessMaxBytes;
  }

  #uncount(message: PacedMessage): boolean {
    if (!this.#unsent.delete(message)) return false;
    this.#excessBytes -= message.excessBytes;
    return true;
  }

  readonly #setNextTurn = (): void => {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#cancelTick();
    this.#clock.soon(this.#nextTurn);
  };

  readonly #nextTurn = (): void => {
    this.#isDue = false;
    // A caller may stop reading for any time, and must not stop the other streams.
    for (const [message, sinceMs] of this.#unsent) {
      if (this.#clock.nowMs() - sinceMs < this.#limits.watchExcessMaxMs) break;
      this.#uncount(message);
    }
    this.#serve(this.#waitingWithExcess);
    this.#serve(this.#waiting);
    const hasExcess = this.#waitingWithExcess.size > 0;
    if (this.#waiting.size > 0 || (hasExcess && this.#hasMemory)) this.#setNextTurn();
    else if (hasExcess) this.#cancelTick = this.#clock.after(this.#limits.tickMs, this.#setNextTurn);
  };

  /** Each queue gets the bytes of a whole turn, so that neither can starve the other. */
  #serve(queue: Map<PacedMessage, () => void>): void {
    this.#turnBytes = 0;
    for (const [message, resume] of queue) {
      if (!this.#admit(message)) return;
      queue.delete(message);
      resume();
    }
  }
}
