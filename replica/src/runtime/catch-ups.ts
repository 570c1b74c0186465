import type { MemberId } from "../raft/types.ts";
import type { DurableLog } from "../storage/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";

export interface CatchUpParts {
  readonly log: DurableLog;
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  /** The last index that this member's store has on disk. */
  readonly durableApplied: () => bigint;
  /** As leader: the index up to which a member has acknowledged the log. */
  readonly acknowledged: (peer: MemberId) => bigint | undefined;
}

interface CatchUp {
  /** Bytes of the log that the follower lacked after its snapshot. */
  readonly lackedBytes: number;
  index: bigint;
  progressMs: number;
}

/**
 * Followers that have installed a snapshot, and now receive the entries that were written during its transfer. These can
 * be far more than the log usually keeps (A15).
 */
export class CatchUps {
  readonly #parts: CatchUpParts;
  readonly #followers = new Map<MemberId, CatchUp>();

  constructor(parts: CatchUpParts) {
    this.#parts = parts;
  }

  /** The follower has acknowledged the snapshot at this index. */
  installed(peer: MemberId, index: bigint): void {
    if (this.#followers.has(peer)) return;
    const { log, clock } = this.#parts;
    this.#followers.set(peer, { lackedBytes: log.bytesAfter(index), index, progressMs: clock.nowMs() });
  }

  /** The indexes after which followers need the log, as of the last `update`. */
  get indexes(): bigint[] {
    return Array.from(this.#followers.values(), ({ index }) => index);
  }

  /**
   * Forgets followers that have caught up or stalled, and those whose lag has grown by more than `growthMaxBytes`: a
   * follower that is slower than the writes would only fill the disk.
   */
  update(growthMaxBytes: number): void {
    for (const [peer, catchUp] of this.#followers) {
      if (!this.#continues(peer, catchUp, growthMaxBytes)) this.#followers.delete(peer);
    }
  }

  #continues(peer: MemberId, catchUp: CatchUp, growthMaxBytes: number): boolean {
    const { log, clock, limits, acknowledged, durableApplied } = this.#parts;
    const index = acknowledged(peer);
    if (index === undefined || index >= durableApplied() || index + 1n < log.firstIndex()) return false;
    if (index > catchUp.index) {
      catchUp.index = index;
      catchUp.progressMs = clock.nowMs();
    }
    if (clock.nowMs() - catchUp.progressMs >= limits.snapshotStalledMs) return false;
    return log.bytesAfter(index) <= catchUp.lackedBytes + growthMaxBytes;
  }
}
