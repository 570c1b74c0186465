import type { Due } from "../apply/due-times.ts";
import type { WriteOperation } from "../apply/operation.ts";
import type { ClusterClock } from "./cluster-clock.ts";
import type { RuntimeLimits } from "./limits.ts";

interface ExpiryParts {
  readonly time: ClusterClock;
  readonly limits: RuntimeLimits;
  readonly requestTimeoutMs: number;
  /** Whether this member leads and the cluster supports leases. */
  readonly isActive: () => boolean;
  /** The lease or session that may end first. */
  readonly first: () => Due | undefined;
  readonly due: (byMs: number, limit: number) => readonly Due[];
  readonly propose: (operations: readonly WriteOperation[], deadlineMs: number) => Promise<unknown>;
}

/**
 * As leader, proposes the end of leases and sessions at their deadline. Also records the cluster time in the log while
 * there are any.
 */
export class Expiry {
  readonly #parts: ExpiryParts;
  #isProposing = false;

  constructor(parts: ExpiryParts) {
    this.#parts = parts;
  }

  /** The time at which `tick` has work. */
  dueMs(nowMs: number): number {
    const { isActive, first, time, limits } = this.#parts;
    const next = isActive() && !this.#isProposing ? first() : undefined;
    if (next === undefined) return Number.POSITIVE_INFINITY;
    return nowMs + Math.max(limits.tickMs, Math.min(next.atMs, time.saveAtMs) - time.nowMs());
  }

  tick(nowMs: number): void {
    const { isActive, first, due, time, limits } = this.#parts;
    if (this.#isProposing || !isActive() || time.isHeld) return;
    const next = first();
    if (next === undefined) return;
    const timeMs = time.nowMs();
    if (next.atMs <= timeMs) {
      const over = due(timeMs, limits.expiriesMax);
      this.#propose(
        over.map(({ kind, id }) => ({ type: "expire", kind, id })),
        nowMs,
      );
    } else if (timeMs >= time.saveAtMs) {
      // An entry without operations records the time, from which another leader continues.
      this.#propose([], nowMs);
    }
  }

  /** A proposal that fails is repeated by this leader or the next one. */
  #propose(operations: readonly WriteOperation[], nowMs: number): void {
    this.#isProposing = true;
    this.#parts
      .propose(operations, nowMs + this.#parts.requestTimeoutMs)
      .catch(() => {})
      .finally(() => {
        this.#isProposing = false;
      });
  }
}
