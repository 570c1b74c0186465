import type { Clock } from "./clock.ts";

interface ClusterClockParts {
  readonly clock: Pick<Clock, "nowMs">;
  /** The cluster time according to the applied entries. */
  readonly appliedMs: () => number;
  readonly appliedTerm: () => bigint;
  readonly electionTimeoutMs: number;
  /** While there are leases, the log records the time at least this often. */
  readonly savedEveryMs: number;
}

/**
 * The cluster time, by which leases and sessions end. The leader measures it with its monotonic clock, and each entry
 * contains it. The time stops while there is no leader, and for one election timeout after an election, so that clients
 * can renew leases that they could not renew meanwhile. It also stops while the leader's process is suspended (C5, C6).
 */
export class ClusterClock {
  readonly #parts: ClusterClockParts;
  #timeMs = 0;
  #readAtMs: number;
  #startsAtMs = 0;
  /** The last applied time and term, and the moment at which this member saw them. */
  #seenMs = -1;
  #seenTerm = 0n;
  #seenAtMs = 0;
  #term = 0n;
  /** The cluster time at which this member began to lead. */
  #ledFromMs = 0;

  constructor(parts: ClusterClockParts) {
    this.#parts = parts;
    this.#readAtMs = parts.clock.nowMs();
  }

  /**
   * This member leads in this term, and its time continues from the applied one. Must be called before the first entry
   * of the term is proposed: time that this member counted as an earlier leader would end leases early (C6). Repeated
   * calls have no effect.
   */
  leads(term: bigint): void {
    if (term === this.#term) return;
    this.#term = term;
    const { clock, appliedMs, electionTimeoutMs } = this.#parts;
    this.#timeMs = appliedMs();
    this.#ledFromMs = this.#timeMs;
    this.#readAtMs = clock.nowMs();
    this.#startsAtMs = this.#readAtMs + electionTimeoutMs;
  }

  /** Whether the time is stopped after an election. */
  get isHeld(): boolean {
    return this.#parts.clock.nowMs() < this.#startsAtMs;
  }

  /**
   * The cluster time at which the leader should record the time next. Time that is not recorded is lost when the leader
   * changes, so leases would never end under leaders that change more often than they record it. The interval therefore
   * begins at one election timeout, and doubles up to `savedEveryMs`.
   */
  get saveAtMs(): number {
    const { appliedMs, electionTimeoutMs, savedEveryMs } = this.#parts;
    const savedMs = appliedMs();
    return savedMs + Math.min(Math.max(savedMs - this.#ledFromMs, electionTimeoutMs), savedEveryMs);
  }

  /** Called in every turn of the loop. */
  follow(): void {
    const appliedMs = this.#parts.appliedMs();
    const appliedTerm = this.#parts.appliedTerm();
    // A new leader continues from the applied time, so its first entries don't change that time.
    if (appliedMs === this.#seenMs && appliedTerm === this.#seenTerm) return;
    this.#seenMs = appliedMs;
    this.#seenTerm = appliedTerm;
    this.#seenAtMs = this.#parts.clock.nowMs();
  }

  /**
   * An estimate of the leader's time on any member, only for display. It exceeds the applied time by at most the
   * interval at which a leader records the time, since the time stops without a leader.
   */
  estimateMs(): number {
    const { clock, savedEveryMs } = this.#parts;
    this.follow();
    return this.#seenMs + Math.min(clock.nowMs() - this.#seenAtMs, savedEveryMs);
  }

  /**
   * The cluster time on the leader. Must be read several times in an election timeout, because one reading adds at most
   * that much.
   */
  nowMs(): number {
    const { clock, appliedMs, electionTimeoutMs } = this.#parts;
    const nowMs = clock.nowMs();
    const passedMs = nowMs - Math.max(this.#readAtMs, this.#startsAtMs);
    this.#timeMs = Math.max(appliedMs(), this.#timeMs + Math.min(Math.max(0, passedMs), electionTimeoutMs));
    this.#readAtMs = nowMs;
    return Math.floor(this.#timeMs);
  }
}
