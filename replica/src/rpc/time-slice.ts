import { setImmediate as turn } from "node:timers/promises";
import { limits } from "../runtime/limits.ts";
import { ReplicaError, type StateReads } from "../runtime/replica-api.ts";

/**
 * The time for which the reads of one batch or transaction may keep the event loop. Each read is short, but thousands in a
 * row would delay heartbeats until the member counts as lost.
 */
export class TimeSlice {
  readonly #state: StateReads;
  #scanTurn: (() => Promise<void>) | undefined;
  readonly #deadlineMs: number;
  #endMs = performance.now() + limits.readTurnMaxMs;

  constructor(state: StateReads, deadlineMs: number) {
    this.#state = state;
    this.#deadlineMs = deadlineMs;
  }

  get isOver(): boolean {
    return performance.now() >= this.#endMs;
  }

  /**
   * Lets other calls run, and begins a new slice. Like a long range, a large response needs a place to grow, so the
   * caller must hold none. Rejects with a ReplicaError after the deadline.
   */
  async renew(heldBytes: number): Promise<void> {
    if (performance.now() >= this.#deadlineMs) {
      const message = "the deadline passed before everything was read: send fewer operations at once";
      throw new ReplicaError("deadline-exceeded", message);
    }
    if (heldBytes <= limits.smallReadMaxBytes) {
      this.#scanTurn ??= this.#state.openScan(this.#deadlineMs);
      await this.#scanTurn();
    } else {
      const leave = await this.#state.takeRangePlace(heldBytes, this.#deadlineMs);
      await turn();
      leave();
    }
    this.#endMs = performance.now() + limits.readTurnMaxMs;
  }
}
