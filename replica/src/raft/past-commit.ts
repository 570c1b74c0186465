/** In election timeouts. Longer than the usual pauses of a healthy member. */
const PERIOD_TIMEOUTS = 2;

/**
 * A leader's commit index of one to two periods ago. It measures lag in time. A count of entries would not do: a few
 * large entries take minutes over a slow link, and thousands of small ones take milliseconds.
 */
export class PastCommit {
  readonly #periodTicks: number;
  #index = 0n;
  /** The commit index at the start of this period. */
  #nextIndex = 0n;
  #elapsedTicks = 0;

  constructor(electionTimeoutTicks: number) {
    this.#periodTicks = PERIOD_TIMEOUTS * electionTimeoutTicks;
  }

  get index(): bigint {
    return this.#index;
  }

  /** A new leader does not know when its entries were committed, so they all count as old. */
  reset(commit: bigint): void {
    this.#index = commit;
    this.#nextIndex = commit;
    this.#elapsedTicks = 0;
  }

  tick(commit: bigint): void {
    if (++this.#elapsedTicks < this.#periodTicks) return;
    this.#index = this.#nextIndex;
    this.#nextIndex = commit;
    this.#elapsedTicks = 0;
  }
}
