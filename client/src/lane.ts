import { create, fromBinary } from "@bufbuild/protobuf";
import { BatchRequestSchema, type BatchResponse, BatchResponseSchema } from "@rstore/proto/rstore/v1/kv";
import { afterTurn } from "./after-turn.ts";
import {
  AttemptError,
  attemptErrorFrom,
  attemptErrorFromAnswer,
  blamesEndpoint,
  namedAttemptError,
} from "./attempt-error.ts";
import type { Opened } from "./connection-race.ts";
import { isCutRead } from "./cut-read.ts";
import { encode } from "./encode.ts";
import type { Endpoint, Endpoints } from "./endpoints.ts";
import { timeoutText } from "./error-texts.ts";
import { type Reason, RstoreError } from "./errors.ts";
import { headerFrom, setRequestId } from "./operations.ts";
import type { OperationAnswer, PendingOperation } from "./pending-operation.ts";
import { nextRequestId } from "./request-id.ts";
import { decideRetry, earlierFailureText, endsSession, errorToKeep, passes, writeAdvice } from "./retry.ts";
import { serverTimeoutMs } from "./server-timeout.ts";
import { type SlowRequests, smallMaxBytes } from "./slow-requests.ts";
import type { ClientTracing, RequestSpan } from "./tracing/types.ts";
import type { RenewLogin, Send, TransportTraits } from "./transport.ts";
import type { AnswerHeader } from "./types.ts";
import type { WriteSessions } from "./write-sessions.ts";

export interface LaneOptions extends TransportTraits {
  readonly write: boolean;
  readonly endpoints: Endpoints;
  readonly slowRequests: SlowRequests;
  readonly pick: (nowMs: number) => Endpoint;
  readonly batchMaxOperations: number;
  readonly batchMaxBytes: number;
  readonly inflightMaxRequests: number;
  readonly queueMaxOperations: number;
  /** A read without an answer after this time is tried on another replica, which gets twice the time. */
  readonly readAttemptTimeoutMs: number;
  readonly onAnswer: (header: AnswerHeader) => void;
  /** Makes it safe to send writes again. */
  readonly sessions?: WriteSessions | undefined;
  readonly tracing?: ClientTracing | undefined;
}

const sweepIntervalMs = 20;
const batchPath = "/rstore.v1.KvService/Batch";

/**
 * Combines concurrent calls into Batch requests. A single call is sent immediately. Calls that are made in the same
 * turn, or while the maximum of requests is in progress, share a request. Writes, linearizable reads and serializable
 * reads have separate lanes, so that a read does not wait for the disk write of another call.
 */
export class Lane {
  readonly #options: LaneOptions;
  #queue: PendingOperation[] = [];
  #inflight = 0;
  #scheduled = false;
  /** Requests in progress that may end after the deadline of one of their operations. */
  readonly #mixed = new Set<readonly PendingOperation[]>();
  #sweep: ReturnType<typeof setTimeout> | undefined;
  /** Reduced if a replica reports a lower limit. */
  #batchMaxOperations: number;

  constructor(options: LaneOptions) {
    this.#options = options;
    this.#batchMaxOperations = options.batchMaxOperations;
  }

  add(pending: PendingOperation): Promise<OperationAnswer> {
    const { queueMaxOperations } = this.#options;
    if (this.#queue.length >= queueMaxOperations) {
      const message = `${queueMaxOperations} calls are already waiting in this client: make fewer calls at once`;
      pending.reject(
        new RstoreError("limit-exceeded", message, {
          facts: { subject: "queueMaxOperations", limit: BigInt(queueMaxOperations) },
        }),
      );
    } else {
      this.#enqueue(pending);
    }
    return pending.answer;
  }

  /** Cancels one call. */
  cancel(pending: PendingOperation, cause: unknown): void {
    if (pending.settled) return;
    pending.reject(this.#unanswered(pending, "canceled", "the call was canceled by the caller", cause));
  }

  /** The error of a call that ends without an answer. */
  #unanswered(pending: PendingOperation, reason: Reason, message: string, cause?: unknown): RstoreError {
    const mayBeApplied = this.#options.write && (pending.sent || pending.doubtful);
    if (!mayBeApplied) return new RstoreError(reason, message, { cause });
    return new RstoreError(reason, `${message}; ${writeAdvice}`, { outcome: "unknown", cause });
  }

