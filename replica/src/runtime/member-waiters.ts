import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import { Waiters } from "./waiters.ts";

interface MemberConditions {
  readonly leader: () => MemberId;
  readonly isIdle: () => boolean;
  readonly revision: () => bigint;
  readonly compactedRevision: () => bigint;
  /** Whether the membership change at this index, or a later one, is committed and no longer joint. */
  readonly isSettled: (index: bigint) => boolean;
}

/** Callers that wait for a state of the member. */
export class MemberWaiters {
  /** Waits until the given member leads, or any member if it is NO_MEMBER. */
  readonly leader: Waiters<MemberId>;
  readonly idle: Waiters<undefined>;
  readonly revision: Waiters<bigint>;
  readonly compaction: Waiters<bigint>;
  readonly change: Waiters<bigint>;
  /** Waits until the given condition on the logs of the members holds. */
  readonly replication = new Waiters<() => boolean>((isMet) => isMet());
  readonly #all: readonly Pick<Waiters<unknown>, "size" | "check" | "close">[];

  constructor({ leader, isIdle, revision, compactedRevision, isSettled }: MemberConditions) {
    this.leader = new Waiters((wanted) =>
      wanted === NO_MEMBER ? leader() !== NO_MEMBER : leader() === wanted,
    );
    this.idle = new Waiters(isIdle);
    this.revision = new Waiters((wanted) => revision() >= wanted);
    this.compaction = new Waiters((wanted) => compactedRevision() >= wanted);
    this.change = new Waiters(isSettled);
    this.#all = [this.leader, this.idle, this.revision, this.compaction, this.change, this.replication];
  }

  get anyWaits(): boolean {
    return this.#all.some(({ size }) => size > 0);
  }

  check(nowMs: number): void {
    for (const waiters of this.#all) waiters.check(nowMs);
  }

  close(): void {
    for (const waiters of this.#all) waiters.close();
  }
}
