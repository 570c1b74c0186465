/** Amounts are records or bytes. */
export interface FlushBudgetRules {
  /** The smallest budget, and the one after a start. */
  readonly min: number;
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

/** The number of small flushes whose durations are kept. */
const SMALL_FLUSHES = 8;

/**
 * How much the next flush of the store may contain (ADR 27). The cost of a record depends on the disk, and on where the
 * free pages of the store lie. So the budget starts small and follows the duration of the last flush.
 */
export class FlushBudget {
  readonly #rules: FlushBudgetRules;
  #amount: number;
  readonly #smallFlushesMs: number[] = [];

  constructor(rules: FlushBudgetRules) {
    this.#rules = rules;
    this.#amount = this.#bounded(rules.min);
  }

  get amount(): number {
    return this.#amount;
  }

  flushed(amount: number, tookMs: number): void {
    const { min, growth, extraMs, totalMs } = this.#rules;
    if (amount <= 2 * min) this.#smallFlushesMs.push(tookMs);
    if (this.#smallFlushesMs.length > SMALL_FLUSHES) this.#smallFlushesMs.shift();
    const allowedMs = Math.min(JITTER * this.#baseMs + extraMs, totalMs);
    this.#amount = this.#bounded(amount * Math.min(growth, allowedMs / tookMs));
  }

  /** The time that a smaller budget can't save. It is that of the second slowest small flush, so a single pause doesn't count. */
  get #baseMs(): number {
    const [slowest = 0, second = slowest] = this.#smallFlushesMs.toSorted((a, b) => b - a);
    return second;
  }

  #bounded(amount: number): number {
    const { min, max } = this.#rules;
    return Math.min(Math.max(Math.floor(amount), min), max);
  }
}