  #enqueue(pending: PendingOperation): void {
    pending.sent = false;
    this.#queue.push(pending);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    afterTurn(() => {
      this.#scheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    let next = 0;
    while (next < this.#queue.length && this.#inflight < this.#options.inflightMaxRequests) {
      const [batch, end] = this.#take(next);
      next = end;
      if (batch.length > 0) void this.#send(batch);
    }
    this.#queue = next === this.#queue.length ? [] : this.#queue.slice(next);
    this.#sweepLater();
  }

  /** Returns the next batch within the limits, and the index after it. */
  #take(start: number): [PendingOperation[], number] {
    const { batchMaxBytes } = this.#options;
    const batch: PendingOperation[] = [];
    let bytes = 0;
    let next = start;
    for (; next < this.#queue.length && batch.length < this.#batchMaxOperations; next++) {
      const pending = this.#queue[next]!;
      this.#expireIfDue(pending);
      if (pending.settled) continue;
      if (batch.length > 0 && (pending.alone || bytes + pending.sizeBytes > batchMaxBytes)) break;
      batch.push(pending);
      bytes += pending.sizeBytes;
      if (pending.alone) return [batch, next + 1];
    }
    return [batch, next];
  }

  async #send(taken: readonly PendingOperation[]): Promise<void> {
    const { endpoints, pick } = this.#options;
    const requestId = taken[0]!.requestId ?? nextRequestId();
    this.#inflight++;
    this.#watchDeadlines(taken);
    try {
      const session = this.#options.sessions?.opening(performance.now(), lastDeadlineMs(taken));
      if (session !== undefined) {
        this.#watchAnyDeadline(taken);
        await session;
      }
      const opening = endpoints.open(pick(performance.now()), this.#attemptTimeoutMs(taken));
      const opened = opening instanceof Promise ? await opening : opening;
      if (this.#options.write) this.#numberWrites(taken);
      // Calls may have been canceled while the connection was opened.
      const batch = taken.filter(({ settled }) => !settled);
      if (batch.length > 0) await this.#exchange(batch, opened, requestId);
    } catch (error) {
      this.#failBatch(taken, namedAttemptError(attemptErrorFrom(error), requestId));
    } finally {
      this.#inflight--;
      this.#mixed.delete(taken);
    }
    if (this.#queue.length > 0) this.#schedule();
  }

  async #exchange(
    batch: readonly PendingOperation[],
    { endpoint, channel }: Opened<Endpoint>,
    requestId: string,
  ): Promise<void> {
    const { endpoints, slowRequests, write } = this.#options;
    const body = create(BatchRequestSchema);
    for (const pending of batch) {
      pending.sent = true;
      body.operations.push(pending.operation);
    }
    const timeoutMs = this.#attemptTimeoutMs(batch);
    const span = this.#requestSpan(batch, endpoint);
    let response: BatchResponse;
    let renewLogin: RenewLogin | undefined;
    try {
      const request = encode(BatchRequestSchema, body);
      const send: Send = (onChunk) =>
        channel.call(batchPath, request, {
          timeoutMs,
          deadlineMs: lastDeadlineMs(batch),
          serverTimeoutMs: serverTimeoutMs(timeoutMs),
          requestId,
          trace: span,
          canFailOver: endpoints.areSeveral,
          onChunk,
          onWithoutLogin: (given) => {
            renewLogin = given;
          },
        });
      const isRepeatable = !write || batch.every((pending) => pending.write !== undefined);
      const isSmall = write && request.length <= smallMaxBytes;
      const bytes = await slowRequests.wait(endpoint, send, { isRepeatable, isSmall });
      response = decodeBatch(bytes, batch.length);
    } catch (cause) {
      const error = attemptErrorFrom(cause);
      span?.end(error.reason);
      if (blamesEndpoint(error, !write)) endpoints.failed(endpoint, performance.now(), error);
      throw error;
    }
    span?.end();
    const header = headerFrom(response.header);
    this.#options.onAnswer(header);
    const refusal = this.#settle(batch, response, header, requestId, renewLogin);
    if (refusal === undefined) endpoints.succeeded(endpoint);
    else endpoints.failed(endpoint, performance.now(), refusal);
  }

  /** A write keeps its sequence number for all attempts. */
  #numberWrites(batch: readonly PendingOperation[]): void {
    const nowMs = performance.now();
    const session = this.#options.sessions?.current(nowMs);
    for (const pending of batch) {
      if (pending.settled) continue;
      // A write that may have been applied without a number is never sent again, so it does not reach this line.
      if (session !== undefined && pending.write === undefined) {
        // Only the cluster of the session can apply the write.
        const error = pending.cluster?.errorFor(session.clusterId);
        if (error === undefined) pending.write = session.begin();
        else pending.reject(error);
      }
      // Without a session, this removes the number that an earlier attempt has released.
      setRequestId(pending.operation, pending.write?.requestId(nowMs));
    }
  }

  /** A read gets twice the time after each timeout: if all replicas are slow, none would ever answer in time. */
  #attemptTimeoutMs(batch: readonly PendingOperation[]): number {
    const { write, readAttemptTimeoutMs } = this.#options;
    const timeouts = batch.reduce((most, pending) => Math.max(most, pending.timeouts), 0);
    const remainingMs = Math.max(1, lastDeadlineMs(batch) - performance.now());
    return write ? remainingMs : Math.min(remainingMs, readAttemptTimeoutMs * 2 ** timeouts);
  }

  #watchDeadlines(batch: readonly PendingOperation[]): void {
    const first = batch[0]!.deadlineMs;
    if (batch.every(({ deadlineMs }) => Math.abs(deadlineMs - first) <= sweepIntervalMs / 2)) return;
    this.#watchAnyDeadline(batch);
  }

  #watchAnyDeadline(batch: readonly PendingOperation[]): void {
    this.#mixed.add(batch);
    this.#sweepLater();
  }

  #requestSpan(batch: readonly PendingOperation[], endpoint: Endpoint): RequestSpan | undefined {
    const { tracing } = this.#options;
    if (tracing === undefined) return undefined;
    const calls = batch.map(({ span }) => span).filter((span) => span !== undefined);
    return calls.length === 0 ? undefined : tracing.request(batchPath, endpoint.url, calls);
  }

  /** Returns an error if the next request should go to another replica, for example because this replica was removed. */
  #settle(
    batch: readonly PendingOperation[],
    response: BatchResponse,
    header: AnswerHeader,
    requestId: string,
    renewLogin: RenewLogin | undefined,
  ): AttemptError | undefined {
    let refusal: AttemptError | undefined;
    this.#options.endpoints.observe(response.header);
    for (let i = 0; i < batch.length; i++) {
      const pending = batch[i]!;
      if (pending.settled) continue;
      const { result } = response.results[i]!;
      // The reads of a batch share the room of its response, so even a small range can be cut.
      if (batch.length > 1 && isCutRead(pending.operation, result)) {
        pending.alone = true;
        this.#enqueue(pending);
        continue;
      }
      if (result.case !== "error" && result.case !== undefined) {
        pending.resolve({ result, header });
        continue;
      }
      const error = result.value;
      const attempt = attemptErrorFromAnswer(error?.code ?? 13, error?.message ?? "no result", error?.detail);
      if (blamesEndpoint(attempt, !this.#options.write)) refusal = attempt;
      this.#options.endpoints.observeError(attempt.facts);
      this.#fail(
        pending,
        namedAttemptError(temporaryIfLoginHelps(pending, attempt, renewLogin), requestId),
        batch.length,
      );
    }
    return refusal;
  }

  #failBatch(batch: readonly PendingOperation[], error: AttemptError): void {
    this.#options.endpoints.observeError(error.facts);
    const { subject, limit } = error.facts;
    const tooMany = subject === "batch_max_operations" && limit !== undefined && limit < batch.length;
    if (tooMany) this.#batchMaxOperations = Math.max(1, Number(limit));
    for (const pending of batch) {
      if (pending.settled) continue;
      if (tooMany) this.#enqueue(pending);
      else this.#fail(pending, error, batch.length);
    }
  }

  #fail(pending: PendingOperation, error: AttemptError, batchLength: number): void {
    const { write, mayResend = false } = this.#options;
    const returnsTooMuch = error.facts.subject === "txn_result_max_bytes";
    if (returnsTooMuch && error.applied === "no") {
      // The state machine refused the write, so no attempt was applied. A new number is needed, because the session
      // would repeat the refusal for this one.
      pending.endWrite();
      pending.doubtful = false;
    }
    const isTooLarge = error.reason === "too-large" || returnsTooMuch;
    if (isTooLarge && batchLength > 1 && (!write || error.applied === "no")) {
      pending.alone = true;
      this.#enqueue(pending);
      return;
    }
    pending.attempts++;
    if (error.reason === "deadline-exceeded") pending.timeouts++;
    const nowMs = performance.now();
    // The refusal may belong to a second copy of a write that was applied. Only writes of a session are marked: other
    // writes are not retried once they are doubtful, so every change of the leader would fail them.
    if (mayResend && pending.write !== undefined && passes(error)) pending.doubtful = true;
    const renumbered = this.#renumber(pending, error);
    const decision = decideRetry({
      write,
      error,
      earlierError: pending.earlierError,
      once: pending.write !== undefined,
      doubtful: pending.doubtful,
      renumbered,
      attempts: pending.attempts,
      elapsedMs: nowMs - pending.beganMs,
      remainingMs: pending.deadlineMs - nowMs,
      random: Math.random(),
    });
    pending.earlierError = errorToKeep(pending.earlierError, error);
    if (write && !renumbered && error.applied === "maybe") pending.doubtful = true;
    if (decision.type === "fail") pending.reject(decision.error);
    else setTimeout(() => this.#enqueue(pending), decision.afterMs);
  }

  /** Whether the session refused a write that was never applied. Such a write can get a new number. */
  #renumber(pending: PendingOperation, error: AttemptError): boolean {
    if (pending.write === undefined || !endsSession(error)) return false;
    this.#options.sessions?.ended(pending.write.session);
    if (pending.doubtful) return false;
    pending.endWrite();
    return true;
  }

  /** Rejects operations whose deadline has passed. These may be in the queue, or in a request with a later deadline. */
  #sweepLater(): void {
    if (this.#sweep !== undefined || (this.#queue.length === 0 && this.#mixed.size === 0)) return;
    this.#sweep = setTimeout(() => {
      this.#sweep = undefined;
      for (const pending of this.#queue) this.#expireIfDue(pending);
      this.#queue = this.#queue.filter(({ settled }) => !settled);
      for (const batch of this.#mixed) {
        for (const pending of batch) this.#expireIfDue(pending);
      }
      this.#sweepLater();
    }, sweepIntervalMs);
  }

  #expireIfDue(pending: PendingOperation): void {
    if (pending.settled || pending.deadlineMs > performance.now()) return;
    const timeout = timeoutText(pending.deadlineMs - pending.beganMs);
    const message = `no answer ${timeout}${earlierFailureText(pending.earlierError)}`;
    pending.reject(this.#unanswered(pending, "deadline-exceeded", message, pending.earlierError));
  }
}

/**
 * A replica checks the login of a request first. If it refuses a single operation as unauthenticated, the login ended after
 * that check, for example because the password was set again. The retry is then refused as a whole, and logs in.
 * A denial is retried only once: behind a proxy that drops logins, the next attempt has none either.
 */
function temporaryIfLoginHelps(
  pending: PendingOperation,
  error: AttemptError,
  renewLogin: RenewLogin | undefined,
): AttemptError {
  if (error.reason === "unauthenticated") return error.asTemporary();
  if (pending.lackedLogin || renewLogin?.(error) !== true) return error;
  pending.lackedLogin = true;
  return error.asTemporary();
}

function lastDeadlineMs(batch: readonly PendingOperation[]): number {
  return batch.reduce((last, { deadlineMs }) => Math.max(last, deadlineMs), 0);
}

function decodeBatch(bytes: Uint8Array, count: number): BatchResponse {
  const response = fromBinary(BatchResponseSchema, bytes);
  if (response.results.length !== count) {
    const message = `${response.results.length} results for ${count} operations`;
    throw new AttemptError("internal", message, { applied: "maybe" });
  }
  return response;
}
