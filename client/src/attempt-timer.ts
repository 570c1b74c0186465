import type { RequestOptions } from "./transport.ts";

/** The timeout of a request. It starts again if a part of the response has arrived, up to the deadline of the call. */
export class AttemptTimer {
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
    this.#isArriving = true;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }
}
