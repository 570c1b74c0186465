/** Outlasts most elections. */
const briefMaxMs = 4_000;

/** Reports once that a stream has failed for some seconds, and once that it continues. */
export class Outage {
  readonly #report: (cause: Error | undefined) => void;
  #beganMs: number | undefined;
  #isReported = false;

  constructor(report: (cause: Error | undefined) => void) {
    this.#report = report;
  }

  failed(cause: Error): void {
    this.#beganMs ??= performance.now();
    if (this.#isReported || performance.now() - this.#beganMs < briefMaxMs) return;
    this.#isReported = true;
    this.#report(cause);
  }

  end(): void {
    if (this.#isReported) this.#report(undefined);
    this.#isReported = false;
    this.#beganMs = undefined;
  }
}
