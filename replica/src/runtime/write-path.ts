import type { WriteOperation } from "../apply/operation.ts";
import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { Forwarder, type ForwarderParts } from "./forwarder.ts";
import type { Proposals } from "./proposals.ts";
import type { ReplicaError, WriteOptions, WriteOutcome } from "./replica-api.ts";
import { expiredError } from "./write-queue.ts";
import { needsRoom, writeUnrefused } from "./write-unrefused.ts";

interface WritePathParts extends ForwarderParts {
  readonly disk: DiskWatch;
  readonly proposals: Proposals;
  readonly isLeader: () => boolean;
  readonly isCutOff: () => boolean;
  readonly notLeaderError: () => ReplicaError;
}

/**
 * Puts writes into one queue. The leader proposes the waiting writes as entries of the log, and a follower forwards
 * them to the leader. The queue is kept when the leader changes.
 */
export class WritePath {
  readonly #parts: WritePathParts;
  readonly #forwarder: Forwarder;
  #leader: MemberId = NO_MEMBER;
  #nextExpiryMs = 0;

  constructor(parts: WritePathParts) {
    this.#parts = parts;
    this.#forwarder = new Forwarder(parts);
  }

  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const { queue, disk, isLeader, notLeaderError, wakeLoop } = this.#parts;
    if (!isLeader() && !options.forward) return Promise.reject(notLeaderError());
    if (isLeader() && disk.problem() !== undefined) return this.#writeWithoutPuts(operations, options);
    const outcomes = queue.add(operations, options);
    wakeLoop();
    return outcomes;
  }

  /** Without disk space, puts are refused. Deletes and compaction are accepted, because they free space (B11). */
  #writeWithoutPuts(
    operations: readonly WriteOperation[],
    options: WriteOptions,
  ): Promise<readonly WriteOutcome[]> {
    const { queue, disk, wakeLoop } = this.#parts;
    const error = disk.refusal();
    const refusalOf = (operation: WriteOperation) => (needsRoom(operation) ? error : undefined);
    return writeUnrefused(operations, refusalOf, (served) => {
      const outcomes = queue.add(served, options);
      wakeLoop();
      return outcomes;
    });
  }

  leaderIs(leader: MemberId, nowMs: number): void {
    const { queue, isLeader, notLeaderError } = this.#parts;
    this.#leader = leader;
    if (!isLeader()) queue.refuseImmovable(notLeaderError);
    this.#forwarder.leaderIs(leader, nowMs);
  }

  forwardUnansweredMs(nowMs: number): number {
    return this.#forwarder.unansweredMs(nowMs);
  }

  /** Called at the end of each turn of the loop. */
  turnEnded(nowMs: number): void {
    const { queue, isLeader, limits } = this.#parts;
    if (queue.unanswered === 0) return;
    if (nowMs >= this.#nextExpiryMs) {
      this.#nextExpiryMs = nowMs + limits.tickMs;
      this.#expire(nowMs);
    }
    if (!isLeader()) this.#forwarder.sendWaiting(nowMs);
  }

  #expire(nowMs: number): void {
    const { queue, proposals, notLeaderError } = this.#parts;
    const isCutOff = this.#parts.isCutOff();
    proposals.expire(nowMs, isCutOff);
    this.#forwarder.expire(nowMs, isCutOff);
    // The queue comes last, because the others return writes of sessions to it. These would be sent again in every turn.
    queue.expire(nowMs, () => (this.#leader === NO_MEMBER ? notLeaderError() : expiredError()), isCutOff);
  }

  close(error: ReplicaError): void {
    const { queue, proposals } = this.#parts;
    queue.close(error);
    proposals.close();
    this.#forwarder.close();
  }
}
