import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { LinearizableReads } from "./linearizable-reads.ts";
import { NO_ROOM_FOR_SNAPSHOT } from "./snapshot-receiver.ts";

interface ReadinessParts {
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  readonly reads: LinearizableReads;
  readonly electionTimeoutMs: number;
  readonly lacksRoomForSnapshot: () => boolean;
  readonly isDiskStalled: () => boolean;
}

/** On a link that works in one direction a member hears the heartbeats of its leader, but can't reach it. */
export type LeaderContact = "unknown" | "unreachable" | "reachable";

/** A short cut, such as an election, is a problem but leaves the member ready. */
export type Cuts = "all" | "long";

const behindProblems = {
  start: "has not caught up since its start",
  cut: "has not caught up since it was cut off",
  snapshot: "is behind the leader, and catches up by a snapshot",
  lag: "is behind the leader: its network or its disk is too slow for the writes",
};

/** Whether a member serves linearizable requests, as far as it knows without asking others (C4). */
export class Readiness {
  readonly #parts: ReadinessParts;
  #caughtUp: "no" | "asking" | "yes" = "no";
  /** The last event after which the member had to catch up. */
  #behindSince: keyof typeof behindProblems = "start";
  #leader: LeaderContact = "unknown";
  /** Undefined while this member leads, or can send to its leader. */
  #cutOffSinceMs: number | undefined;
  #probedMs: number;

  constructor(parts: ReadinessParts) {
    this.#parts = parts;
    this.#cutOffSinceMs = parts.clock.nowMs();
    this.#probedMs = this.#cutOffSinceMs;
  }

  get isCaughtUp(): boolean {
    return this.#caughtUp === "yes";
  }

  /** Whether the member has not caught up yet since its start. */
  get isStarting(): boolean {
    return !this.isCaughtUp && this.#behindSince === "start";
  }

  /** Whether the member was offered a snapshot, and has not caught up since. */
  get #needsSnapshot(): boolean {
    return !this.isCaughtUp && this.#behindSince === "snapshot";
  }

  /** Whether the member is known to lack changes of the last seconds, or more. */
  get isFarBehind(): boolean {
    return this.#needsSnapshot || (!this.isCaughtUp && this.#behindSince === "lag");
  }

  /** Whether the member has been cut off for so long that it is not ready. */
  get isLongCutOff(): boolean {
    const { limits, electionTimeoutMs } = this.#parts;
    return this.isCutOffFor(limits.cutOffTimeouts * electionTimeoutMs);
  }

  /**
   * Returns a check that says when to stop waiting until this member has applied a forwarded write. A member may need
   * minutes to catch up, and a caller of gRPC has already given up when its deadline passes here. A member with a stalled
   * disk counts as caught up for some seconds after it has stopped applying.
   */
  writeWaitLimit(deadlineMs: number): () => boolean {
    const { clock, limits, isDiskStalled } = this.#parts;
    const nowMs = clock.nowMs();
    const endMs = nowMs + Math.min(limits.catchUpWriteWaitMs, (deadlineMs - nowMs) / 2);
    return () => (!this.isCaughtUp || isDiskStalled()) && clock.nowMs() >= endMs;
  }

  /** The leader no longer has the entries that this member lacks. */
  snapshotOffered(): void {
    this.#behindSince = "snapshot";
    this.#parts.reads.fellBehind();
    if (this.#caughtUp === "yes") this.#caughtUp = "no";
  }

  /**
   * Notices from waiting reads that the member has fallen behind. Only entries that have not arrived count. A majority has
   * every committed entry, whereas an entry that takes long to apply would make all members unready at once.
   */
  logEndsAt(lastIndex: bigint): void {
    const { reads, limits, electionTimeoutMs } = this.#parts;
    if (!this.isCaughtUp || this.#leader !== "reachable") return;
    if (reads.waitForEntriesMs(lastIndex) < limits.lagTimeouts * electionTimeoutMs) return;
    this.#caughtUp = "no";
    this.#behindSince = "lag";
  }

  /**
   * Follower: starts a linearizable read periodically, to learn the leader's commit index. Otherwise a member that serves
   * only watches would not notice that it has fallen behind.
   */
  probe(nowMs: number): void {
    const { reads, limits, electionTimeoutMs } = this.#parts;
    if (!this.isCaughtUp || this.#leader !== "reachable") return;
    if (nowMs - this.#probedMs < limits.lagTimeouts * electionTimeoutMs) return;
    this.#probedMs = nowMs;
    // The read may time out: `logEndsAt` still sees the commit index that it waited for.
    reads.add(nowMs + electionTimeoutMs, () => {}).catch(() => {});
  }

  leaderIs(contact: LeaderContact): void {
    this.#leader = contact;
    if (contact !== "reachable") {
      this.#cutOffSinceMs ??= this.#parts.clock.nowMs();
      return;
    }
    if (this.isCaughtUp && this.isLongCutOff) {
      this.#caughtUp = "no";
      this.#behindSince = "cut";
    }
    this.#cutOffSinceMs = undefined;
  }

  /** A successful linearizable read shows that this member has caught up. Starts such a read until one succeeds. */
  confirm(): void {
    if (this.#caughtUp !== "no" || this.#leader === "unknown") return;
    this.#caughtUp = "asking";
    const { clock, limits, reads, electionTimeoutMs } = this.#parts;
    reads
      .add(clock.nowMs() + Math.max(limits.catchUpAskMs, electionTimeoutMs), () => {})
      .then(
        () => {
          this.#caughtUp = "yes";
        },
        () => {
          this.#caughtUp = "no";
        },
      );
  }

  /** Whether there has been no leader, or no connection to it, for so long that this member's state may be outdated. */
  isCutOffFor(durationMs: number): boolean {
    const sinceMs = this.#cutOffSinceMs;
    return sinceMs !== undefined && this.#parts.clock.nowMs() - sinceMs >= durationMs;
  }

  /** The reasons why the member does not serve. `cuts` says which times without a reachable leader count. */
  problems(cuts: Cuts): readonly string[] {
    const problems: string[] = [];
    if (cuts === "long" ? this.isLongCutOff : this.isCutOffFor(0)) {
      const hasLeader = this.#leader !== "unknown";
      problems.push(hasLeader ? "has no connection to the peer port of the leader" : "no leader is known");
    }
    if (this.#needsSnapshot && this.#parts.lacksRoomForSnapshot()) {
      problems.push(`is behind the leader, and ${NO_ROOM_FOR_SNAPSHOT}`);
    } else if (!this.isCaughtUp) problems.push(behindProblems[this.#behindSince]);
    return problems;
  }
}
