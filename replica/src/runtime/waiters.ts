interface Waiter<T> {
  readonly value: T;
  readonly deadlineMs: number;
  readonly isFutile: (() => boolean) | undefined;
  readonly resolve: (met: boolean) => void;
}

/** Callers that wait for a condition until their deadline. */
export class Waiters<T> {
  #waiting: Waiter<T>[] = [];
  readonly #isMet: (value: T) => boolean;
  #closed = false;

  constructor(isMet: (value: T) => boolean) {
    this.#isMet = isMet;
  }

  get size(): number {
    return this.#waiting.length;
  }

  /** Returns true when the condition is met, or false if the deadline passes or `isFutile` holds first. */
  wait(value: T, deadlineMs: number, isFutile?: () => boolean): Promise<boolean> {
    if (this.#isMet(value)) return Promise.resolve(true);
    if (this.#closed) return Promise.resolve(false);
    return new Promise((resolve) => {
      this.#waiting.push({ value, deadlineMs, isFutile, resolve });
    });
  }

  check(nowMs: number): void {
    if (this.#waiting.length === 0) return;
    this.#waiting = this.#waiting.filter(({ value, deadlineMs, isFutile, resolve }) => {
      const met = this.#isMet(value);
      if (!met && deadlineMs > nowMs && isFutile?.() !== true) return true;
      resolve(met);
      return false;
    });
  }

  /** The condition cannot change any more. Current and later callers get false. */
  close(): void {
    this.#closed = true;
    for (const { resolve } of this.#waiting) resolve(false);
    this.#waiting = [];
  }
}
