import { BATCH_OVERHEAD_BYTES, commandMaxKeys } from "../apply/command.ts";
import type { WriteOperation, WriteRefusal } from "../apply/operation.ts";
import { operationSizeBytes } from "../apply/operation-codec.ts";
import { ENTRY_DELETE_MAX_KEYS } from "../mvcc/limits.ts";
import type { RuntimeLimits } from "./limits.ts";
import { ENTRY_PREVIOUS_MAX_VALUES, maxPreviousValues } from "./previous-values.ts";
import { type CallOptions, ReplicaError, type WriteOutcome } from "./replica-api.ts";
import { canFailOver, type RequestContext } from "./request-context.ts";
import { laneOf, type WriteLane } from "./write-lane.ts";
import type { WriteTrace } from "./write-trace.ts";

/** The writes of one call, from their arrival until they are answered. */
export interface QueuedWrite {
  readonly operations: readonly WriteOperation[];
  readonly sizeBytes: number;
  readonly lane: WriteLane;
  /** Most keys that the writes may change. */
  readonly maxKeys: number;
  readonly maxPreviousValues: number;
  readonly deadlineMs: number;
  /** The client requests of the writes; empty for writes of the replica itself. */
  readonly requests: readonly RequestContext[];
  /** The traces of the writes on this leader. */
  traces: readonly WriteTrace[];
  /** Whether another leader may be tried as long as the writes were certainly not applied. */
  readonly forward: boolean;
  /** Whether every operation belongs to a session, so that a repeated write is applied once (D9). */
  readonly isRepeatable: boolean;
  readonly resolve: (outcomes: readonly WriteOutcome[]) => void;
  readonly reject: (error: ReplicaError) => void;
  /**
   * The reason why the write waits again. The caller receives it if no leader accepts the write in time, or if the
   * write may have been applied before.
   */
  refusal: ReplicaError | undefined;
  isWaiting: boolean;
  /** Whether the caller was answered. Later results are ignored. */
  settled: boolean;
}

export interface WriteBatch {
  readonly lane: WriteLane;
  readonly writes: readonly QueuedWrite[];
  readonly sizeBytes: number;
  /** The number of places at the front of the queue from which the batch was chosen. */
  readonly visited: number;
  /** The writes in these places that keep waiting. */
  readonly passed: readonly QueuedWrite[];
}

const NONE: readonly never[] = [];

/**
 * Writes that wait to be proposed here or forwarded to the leader. They keep waiting when the role of this member
 * changes. A write returns to the queue if it was certainly not applied because the leader changed. One that may have
 * been applied never returns, unless it belongs to a session.
 */
export class WriteQueue {
  readonly #limits: RuntimeLimits;
  #waiting: QueuedWrite[] = [];
  #waitingBytes = 0;
  #unanswered = 0;
  /** Lanes in which the last search found no write, and that got none since. */
  readonly #emptyLanes = new Set<WriteLane>();
  /** The queue counts as overloaded until this time, because a write has missed its deadline in a backlog. */
  #overloadEndMs: number | undefined;
  #closed: ReplicaError | undefined;

