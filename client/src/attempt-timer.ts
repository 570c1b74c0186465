import type { RequestOptions } from "./transport.ts";

/** Times out one attempt of a call. While the response keeps arriving, the attempt may go on until the call's deadline. */
export class AttemptTimer {
  /** Whether a part of the response has arrived. */
  hasPart = false;
  #timer: ReturnType<typeof setTimeout>;
  #isArriving = false;

  constructor({ timeoutMs, deadlineMs = 0 }: RequestOptions, onTimeout: () => void) {
    const check = (): void => {
      const leftMs = deadlineMs - performance.now();
      if (this.#isArriving && leftMs > 0) this.#timer = setTimeout(check, Math.min(timeoutMs, leftMs));
      else onTimeout();
      this.#isArriving = false;
    };
    this.#timer = setTimeout(check, timeoutMs);
  }

  chunkArrived(): void {
    this.hasPart = true;
    this.#isArriving = true;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }
}
