/**
 * Notices that small messages of a connection wait behind large ones, as on a slow link. Data then keeps arriving while
 * a ping is unanswered. HTTP/2 can't move a message ahead of the bytes that are already in the buffers of TCP.
 */
export class Backlog {
  #exists = false;
  readonly #ping: (answered: () => void) => void;
  /** The number of checks since the unanswered ping was sent. Undefined without such a ping. */
  #checks: number | undefined;

  constructor(ping: (answered: () => void) => void) {
    this.#ping = ping;
  }

  /** Set when the answer to a ping is late. Cleared by a timely answer. */
  get exists(): boolean {
    return this.#exists;
  }

  /**
   * Whether data has arrived in two intervals while the present ping is late. One is not enough, because the last response
   * of a failed replica can cross the ping.
   */
  isLasting(roundTripChecks: number): boolean {
    return (this.#checks ?? 0) >= roundTripChecks + 2;
  }

  /** To be called when the connection is idle. Short calls cause no checks, so no ping would end the backlog. */
  clear(): void {
    this.#exists = false;
  }

  /** To be called after each interval in which data has arrived. `roundTripChecks` is the usual round trip, in intervals. */
  check(roundTripChecks: number): void {
    if (this.#checks === undefined) {
      this.#checks = 0;
      this.#ping(() => {
        this.#exists = this.#checks! > roundTripChecks;
        this.#checks = undefined;
      });
    } else if (++this.#checks > roundTripChecks) this.#exists = true;
  }
}
