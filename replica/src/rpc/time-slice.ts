import { setImmediate as turn } from "node:timers/promises";
import { hasEnded } from "../runtime/call-end.ts";
import { limits } from "../runtime/limits.ts";
import { type CallOptions, ReplicaError, type StateReads } from "../runtime/replica-api.ts";

/**
 * The time for which the reads of one batch or transaction may keep the event loop. Each read is short, but thousands in a
 * row would delay heartbeats until the member counts as lost.
 */
export class TimeSlice {
  readonly #state: StateReads;
  #scanTurn: (() => Promise<void>) | undefined;
  readonly #call: CallOptions;
  #endMs = performance.now() + limits.readTurnMaxMs;

  constructor(state: StateReads, call: CallOptions) {
    this.#state = state;
    this.#call = call;
  }

  get isOver(): boolean {
    return performance.now() >= this.#endMs;
  }

  /**
   * Lets other calls run, and begins a new slice. Like a long range, a large response needs a place to grow, so the
   * caller must hold none. Rejects with a ReplicaError if the call has ended.
   */
  async renew(heldBytes: number): Promise<void> {
    if (hasEnded(this.#call, performance.now())) {
      const message = "the deadline passed before everything was read: send fewer operations at once";
      throw new ReplicaError("deadline-exceeded", message);
    }
    if (heldBytes <= limits.smallReadMaxBytes) {
      this.#scanTurn ??= this.#state.openScan(this.#call);
      await this.#scanTurn();
    } else {
      const leave = await this.#state.takeRangePlace(heldBytes, this.#call);
      await turn();
      leave();
    }
    this.#endMs = performance.now() + limits.readTurnMaxMs;
  }
}
