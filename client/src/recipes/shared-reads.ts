import { canceled, unlessAborted } from "../pause.ts";

/**
 * Lets concurrent callers share a read. Each call that waits for a lock reads the keys of all waiting calls, so without
 * sharing the work would grow with the square of their number.
 */
export class SharedReads<T> {
  /**
   * A name is in this map while it is being read. The value is for callers that arrived during that read: they all get
   * the result of the next one. It is undefined if nobody has arrived.
   */
  readonly #next = new Map<string, PromiseWithResolvers<T> | undefined>();
  readonly #read: (name: string) => Promise<T>;

  constructor(read: (name: string) => Promise<T>) {
    this.#read = read;
  }

  /**
   * Returns the result of a read that begins after this call. A read in progress may miss the caller's last write.
   * The signal ends only the wait of this caller.
   */
  async read(name: string, signal: AbortSignal): Promise<T> {
    if (signal.aborted) throw canceled(signal);
    const isReading = this.#next.has(name);
    const next = this.#next.get(name) ?? Promise.withResolvers<T>();
    this.#next.set(name, next);
    if (!isReading) void this.#readWhileAwaited(name);
    return unlessAborted(next.promise, signal).catch((error: unknown) => {
      throw signal.aborted ? canceled(signal) : error;
    });
  }

  async #readWhileAwaited(name: string): Promise<void> {
    for (let next = this.#next.get(name); next !== undefined; next = this.#next.get(name)) {
      this.#next.set(name, undefined);
      await this.#read(name).then(next.resolve, next.reject);
    }
    this.#next.delete(name);
  }
}
