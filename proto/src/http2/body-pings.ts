/** More than the window of a replica, which confirms the progress of a body by itself. */
const largeWindowBytes = 8 * 1024 * 1024;
/** At 200 kbit/s, the client library gets the next answer before it gives up the connection. */
const stepBytes = 32 * 1024;
/** Servers take too many pings for an attack. A link that needs more of them is fast. */
const perSecondMax = 64;

/**
 * Places pings between the frames of request bodies. A proxy that grants a large window, as nginx does, sends nothing
 * while a body arrives. On a slow link a later ping waits behind the whole body, so the connection would seem dead.
 */
export class BodyPings {
  #bytes = 0;
  #pings = 0;
  #secondEndMs = 0;

  /** Whether a ping is to follow a frame of `bytes`, which has left `windowBytes` of the window of its stream. */
  isDueAfter(bytes: number, windowBytes: number): boolean {
    if (windowBytes < largeWindowBytes) return false;
    this.#bytes += bytes;
    if (this.#bytes < stepBytes) return false;
    this.#bytes = 0;
    const nowMs = performance.now();
    if (nowMs >= this.#secondEndMs) {
      this.#secondEndMs = nowMs + 1_000;
      this.#pings = 0;
    }
    return ++this.#pings <= perSecondMax;
  }
}
