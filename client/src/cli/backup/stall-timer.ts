/** Notices that a task makes no progress. A write to a mount whose server is down never fails, and can't be canceled. */
export class StallTimer {
  readonly #limitMs: number;
  readonly #changed: (isStalled: boolean) => void;
  /** Set while a task runs. */
  #timer: NodeJS.Timeout | undefined;

  /** `changed` gets true after `limitMs` without progress, and false at each progress and at the end of the task. */
  constructor(limitMs: number, changed: (isStalled: boolean) => void) {
    this.#limitMs = limitMs;
    this.#changed = changed;
  }

  /** Runs one task at a time. */
  async during<T>(task: () => Promise<T>): Promise<T> {
    this.#timer = setTimeout(() => this.#changed(true), this.#limitMs);
    try {
      return await task();
    } finally {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#changed(false);
    }
  }

  progressed(): void {
    this.#timer?.refresh();
    this.#changed(false);
  }
}
