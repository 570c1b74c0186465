/** Amounts are records or bytes. */
export interface FlushBudgetRules {
  /** The smallest budget, and the one after a start. */
  readonly min: number;
  /** The budget after a quick flush of less than `min`, which says nothing about the disk's throughput. */
  readonly afterIdle: number;
  readonly max: number;
  /** The budget is at most this multiple of the last flush. */
  readonly growth: number;
  /** The time that a flush may take in addition to that of a small one. */
  readonly extraMs: number;
  /** The time that a flush may take in total. */
  readonly totalMs: number;
}

/** Flushes of the same size differ in their duration by up to this factor. */
const JITTER = 1.5;

/**
 * How much the next flush of the store may contain (ADR 27). The cost of a record depends on the disk, and on where the
 * free pages of the store lie. So the budget starts small and follows the duration of the last flush.
 */
export class FlushBudget {
  readonly #rules: FlushBudgetRules;
  #amount: number;
  /** The duration of a small flush. A smaller budget can't save this time. */
  #baseMs = 0;

  constructor(rules: FlushBudgetRules) {
    this.#rules = rules;
    this.#amount = this.#bounded(rules.min);
  }

  get amount(): number {
    return this.#amount;
  }

  flushed(amount: number, tookMs: number): void {
    const { min, afterIdle, growth, extraMs, totalMs } = this.#rules;
    const isIdle = amount < min;
    if (isIdle || this.#amount <= min || tookMs < this.#baseMs) this.#baseMs = tookMs;
    const allowedMs = Math.min(JITTER * this.#baseMs + extraMs, totalMs);
    if (isIdle) this.#amount = this.#bounded(tookMs > extraMs ? min : afterIdle);
    else this.#amount = this.#bounded(amount * Math.min(growth, allowedMs / tookMs));
  }

  #bounded(amount: number): number {
    const { min, max } = this.#rules;
    return Math.min(Math.max(Math.floor(amount), min), max);
  }
}
