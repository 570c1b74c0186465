import { MEMBER_BEHIND } from "@rstore/proto/words/subjects";
import type { ReadFailure, ReadState } from "../raft/types.ts";
import type { RuntimeLimits } from "./limits.ts";
import { ReplicaError } from "./replica-api.ts";
import { noMetrics, type RuntimeMetrics } from "./runtime-metrics.ts";

interface WaitingRead {
  readonly deadlineMs: number;
  readonly canFailOver: boolean;
  /** Reads the state and answers the caller. */
  readonly serve: () => void;
  readonly reject: (error: ReplicaError) => void;
  settled: boolean;
}

interface ReadRound {
  readonly reads: readonly WaitingRead[];
  readonly sinceMs: number;
  /** Set when the leader has confirmed the round. The reads are served once this index is applied. */
  index: bigint | undefined;
  confirmedMs: number;
}

/**
 * Reads that wait until this member may answer them linearizably. All reads that wait at the start of a turn share one
 * read-index request. A read never joins a request that was already sent (A11). Failed requests are repeated until the
 * deadline of the reads.
 */
export class LinearizableReads {
  readonly #limits: RuntimeLimits;
  readonly #nowMs: () => number;
  readonly #metrics: RuntimeMetrics;
  #waiting: WaitingRead[] = [];
  readonly #rounds = new Map<bigint, ReadRound>();
  #nextRequestId = 1n;
  #count = 0;
  #closed: ReplicaError | undefined;
  /** True until a read is served, and again when the member needs a snapshot. */
  #isCatchingUp = true;

  /** `nowMs` may use any clock, because only differences matter. */
  constructor(limits: RuntimeLimits, nowMs: () => number = () => 0, metrics: RuntimeMetrics = noMetrics) {
    this.#limits = limits;
    this.#nowMs = nowMs;
    this.#metrics = metrics;
  }

  get pending(): number {
    return this.#count;
  }

  /** Calls `now` when this member may answer. */
  add<T>(deadlineMs: number, now: () => T | Promise<T>, canFailOver = false): Promise<T> {
    if (this.#closed !== undefined) return Promise.reject(this.#closed);
    if (this.#count >= this.#limits.readsWaitingMax) {
      return Promise.reject(
        new ReplicaError("limit-exceeded", "too many reads wait for the leader: slow down and try again", {
          detail: { subject: "readsWaitingMax", limit: this.#limits.readsWaitingMax },
        }),
      );
    }
    this.#count += 1;
    return new Promise((resolve, reject) => {
      const serve = (): void => {
        try {
          resolve(now());
        } catch (error) {
          reject(error);
        }
      };
      this.#waiting.push({ deadlineMs, canFailOver, serve, reject, settled: false });
    });
  }

  /** Sends a request for the waiting reads, unless enough are in progress. */
  request(readIndex: (requestId: bigint) => void): void {
    if (this.#waiting.length === 0 || this.#rounds.size >= this.#limits.readRequestsMax) return;
    const requestId = this.#nextRequestId;
    this.#nextRequestId += 1n;
    this.#rounds.set(requestId, {
      reads: this.#waiting,
      sinceMs: this.#nowMs(),
      index: undefined,
      confirmedMs: Number.POSITIVE_INFINITY,
    });
    this.#metrics.readRounds.increment();
    this.#waiting = [];
    readIndex(requestId);
  }

  confirmed(states: readonly ReadState[]): void {
    for (const state of states) {
      const round = this.#rounds.get(state.requestId);
      if (round === undefined) continue;
      round.index = state.index;
      round.confirmedMs = this.#nowMs();
    }
  }

  /** The leader changed or did not answer. The reads wait for the next request. */
  failed(failures: readonly ReadFailure[]): void {
    for (const failure of failures) {
      const round = this.#rounds.get(failure.requestId);
      if (round === undefined) continue;
      this.#metrics.readFailures.labels({ reason: failure.reason }).increment();
      this.#rounds.delete(failure.requestId);
      for (const read of round.reads) if (!read.settled) this.#waiting.push(read);
    }
  }

  fellBehind(): void {
    this.#isCatchingUp = true;
  }

  /** For how long the oldest confirmed read has waited for an entry after `lastIndex`; 0 if none does. */
  waitForEntriesMs(lastIndex: bigint): number {
    for (const { index, confirmedMs } of this.#rounds.values()) {
      if (index !== undefined && index > lastIndex) return this.#nowMs() - confirmedMs;
    }
    return 0;
  }

  /** Serves reads whose index is applied. */
  serve(appliedIndex: bigint): void {
    for (const [requestId, round] of this.#rounds) {
      if (round.index === undefined || round.index > appliedIndex) continue;
      this.#rounds.delete(requestId);
      this.#isCatchingUp = false;
      this.#metrics.readDuration.observe((this.#nowMs() - round.sinceMs) / 1000);
      for (const read of round.reads) this.#settle(read, undefined);
    }
  }

  /** Fails reads at their deadline. A member that is cut off fails a read earlier if its caller tries other members. */
  expire(nowMs: number, isCutOff = false): void {
    if (this.#count === 0) return;
    const late = (read: WaitingRead): boolean =>
      !read.settled && (read.deadlineMs <= nowMs || (isCutOff && read.canFailOver));
    if (this.#waiting.some(late)) {
      const isBehind = !isCutOff && this.#isFullOfConfirmedRounds;
      for (const read of this.#waiting) if (late(read)) this.#settle(read, lateError(isBehind));
      this.#waiting = this.#waiting.filter((read) => !read.settled);
    }
    for (const [requestId, { reads, index, confirmedMs }] of this.#rounds) {
      for (const read of reads) if (late(read)) this.#settle(read, lateError(index !== undefined));
      // A member that catches up may need minutes to receive the data. Its callers can ask another one meanwhile.
      if (!this.#isCatchingUp || this.#nowMs() - confirmedMs < this.#limits.catchUpAskMs) continue;
      this.#rounds.delete(requestId);
      for (const read of reads) this.#settle(read, behindError("not-ready"));
    }
  }

  /** Whether further reads wait only because this member lacks the entries for earlier ones. */
  get #isFullOfConfirmedRounds(): boolean {
    const rounds = [...this.#rounds.values()];
    return rounds.length >= this.#limits.readRequestsMax && rounds.every(({ index }) => index !== undefined);
  }

  close(error: ReplicaError): void {
    this.#closed = error;
    for (const read of this.#waiting) this.#settle(read, error);
    for (const { reads } of this.#rounds.values()) for (const read of reads) this.#settle(read, error);
    this.#waiting = [];
    this.#rounds.clear();
  }

  #settle(read: WaitingRead, error: ReplicaError | undefined): void {
    if (read.settled) return;
    read.settled = true;
    this.#count -= 1;
    if (error === undefined) read.serve();
    else read.reject(error);
  }
}

function lateError(isBehind: boolean): ReplicaError {
  if (isBehind) return behindError("deadline-exceeded");
  return new ReplicaError(
    "deadline-exceeded",
    "no leader confirmed the read before its deadline: a majority of the members may be down or cut off",
  );
}

function behindError(reason: "deadline-exceeded" | "not-ready"): ReplicaError {
  const message = "this member has not caught up with the leader: ask another one, or wait";
  return new ReplicaError(reason, message, { detail: { subject: MEMBER_BEHIND } });
}
