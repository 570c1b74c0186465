import type { Logger } from "../log.ts";
import type { Status } from "../raft/status.ts";
import type { ReplicaConfig } from "./config.ts";
import type { RuntimeLimits } from "./limits.ts";

export interface StallCheckParts {
  readonly config: ReplicaConfig;
  readonly limits: RuntimeLimits;
  readonly status: () => Status;
  readonly isLeader: () => boolean;
  readonly handOver: () => Promise<void>;
  /** The start of the oldest write to the log in progress; undefined if there is none. */
  readonly writingSinceMs: () => number | undefined;
  readonly log: Logger;
  readonly failed: (error: unknown) => void;
}

/**
 * A stalled leader stays until its write has taken this many times as long as another voter needed. On shared storage
 * all disks are slow at once, and a write can wait for the one before it. Another leader would be no faster then, and its
 * election would stop reads and writes for the time of several disk writes.
 */
const SLOWER_FACTOR = 3;

/** A stalled leader hands over at the latest this many election timeouts after another voter has stored its log. */
const STAY_MAX_TIMEOUTS = 6;

/** The comparison needs the status of all members, which is too costly to build in every turn of the loop. */
const COMPARE_INTERVAL_MS = 20;

/**
 * A leader whose disk is stalled transfers its leadership if another voter is much faster, long before the disk deadline
 * ends the process. The number of its writes in progress is bounded, so all writes of clients wait for the disk (B12).
 */
export class StallCheck {
  readonly #parts: StallCheckParts;
  #nextMs = 0;
  /** The last write that another voter completed first: its start, and its age when that was noticed. */
  #overtaken: { readonly sinceMs: number; readonly afterMs: number } | undefined;

  constructor(parts: StallCheckParts) {
    this.#parts = parts;
  }

  tick(nowMs: number): void {
    const { config, limits, log, isLeader, handOver, writingSinceMs, failed } = this.#parts;
    const allowedMs = limits.stalledWriteTimeouts * config.electionTimeoutMs;
    const sinceMs = writingSinceMs() ?? nowMs;
    const tookMs = nowMs - sinceMs;
    // The comparison begins early, so that a leader with fast followers waits no longer than `allowedMs`.
    if (tookMs < allowedMs / SLOWER_FACTOR / 2 || nowMs < this.#nextMs || !isLeader()) return;
    this.#nextMs = nowMs + COMPARE_INTERVAL_MS;
    if (!isStoredElsewhere(this.#parts.status())) return;
    if (this.#overtaken?.sinceMs !== sinceMs) this.#overtaken = { sinceMs, afterMs: tookMs };
    const { afterMs } = this.#overtaken;
    const stayMs = Math.min(SLOWER_FACTOR * afterMs, afterMs + STAY_MAX_TIMEOUTS * config.electionTimeoutMs);
    if (tookMs < Math.max(allowedMs, stayMs)) return;
    this.#nextMs = nowMs + allowedMs;
    log.record("disk.stalled", { tookMs });
    handOver().catch(failed);
  }
}

/** Whether another voter that answers has the whole log of this leader on its disk. */
function isStoredElsewhere(status: Status): boolean {
  const { voters } = status.configuration.configuration;
  return status.members.some(
    ({ id, recentActive, match }) =>
      id !== status.id && recentActive && voters.includes(id) && match === status.lastIndex,
  );
}
