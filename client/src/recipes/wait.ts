import type { Calls } from "../calls.ts";
import { type Reason, RstoreError } from "../errors.ts";
import { pause } from "../pause.ts";
import { passes } from "../retry.ts";

/** The delay after a failure. */
const againMs = 200;

/** The store lacks the attempt's session, lease or revision, after a long outage or because it is a new cluster. */
const outdated: ReadonlySet<Reason> = new Set<Reason>([
  "session-not-found",
  "lease-not-found",
  "future-revision",
]);

/** Retries the attempts of one wait for a turn or a job, and reports their failures as an outage. */
export class Wait {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /**
   * Repeats the attempt after errors that can pass, as long as `mayRetry` holds. An unknown outcome does no harm, because
   * each attempt writes only keys of its own lease, and revokes that lease.
   */
  async run<T>(
    attempt: () => Promise<T>,
    mayRetry: () => boolean,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    try {
      for (;;) {
        try {
          return await attempt();
        } catch (error) {
          if (!mayRetry()) throw error;
          this.#reportOrThrow(error);
        }
        await pause(againMs, signal);
      }
    } finally {
      this.#calls.outages?.forget(this);
    }
  }

  /** Repeated losses of a lease are an outage: a store that is too slow for the TTL fails no call, but serves no attempt. */
  attemptOutdated(cause: Error): void {
    this.#calls.outages?.attemptFailed(this, cause);
  }

  /** To be called when the calls of an attempt have succeeded. */
  served(): void {
    this.#calls.outages?.served(this);
  }

  #reportOrThrow(error: unknown): void {
    if (!(error instanceof RstoreError)) throw error;
    if (passes(error)) this.#calls.outages?.failed(this, error);
    else if (outdated.has(error.reason)) this.attemptOutdated(error);
    else throw error;
  }
}
