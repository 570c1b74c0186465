/**
 * Limits the duration of a step. A record that is not in the page cache blocks the event loop until the disk has read it.
 * Not for steps whose extent must be the same on all members.
 */
export interface StepTime {
  readonly clock: { nowMs(): number };
  readonly maxMs: number;
}

/** Tells whether the time of a step has passed. Once true, it stays true. */
export type StepTimer = () => boolean;

export function startTimer(time: StepTime | undefined): StepTimer {
  if (time === undefined) return () => false;
  const endMs = time.clock.nowMs() + time.maxMs;
  return () => time.clock.nowMs() >= endMs;
}

/** The limits of one step of a long job. A step processes at least one record. */
export interface StepBudget {
  readonly maxRecords: number;
  readonly maxBytes: number;
  readonly time?: StepTime | undefined;
}

/** The rest of a budget. */
export class StepMeter {
  readonly #isLate: StepTimer;
  #records: number;
  #bytes: number;

  constructor(budget: StepBudget) {
    this.#isLate = startTimer(budget.time);
    this.#records = budget.maxRecords;
    this.#bytes = budget.maxBytes;
  }

  get spent(): boolean {
    return this.#records <= 0 || this.#bytes <= 0;
  }

  spend(bytes: number): void {
    this.#records = this.#isLate() ? 0 : this.#records - 1;
    this.#bytes -= bytes;
  }
}
