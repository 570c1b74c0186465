/** Failures that end within this time are no outage. Most elections are shorter. */
const briefMaxMs = 4_000;
/** The cause of an outage can change, for example when replicas come back with another certificate. */
const repeatMs = 30_000;

/** Gets the cause of an outage, or undefined when the outage is over. */
export type OutageListener = (cause: Error | undefined) => void;

/** Joins the reports of all streams and waits of a client: the listener gets a cause at intervals, and the end once. */
export class Outages {
  readonly #listener: OutageListener;
  /** For each stream or wait that has failed since its last progress: the time of the first of these failures. */
  readonly #failingSinceMs = new Map<object, number>();
  /** The streams and waits whose failures have lasted for some seconds. */
  readonly #stuck = new Set<object>();
  /** When the listener last got a cause. Undefined if there is no outage. */
  #reportedMs: number | undefined;

  constructor(listener: OutageListener) {
    this.#listener = listener;
  }

  /** A call of a wait has failed after its own retries. `source` is any object that identifies the wait. */
  failed(source: object, cause: Error): void {
    this.#stuck.add(source);
    if (this.#reportedMs !== undefined && performance.now() - this.#reportedMs < repeatMs) return;
    this.#reportedMs = performance.now();
    this.#report(cause);
  }

  /** One attempt of a stream or a wait has failed. It is an outage only if the attempts go on failing. */
  attemptFailed(source: object, cause: Error): void {
    const sinceMs = this.#failingSinceMs.get(source) ?? performance.now();
    this.#failingSinceMs.set(source, sinceMs);
    if (performance.now() - sinceMs >= briefMaxMs) this.failed(source, cause);
  }

  /** A stream or a wait has made progress. This ends the outage, unless another one is still stuck. */
  served(source: object): void {
    this.forget(source);
    if (this.#reportedMs === undefined || this.#stuck.size > 0) return;
    this.#reportedMs = undefined;
    this.#report(undefined);
  }

  /** To be called when a stream or a wait ends. A canceled one must not keep the outage from ending. */
  forget(source: object): void {
    this.#failingSinceMs.delete(source);
    this.#stuck.delete(source);
  }

  #report(cause: Error | undefined): void {
    const listener = this.#listener;
    // An error of the listener must not count as a failure of the stream that has reported.
    queueMicrotask(() => listener(cause));
  }
}
