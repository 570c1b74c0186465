/** The maximum delay of setTimeout. With a longer delay it fires immediately. */
export const timerMaxMs = 2 ** 31 - 1;

/** A timer whose delay may exceed the limit of `setTimeout`. */
export class LongTimer {
  readonly #run: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(run: () => void) {
    this.#run = run;
  }

  /** Replaces the previous delay. */
  set(afterMs: number): void {
    this.clear();
    const delayMs = Math.min(Math.max(0, afterMs), timerMaxMs);
    this.#timer = setTimeout(delayMs < afterMs ? () => this.set(afterMs - delayMs) : this.#run, delayMs);
  }

  clear(): void {
    clearTimeout(this.#timer);
  }
}
