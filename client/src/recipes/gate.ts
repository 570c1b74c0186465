import { canceled, unlessAborted } from "../pause.ts";

/** Limits how many tasks run at the same time. The others wait in the order of their calls. */
export class Gate {
  #free: number;
  readonly #waiting = new Set<() => void>();

  constructor(places: number) {
    this.#free = places;
  }

  /** The signal ends the wait for a place. */
  async run<T>(task: () => Promise<T>, signal: AbortSignal): Promise<T> {
    if (signal.aborted) throw canceled(signal);
    const { promise, resolve: admit } = Promise.withResolvers<void>();
    this.#waiting.add(admit);
    this.#admitNext();
    try {
      await unlessAborted(promise, signal).catch(() => Promise.reject(canceled(signal)));
      return await task();
    } finally {
      const hadPlace = !this.#waiting.delete(admit);
      if (hadPlace) this.#free++;
      this.#admitNext();
    }
  }

  #admitNext(): void {
    const [admit] = this.#waiting;
    if (admit === undefined || this.#free === 0) return;
    this.#free--;
    this.#waiting.delete(admit);
    admit();
  }
}