  constructor(limits: RuntimeLimits) {
    this.#limits = limits;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** Whether more waits than fits into one entry. */
  get hasBacklog(): boolean {
    return this.#waitingBytes > this.#limits.entryTargetBytes;
  }

  get isOverloaded(): boolean {
    return this.#overloadEndMs !== undefined;
  }

  /** False if no write of the lane waits. This avoids a search of the whole queue in each turn. */
  mayHave(lane: WriteLane): boolean {
    return !this.#emptyLanes.has(lane);
  }

  /** A write has reached its deadline, here or in progress. */
  missedDeadline(nowMs: number): void {
    if (this.hasBacklog) this.#overloadEndMs = nowMs + this.#limits.overloadLastsMs;
  }

  get lastDeadlineMs(): number | undefined {
    return this.#waiting.at(-1)?.deadlineMs;
  }

  /** The number of calls without an answer, wherever their writes are. */
  get unanswered(): number {
    return this.#unanswered;
  }

  add(
    operations: readonly WriteOperation[],
    { deadlineMs, requests = NONE, forward = false }: CallOptions & { readonly forward?: boolean },
  ): Promise<readonly WriteOutcome[]> {
    if (this.#closed !== undefined) return Promise.reject(this.#closed);
    let sizeBytes = 0;
    let maxKeys = 0;
    let previousValues = 0;
    for (const operation of operations) {
      sizeBytes += operationSizeBytes(operation);
      maxKeys += commandMaxKeys(operation);
      previousValues += maxPreviousValues(operation);
    }
    const { entryMaxBytes, proposalQueueMaxBytes: limit } = this.#limits;
    if (sizeBytes + BATCH_OVERHEAD_BYTES > entryMaxBytes) return Promise.reject(tooLargeError(entryMaxBytes));
    const lane = laneOf(operations, sizeBytes, this.#limits);
    const reserveBytes = lane === "lease" ? this.#limits.passingMaxBytes : 0;
    if (this.#waitingBytes + sizeBytes > limit + reserveBytes) return Promise.reject(queueFullError(limit));
    this.#unanswered += 1;
    return new Promise((resolve, reject) => {
      this.#insert({
        operations,
        sizeBytes,
        lane,
        maxKeys,
        maxPreviousValues: previousValues,
        deadlineMs,
        requests,
        traces: NONE,
        forward,
        isRepeatable: operations.every(({ request }) => request !== undefined),
        resolve,
        reject,
        refusal: undefined,
        isWaiting: true,
        settled: false,
      });
    });
  }

  /**
   * Under overload, the leader places a forwarded write by its deadline. It has waited on its follower already, and at the
   * end of the queue it would always be too late.
   */
  #insert(write: QueuedWrite): void {
    if (this.isOverloaded && !write.forward && write.lane !== "lease") {
      const before = this.#waiting.findLastIndex(({ deadlineMs }) => deadlineMs <= write.deadlineMs);
      this.#waiting.splice(before + 1, 0, write);
    } else this.#waiting.push(write);
    this.#emptyLanes.delete(write.lane);
    this.#waitingBytes += write.sizeBytes;
  }

  /**
   * The next writes that fit into one entry together. No write may use up the limits of the others. The main lane takes writes
   * of all lanes. It passes those with a deadline before `minDeadlineMs`, except renewals: a late one still keeps its lease.
   */
  next(lane: WriteLane, targetBytes: number, minDeadlineMs = Number.NEGATIVE_INFINITY): WriteBatch {
    const passed: QueuedWrite[] = [];
    const writes: QueuedWrite[] = [];
    let operations = 0;
    let keys = 0;
    let previousValues = 0;
    let bytes = 0;
    let visited = 0;
    for (; visited < this.#waiting.length; visited++) {
      const write = this.#waiting[visited]!;
      if (write.settled) continue;
      const isLate = write.deadlineMs < minDeadlineMs && write.lane !== "lease";
      if (lane === "main" ? isLate : write.lane !== lane) {
        passed.push(write);
        continue;
      }
      const isFull =
        bytes + write.sizeBytes > targetBytes ||
        operations + write.operations.length > this.#limits.entryMaxOperations ||
        keys + write.maxKeys > ENTRY_DELETE_MAX_KEYS ||
        previousValues + write.maxPreviousValues > ENTRY_PREVIOUS_MAX_VALUES;
      if (writes.length > 0 && isFull) break;
      writes.push(write);
      bytes += write.sizeBytes;
      operations += write.operations.length;
      keys += write.maxKeys;
      previousValues += write.maxPreviousValues;
    }
    if (writes.length === 0 && lane !== "main") this.#emptyLanes.add(lane);
    return { lane, writes, sizeBytes: bytes, visited, passed };
  }

  take({ visited, passed }: WriteBatch): void {
    const front = this.#waiting.splice(0, visited);
    if (passed.length > 0) this.#waiting = passed.concat(this.#waiting);
    let kept = 0;
    for (const write of front) {
      if (write === passed[kept]) {
        kept += 1;
        continue;
      }
      write.isWaiting = false;
      this.#waitingBytes -= write.sizeBytes;
    }
  }

  answer(write: QueuedWrite, outcomes: readonly WriteOutcome[]): void {
    if (write.settled) return;
    this.#settle(write, write.traces.length === 0 ? undefined : refusalOf(outcomes));
    write.resolve(mayBeApplied(write) ? outcomes.map((outcome) => honestOutcome(write, outcome)) : outcomes);
  }

  /** Fails a write, or returns it to the queue for another leader. Returns true in the latter case. */
  failed(write: QueuedWrite, error: ReplicaError): boolean {
    if (write.settled) return false;
    if (this.#closed !== undefined || !mayGoElsewhere(write, error)) {
      this.#fail(write, error);
      return false;
    }
    if (write.isWaiting) return true;
    write.isWaiting = true;
    for (const trace of write.traces) trace.ended(error.reason);
    write.traces = NONE;
    if (!mayBeApplied(write)) write.refusal = error;
    this.#insert(write);
    return true;
  }

  /** Leadership was lost: refuses waiting writes that may not be forwarded. */
  refuseImmovable(error: () => ReplicaError): void {
    for (const write of this.#waiting) if (!write.forward) this.#fail(write, error());
    this.#dropSettled();
  }

  /** Fails waiting writes at their deadline. A member that is cut off fails a write earlier if its caller tries other members. */
  expire(nowMs: number, error: () => ReplicaError, isCutOff = false): void {
    if (nowMs >= (this.#overloadEndMs ?? nowMs)) this.#overloadEndMs = undefined;
    for (const write of this.#waiting) {
      const isDue = write.deadlineMs <= nowMs || (isCutOff && canFailOver(write.requests));
      if (!isDue) continue;
      this.missedDeadline(nowMs);
      this.#fail(write, write.refusal ?? error());
    }
    this.#dropSettled();
  }

  #dropSettled(): void {
    if (!this.#waiting.some(({ settled }) => settled)) return;
    this.#waiting = this.#waiting.filter(({ settled }) => !settled);
    this.#waitingBytes = this.#waiting.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** The replica stops. */
  close(error: ReplicaError): void {
    this.#closed = error;
    for (const write of this.#waiting) this.#fail(write, error);
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  #fail(write: QueuedWrite, error: ReplicaError): void {
    if (write.settled) return;
    const told = mayBeApplied(write) ? write.refusal! : error;
    this.#settle(write, told.reason);
    write.reject(told);
  }

  #settle(write: QueuedWrite, problem: string | undefined): void {
    write.settled = true;
    this.#unanswered -= 1;
    for (const trace of write.traces) trace.ended(problem);
  }
}

export function tooLargeError(limit: number): ReplicaError {
  return new ReplicaError("too-large", `the writes of one call take more than ${limit} bytes: split them`, {
    outcome: "not-applied",
    detail: { subject: "proposalMaxBytes", limit },
  });
}

function queueFullError(limit: number): ReplicaError {
  return new ReplicaError("limit-exceeded", "too many writes are waiting: slow down and try again", {
    outcome: "not-applied",
    detail: { subject: "proposalQueueMaxBytes", limit },
  });
}

/** Whether the write was certainly not applied because the leader changed, so that another leader may accept it. */
function isOfLeadership({ outcome, reason }: ReplicaError): boolean {
  const leads = reason !== "not-leader" && reason !== "no-leader" && reason !== "shutting-down";
  return outcome === "not-applied" && !leads;
}

/** Whether the write was sent to a leader that did not answer, and waits to be sent again. */
function mayBeApplied({ refusal }: QueuedWrite): boolean {
  return refusal?.outcome === "unknown";
}

/** Refusals that are decided before the result of an earlier attempt is looked up, or that replace it. */
const BEFORE_RESULT: readonly WriteRefusal["reason"][] = [
  "session-not-found",
  "request-forgotten",
  "permission-denied",
  "login-ended",
];

/** If a write may have been applied before, a refusal now does not show that it was not. */
function honestOutcome({ refusal }: QueuedWrite, outcome: WriteOutcome): WriteOutcome {
  const isTurnedAway =
    outcome.type === "failed" ||
    (outcome.type === "refused" && BEFORE_RESULT.includes(outcome.refusal.reason));
  return isTurnedAway ? { type: "failed", error: refusal! } : outcome;
}

/** Whether another leader may be given a write that failed with this error. */
export function mayGoElsewhere(
  { forward, isRepeatable }: Pick<QueuedWrite, "forward" | "isRepeatable">,
  error: ReplicaError,
): boolean {
  return forward && (isOfLeadership(error) || (isRepeatable && error.outcome === "unknown"));
}

/** Whether the caller of a write that may have been applied can send it to another member. */
export function canBeResent({ isRepeatable, requests }: QueuedWrite): boolean {
  return isRepeatable && canFailOver(requests);
}

export function cutOffError(): ReplicaError {
  return unknownOutcomeError("this member has lost its leader");
}

function refusalOf(outcomes: readonly WriteOutcome[]): string | undefined {
  const refused = outcomes.find((outcome) => outcome.type === "refused");
  return refused?.type === "refused" ? refused.refusal.reason : undefined;
}

export function expiredError(): ReplicaError {
  const message = "the deadline passed before the write was proposed; it was not applied";
  return new ReplicaError("deadline-exceeded", message, { outcome: "not-applied" });
}

export function unknownOutcomeError(why: string): ReplicaError {
  const message = `${why}: the write may or may not have been applied; read before you repeat it`;
  return new ReplicaError("outcome-unknown", message, { outcome: "unknown" });
}
