const STEPS = 100;

/**
 * A time limit for a child process. It counts steps of a timer, so a suspension by Ctrl-Z counts as only one step. A single
 * timer would expire during the suspension, and its owner would report a hang.
 */
export class Watchdog {
  readonly #timer: NodeJS.Timeout;
  #steps = 0;

  constructor(limitMs: number, expired: () => void) {
    this.#timer = setInterval(() => {
      this.#steps += 1;
      if (this.#steps < STEPS) return;
      this.stop();
      expired();
    }, limitMs / STEPS);
  }

  /** The whole limit applies again. */
  restart(): void {
    this.#steps = 0;
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
