/**
 * TCP needs two or three round trips to replace a lost packet, and each of them waits in the queue of the link. With more
 * time, a write on a lost connection would reach its default timeout before it is sent again.
 */
const graceMs = 2_000;
/** Covers the gaps between observations: the silence after a lost packet, and the start of the next large message. */
const memoryMs = 10_000;

/**
 * Remembers that large messages fill the link of a client. All its connections share this state, because they share the
 * queue of the link. Late pings alone are no sign of congestion: a replica that stalls has them too.
 */
export class Congestion {
  #seenMs = Number.NEGATIVE_INFINITY;

  /** To be called while a connection has a lasting backlog. */
  observe(): void {
    this.#seenMs = performance.now();
  }

  /** How much longer than usual a connection may be silent. */
  get graceMs(): number {
    return performance.now() - this.#seenMs < memoryMs ? graceMs : 0;
  }
}
