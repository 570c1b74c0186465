import type { RuntimeLimits } from "./limits.ts";

interface CommitState {
  readonly term: bigint;
  readonly committed: bigint;
  readonly writesWait: boolean;
}

/**
 * Notices that writes wait while the commit index stands still. Reads don't show this, because they need only heartbeats (A19).
 * An overloaded cluster also lets writes wait, but keeps committing.
 */
export class CommitWatch {
  readonly #stalledMs: number;
  readonly #rememberedMs: number;
  #term = 0n;
  #committed = 0n;
  /** When writes were first and last seen waiting at this commit index. */
  #firstMs: number | undefined;
  #lastMs = 0;

  constructor(limits: RuntimeLimits, electionTimeoutMs: number) {
    this.#stalledMs = limits.stalledCommitTimeouts * electionTimeoutMs;
    this.#rememberedMs = limits.waitingWriteRememberedTimeouts * electionTimeoutMs;
  }

  turnEnded(nowMs: number, { term, committed, writesWait }: CommitState): void {
    const hasMoved = term !== this.#term || committed !== this.#committed;
    if (hasMoved || nowMs - this.#lastMs > this.#rememberedMs) this.#firstMs = undefined;
    this.#term = term;
    this.#committed = committed;
    if (!writesWait) return;
    this.#firstMs ??= nowMs;
    this.#lastMs = nowMs;
  }

  get isStalled(): boolean {
    return this.#firstMs !== undefined && this.#lastMs - this.#firstMs >= this.#stalledMs;
  }
}
