import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import type { Span } from "../tracing/types.ts";
import { ForwardError, type PeerTransport, type RequestOrigin } from "../transport/types.ts";
import type { Clock } from "./clock.ts";
import { type EncodedWrites, encodeWrites } from "./encode-writes.ts";
import { decodeOutcomes } from "./forwarding-codec.ts";
import type { RuntimeLimits } from "./limits.ts";
import { ReplicaError, type WriteOutcome } from "./replica-api.ts";
import { namesOf, REQUESTS_NAMED_MAX } from "./request-context.ts";
import {
  canBeResent,
  cutOffError,
  expiredError,
  mayGoElsewhere,
  type QueuedWrite,
  unknownOutcomeError,
  type WriteQueue,
} from "./write-queue.ts";
import { type WindowPlace, WriteWindow } from "./write-window.ts";

export interface ForwarderParts {
  readonly queue: WriteQueue;
  readonly transport: Pick<PeerTransport, "forward">;
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  readonly log?: Logger;
  readonly wakeLoop: () => void;
  /** Whether several heartbeats of the current leader are missing. False without a leader. */
  readonly isLeaderSilent: () => boolean;
  /**
   * Resolves when this member has applied the revision and has compacted its history up to `compacted`, or at the deadline.
   * A member that catches up or has a stalled disk gives up sooner.
   */
  readonly awaitRevision: (revision: bigint, deadlineMs: number, compacted: bigint) => Promise<unknown>;
}

/** The writes in one message to a leader. */
interface SentBatch {
  readonly leader: MemberId;
  readonly writes: readonly QueuedWrite[];
  readonly sentMs: number;
  /** If another member leads now, the response must arrive by this time. */
  answerByMs: number;
  /** Whether its repeatable writes were queued again for another leader. */
  isPassedOn: boolean;
}

/**
 * Forwards a follower's writes to the leader. Writes that wait at the same time share a message, and a few messages are
 * in progress at once, in no guaranteed order. A silent leader is sent nothing: writes that wait here were certainly
 * not applied and can go to the next leader.
 */
