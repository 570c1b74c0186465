/** Outlasts most elections. */
const briefMaxMs = 4_000;
/** The cause of an outage can change, for example when replicas come back with another certificate. */
const repeatMs = 30_000;

/** Gets the cause of an outage, or undefined if the store serves the client. */
export type OutageListener = (cause: Error | undefined) => void;

/** Reports each progress of a stream, and its failures when they have lasted for some seconds. */
export class Outage {
  readonly #report: OutageListener;
  #beganMs: number | undefined;

  constructor(report: OutageListener) {
    this.#report = report;
  }

  failed(cause: Error): void {
    this.#beganMs ??= performance.now();
    if (performance.now() - this.#beganMs >= briefMaxMs) this.#report(cause);
  }

  /** Reports even if this stream has not failed, because the stream that reported an outage may have been canceled. */
  end(): void {
    this.#beganMs = undefined;
    this.#report(undefined);
  }
}

/** Joins the reports of all streams and waits of a client: the listener gets a cause at intervals, and the end once. */
export function joinOutages(listener: OutageListener): OutageListener {
  let reportedMs: number | undefined;
  return (cause) => {
    if (cause === undefined && reportedMs === undefined) return;
    if (cause !== undefined && reportedMs !== undefined && performance.now() - reportedMs < repeatMs) return;
    reportedMs = cause === undefined ? undefined : performance.now();
    // An error of the listener must not count as a failure of the stream that has reported.
    queueMicrotask(() => listener(cause));
  };
}
