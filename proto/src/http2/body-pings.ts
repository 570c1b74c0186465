/** At 200 kbit/s, the client library gets the next answer before it gives up the connection. */
const stepBytes = 32 * 1024;
/** Servers take too many pings for an attack. A link that needs more of them is fast. */
const perSecondMax = 64;

/**
 * Places pings between the frames of request bodies. Proxies such as nginx and Envoy send nothing until much of their
 * window is used. On a slow link a later ping waits behind the whole body, so the connection would seem dead. Replicas
 * confirm the progress by themselves, but get the pings too, because a proxy may have the same window.
 */
export class BodyPings {
  #bytes = 0;
  #pings = 0;
  #secondEndMs = 0;

  /** Whether a ping is to follow a frame of `bytes`. */
  isDueAfter(bytes: number): boolean {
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