export class Forwarder {
  readonly #parts: ForwarderParts;
  readonly #sent = new Set<SentBatch>();
  #leader: MemberId = NO_MEMBER;
  /** Each leader has its own window, so that messages to a former leader do not delay other writes. */
  #last: { readonly leader: MemberId; readonly window: WriteWindow } | undefined;
  /** Whether the last leader was silent at the last check. */
  #wasSilent = false;
  /**
   * After a leader has refused a write, writes are sent again only from this time on, since it will refuse them for a
   * moment.
   */
  #askAgainMs = 0;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
  }

  /** How long the oldest message to the current leader has waited for its response. */
  unansweredMs(nowMs: number): number {
    for (const { leader, sentMs } of this.#sent) if (leader === this.#leader) return nowMs - sentMs;
    return 0;
  }

  /** The replica stops. Writes that were sent may have been applied. */
  close(): void {
    for (const { writes } of this.#sent) {
      for (const write of writes)
        this.#parts.queue.failed(
          write,
          unknownOutcomeError("the replica stopped before the leader answered"),
        );
    }
  }

  /**
   * Called when the leader changes. Writes that were sent to a former leader may have been applied. Its response is on
   * the way, unless it was already silent before the election.
   */
  leaderIs(leader: MemberId, nowMs: number): void {
    if (leader !== this.#leader) this.#askAgainMs = 0;
    this.#leader = leader;
    if (leader === NO_MEMBER) return;
    const answerMs = this.#wasSilent ? 0 : this.#parts.limits.formerLeaderAnswerMs;
    this.#wasSilent = false;
    for (const batch of this.#sent) {
      if (batch.leader === leader) batch.answerByMs = Number.POSITIVE_INFINITY;
      else {
        batch.answerByMs = Math.min(batch.answerByMs, nowMs + answerMs);
        this.#passOn(batch);
      }
    }
  }

  /** Queues repeatable writes again. The first response of either leader counts, since both are the same. */
  #passOn(batch: SentBatch): void {
    if (batch.isPassedOn) return;
    for (const write of batch.writes) {
      if (write.isRepeatable) this.#parts.queue.failed(write, replacedError());
    }
    batch.isPassedOn = true;
  }

  /** Called in each turn of a follower's loop. Sends the waiting writes in as few messages as possible. */
  sendWaiting(nowMs: number): void {
    const { queue, clock, isLeaderSilent } = this.#parts;
    const leader = this.#leader;
    if (leader === NO_MEMBER) return;
    this.#wasSilent = isLeaderSilent();
    if (queue.waiting === 0 || this.#wasSilent || nowMs < this.#askAgainMs) return;
    const window = this.#windowOf(leader);
    for (let batch = window.next(nowMs); batch !== undefined; batch = window.next(nowMs)) {
      queue.take(batch);
      if (batch.writes.length === 0) continue;
      const encoded = encodeWrites(queue, batch.writes, { originTimeMs: clock.wallMs() });
      if (encoded !== undefined) void this.#send(leader, encoded, window.enter(batch, nowMs));
    }
  }

  #windowOf(leader: MemberId): WriteWindow {
    if (this.#last?.leader !== leader) {
      const { queue, limits } = this.#parts;
      const { forwardTargetBytes: targetBytes, forwardsUnderWayMax: batchesMax } = limits;
      this.#last = { leader, window: new WriteWindow({ queue, limits, targetBytes, batchesMax }) };
    }
    return this.#last.window;
  }

  /** Fails writes at their deadline. A member that is cut off fails a write earlier if its caller can resend it. */
  expire(nowMs: number, isCutOff = false): void {
    for (const batch of this.#sent) {
      const isFormer = batch.answerByMs <= nowMs;
      for (const write of batch.writes) {
        if (!write.settled && write.deadlineMs <= nowMs) this.#parts.queue.missedDeadline(nowMs);
        if (isFormer) this.#failedIn(batch, write, replacedError());
        else if (write.deadlineMs <= nowMs) this.#failedIn(batch, write, lateError());
        else if (isCutOff && canBeResent(write)) this.#failedIn(batch, write, cutOffError());
      }
    }
  }

  #failedIn({ isPassedOn }: SentBatch, write: QueuedWrite, error: ReplicaError): void {
    if (!isPassedOn || !write.isRepeatable) this.#failed(write, error);
  }

  async #send(
    leader: MemberId,
    { writes, operations, data }: EncodedWrites,
    place: WindowPlace,
  ): Promise<void> {
    const { transport, clock, wakeLoop } = this.#parts;
    const window = this.#windowOf(leader);
    const sentMs = clock.nowMs();
    const sent = { leader, writes, sentMs, answerByMs: Number.POSITIVE_INFINITY, isPassedOn: false };
    this.#sent.add(sent);
    const deadlineMs = Math.max(...writes.map((write) => write.deadlineMs));
    const passing = this.#pass(leader, writes);
    try {
      const answered = await transport.forward(leader, data, deadlineMs, passing.origins);
      passing.ended();
      const outcomes = decodeOutcomes(answered);
      if (outcomes.length !== operations.length)
        throw new Error("the leader returned results for another number of operations");
      if (outcomes[0]?.type !== "failed") window.completed(place, clock.nowMs());
      this.#answered(sent, outcomes);
    } catch (error) {
      const failure = forwardFailure(error, deadlineMs - clock.nowMs());
      passing.ended(failure.reason);
      for (const write of writes) this.#failedIn(sent, write, failure);
    }
    this.#sent.delete(sent);
    window.leave(place, clock.nowMs());
    wakeLoop();
  }

  #answered(batch: SentBatch, outcomes: readonly WriteOutcome[]): void {
    let at = 0;
    for (const write of batch.writes) {
      const own = outcomes.slice(at, at + write.operations.length);
      const [first] = own;
      // A leader that has lost leadership refuses all operations of a write.
      if (first?.type === "failed" && mayGoElsewhere(write, first.error))
        this.#failedIn(batch, write, first.error);
      else void this.#answer(write, own);
      at += write.operations.length;
    }
  }

  /** Answers the caller once this member has applied the writes, so that its later reads here include them. */
  async #answer(write: QueuedWrite, outcomes: readonly WriteOutcome[]): Promise<void> {
    let revision = 0n;
    // A compaction takes no revision of its own.
    let compacted = 0n;
    for (const outcome of outcomes) {
      if ("revision" in outcome && outcome.revision > revision) revision = outcome.revision;
      if (outcome.type === "compact") compacted = outcome.revision;
    }
    await this.#parts.awaitRevision(revision, write.deadlineMs, compacted);
    this.#parts.queue.answer(write, outcomes);
  }

  #failed(write: QueuedWrite, error: ReplicaError): void {
    const { queue, clock, limits, wakeLoop } = this.#parts;
    if (!queue.failed(write, error)) return;
    const nowMs = clock.nowMs();
    if (nowMs < this.#askAgainMs) return;
    this.#askAgainMs = nowMs + limits.leaderRetryMs;
    clock.after(limits.leaderRetryMs, wakeLoop);
  }

  #pass(leader: MemberId, writes: readonly QueuedWrite[]): Passing {
    const { log } = this.#parts;
    const requests = writes.flatMap((write) => write.requests);
    if (log?.isDebug) {
      log.record("request.forwarded", { to: formatId(leader), requests: namesOf(requests) });
    }
    const spans: Span[] = [];
    const origins = requests.slice(0, REQUESTS_NAMED_MAX).map((request): RequestOrigin => {
      const span = request.span?.child("rstore.forward", { isCall: true });
      if (span !== undefined) spans.push(span);
      const { traceParent = "", traceState = "" } = request.trace ?? {};
      return { id: request.id, traceParent: span?.traceParent ?? traceParent, traceState };
    });
    return {
      origins,
      ended(problem) {
        for (const span of spans) span.end(problem);
      },
    };
  }
}

/** The requests whose writes are in a message, as far as they are listed, and their spans. */
interface Passing {
  readonly origins: readonly RequestOrigin[];
  ended(problem?: string): void;
}

function replacedError(): ReplicaError {
  return unknownOutcomeError("the leader was replaced before it answered");
}

function lateError(): ReplicaError {
  return unknownOutcomeError("the leader did not answer before the deadline");
}

function forwardFailure(error: unknown, leftMs: number): ReplicaError {
  if (error instanceof ForwardError && !error.sent) {
    // The transport sends nothing in the last millisecond.
    if (leftMs < 1) return expiredError();
    const message = "the leader can't be reached: the write was not applied; try again";
    return new ReplicaError("no-leader", message, { outcome: "not-applied", cause: error });
  }
  return unknownOutcomeError(`the leader did not answer (${(error as Error).message})`);
}
