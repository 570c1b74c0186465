const silenceMs = 10_000;

/** Calls its listener at intervals while calls are pending and none of them ends. */
export class SilenceTimer {
  readonly #onSilence: () => void;
  #pending = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(onSilence: () => void) {
    this.#onSilence = onSilence;
  }

  async during<T>(call: Promise<T>): Promise<T> {
    if (this.#pending++ === 0) this.#timer = setInterval(this.#onSilence, silenceMs);
    try {
      return await call;
    } finally {
      if (--this.#pending === 0) clearInterval(this.#timer);
      else this.#timer?.refresh();
    }
  }
}
