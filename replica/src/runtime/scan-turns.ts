import type { CallEnd } from "./call-end.ts";
import type { Clock } from "./clock.ts";
import { DeadlineQueue } from "./deadline-queue.ts";
import { oncePending } from "./once-pending.ts";

/** Most scans that take a step in one turn of the event loop. */
const TURN_MAX_SCANS = 8;

/**
 * A scan takes this many steps in a row, and then queues again. With single steps, no scan would finish under overload.
 * Without a limit, a few very long scans would block all others.
 */
const ROW_MAX_STEPS = 64;

/**
 * Shares the event loop among reads that visit many keys and keep few, such as counts. If each of a thousand took a step in
 * every turn, a turn would be longer than the election timeout.
 */
export class ScanTurns {
  readonly #clock: Clock;
  readonly #waiting = new DeadlineQueue<{ readonly call: CallEnd; readonly resume: () => void }>();
  readonly #continuing: (() => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns a function to await before each step. It also resolves when the call has ended, so the scan must check that. */
  open(call: CallEnd): () => Promise<void> {
    let steps = 0;
    return () =>
      new Promise((resume) => {
        if (steps++ % ROW_MAX_STEPS > 0) this.#continuing.push(resume);
        else this.#waiting.add({ call, resume }, this.#clock.nowMs());
        this.#setNextTurn();
      });
  }

  readonly #setNextTurn = oncePending(
    (run) => this.#clock.soon(run),
    () => this.#nextTurn(),
  );

  #nextTurn(): void {
    const nowMs = this.#clock.nowMs();
    for (const { resume } of this.#waiting.takeEnded(nowMs)) resume();
    for (let scans = 0; scans < TURN_MAX_SCANS; scans++) {
      const resume = this.#continuing.shift() ?? this.#waiting.take(nowMs)?.resume;
      resume?.();
    }
    if (this.#continuing.length + this.#waiting.size > 0) this.#setNextTurn();
  }
}
