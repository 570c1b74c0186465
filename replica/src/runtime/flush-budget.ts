/** Amounts are records or bytes. */
export interface FlushBudgetRules {
  /** The smallest budget, and the one after a start. */
  readonly min: number;
  readonly max: number;
  /** The budget is at most this multiple of the last flush. */
  readonly growth: number;
  /** How much longer than a small flush any flush may take. */
  readonly extraMs: number;
  /** The time that a flush may take in total. */
  readonly totalMs: number;
}

/** A flush may take this multiple of the fastest small one, so that the budget grows on a disk with a long, even delay. */
const DELAY_FACTOR = 1.25;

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
    // A flush that used none of this budget may still have been large, so it ends the series of small ones.
    if (amount === 0) this.#smallFlushesMs.length = 0;
    else if (amount <= 2 * min) this.#smallFlushesMs.push(tookMs);
    if (this.#smallFlushesMs.length > SMALL_FLUSHES) this.#smallFlushesMs.shift();
    const allowedMs = Math.min(this.#baseMs + extraMs, totalMs);
    this.#amount = this.#bounded(amount * Math.min(growth, allowedMs / tookMs));
  }

  /** The time that a smaller budget can't save. The slowest small flush is left out, because it may have met a pause. */
  get #baseMs(): number {
    const sortedMs = this.#smallFlushesMs.toSorted((a, b) => a - b);
    return Math.max(DELAY_FACTOR * (sortedMs[0] ?? 0), sortedMs.at(-2) ?? 0);
  }

  #bounded(amount: number): number {
    const { min, max } = this.#rules;
    return Math.min(Math.max(Math.floor(amount), min), max);
  }
}
