import {
  create,
  type DescMessage,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import type { ResponseHeader } from "@rstore/proto/rstore/v1/kv";
import { type AttemptError, attemptErrorFrom, blamesEndpoint, namedAttemptError } from "./attempt-error.ts";
import { checkedTimeoutMs } from "./call-options.ts";
import { encode } from "./encode.ts";
import type { Endpoint, Endpoints } from "./endpoints.ts";
import { RstoreError } from "./errors.ts";
import { unlessAborted } from "./pause.ts";
import { nextRequestId } from "./request-id.ts";
import { decideRetry, errorToKeep } from "./retry.ts";
import { serverTimeoutMs } from "./server-timeout.ts";
import type { CallSpan, ClientTracing, RequestSpan } from "./tracing/types.ts";
import type { Send } from "./transport.ts";

export interface UnaryOptions<O extends DescMessage> {
  readonly write: boolean;
  /** The write may be sent again, because a second application changes nothing. */
  readonly isIdempotent?: boolean;
  /** False if the caller retries by itself. */
  readonly isRetried?: boolean;
  /** The caller has chosen the leader, and looks for the next one by itself if this one no longer leads. */
  readonly isAtLeader?: boolean;
  /** The call must not wait behind large requests or responses. It may be sent twice for that. */
  readonly isUrgent?: boolean;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Chooses the endpoint of each attempt. `lastError` is that of the attempt before. */
  readonly pick: (nowMs: number, lastError?: AttemptError) => Endpoint;
  /** Only the chosen endpoint can answer. */
  readonly only?: boolean;
  /** This endpoint does not get the call when the chosen one connects slowly. */
  readonly except?: Endpoint;
  /** Sends an attempt and waits for its answer. It may fail before the timeout. */
  readonly wait?: (endpoint: Endpoint, send: Send) => Promise<Uint8Array>;
  /** What to do if the outcome of a write is unknown. */
  readonly unknownAdvice?: string;
  readonly header: (response: MessageShape<O>) => ResponseHeader | undefined;
  /** Generated if it is missing. */
  readonly requestId?: string;
  readonly tracing?: ClientTracing | undefined;
}

export function isRepeatable({
  write,
  isIdempotent = false,
}: Pick<UnaryOptions<DescMessage>, "write" | "isIdempotent">): boolean {
  return !write || isIdempotent;
}

/** Sends a call in a request of its own. It is retried by the same rules as batched operations. */
export async function callUnary<I extends DescMessage, O extends DescMessage>(
  endpoints: Endpoints,
  method: DescMethodUnary<I, O>,
  request: MessageInitShape<I>,
  options: UnaryOptions<O>,
): Promise<MessageShape<O>> {
  const { tracing, requestId = nextRequestId() } = options;
  const timeoutMs = checkedTimeoutMs(options, options.timeoutMs);
  const span = tracing?.call(method.localName);
  try {
    const response = await callUntilDone(endpoints, method, request, {
      ...options,
      timeoutMs,
      requestId,
      span,
    });
    span?.end();
    return response;
  } catch (error) {
    span?.end(error instanceof RstoreError ? error.reason : "internal");
    throw error;
  }
}

interface NamedOptions<O extends DescMessage> extends UnaryOptions<O> {
  readonly requestId: string;
  readonly span: CallSpan | undefined;
}

async function callUntilDone<I extends DescMessage, O extends DescMessage>(
  endpoints: Endpoints,
  method: DescMethodUnary<I, O>,
  request: MessageInitShape<I>,
  options: NamedOptions<O>,
): Promise<MessageShape<O>> {
  const path = `/${method.parent.typeName}/${method.name}`;
  const body = encode(method.input, create(method.input, request));
  const beganMs = performance.now();
  const deadlineMs = beganMs + options.timeoutMs;
  const isAllowed = (other: Endpoint): boolean => options.only !== true && other !== options.except;
  let doubtful = false;
  let earlierError: AttemptError | undefined;
  let lastError: AttemptError | undefined;
  /** Why a member was not ready for a read. It says more than a timeout of the next attempt there. */
  let refusal: { readonly endpoint: Endpoint | undefined; readonly error: AttemptError } | undefined;
  for (let attempts = 1; ; attempts++) {
    throwIfCanceled(options, doubtful);
    const nowMs = performance.now();
    const remainingMs = Math.max(1, deadlineMs - nowMs);
    let endpoint: Endpoint | undefined;
    let sent: RequestSpan | undefined;
    const exchange = async (): Promise<Uint8Array> => {
      const opened = await endpoints.open(options.pick(nowMs, lastError), remainingMs, isAllowed);
      throwIfCanceled(options, false);
      endpoint = opened.endpoint;
      const { tracing, span, requestId } = options;
      sent = span === undefined ? undefined : tracing?.request(path, endpoint.url, [span]);
      const timeoutMs = Math.max(1, deadlineMs - performance.now());
      const send: Send = (onChunk) =>
        opened.channel.call(path, body, {
          timeoutMs,
          serverTimeoutMs: serverTimeoutMs(timeoutMs),
          requestId,
          trace: sent,
          canFailOver: endpoints.areSeveral && options.only !== true,
          isUrgent: options.isUrgent,
          onChunk,
        });
      return options.wait?.(endpoint, send) ?? send();
    };
    try {
      const response = fromBinary(method.output, await unlessAborted(exchange(), options.signal));
      sent?.end();
      if (endpoint !== undefined) endpoints.succeeded(endpoint);
      endpoints.observe(options.header(response));
      return response;
    } catch (cause) {
      const failure = attemptErrorFrom(cause);
      const error = namedAttemptError(failure, options.requestId);
      sent?.end(error.reason);
      throwIfCanceled(options, doubtful || endpoint !== undefined);
      const failedMs = performance.now();
      const hasFailed = blamesEndpoint(error, isRepeatable(options));
      if (hasFailed && endpoint !== undefined) endpoints.failed(endpoint, failedMs, failure);
      endpoints.observeError(error.facts);
      if (!options.write && error.reason === "not-ready") refusal = { endpoint, error };
      else if (error.reason !== "deadline-exceeded" || refusal?.endpoint !== endpoint) refusal = undefined;
      const isRetried =
        options.isRetried !== false && !(options.isAtLeader === true && error.reason === "not-leader");
      const decision = decideRetry({
        write: options.write,
        once: isRepeatable(options),
        doubtful,
        unknownAdvice: options.unknownAdvice,
        error: refusal?.error ?? error,
        earlierError,
        attempts,
        elapsedMs: failedMs - beganMs,
        timeoutMs: options.timeoutMs,
        remainingMs: isRetried ? deadlineMs - failedMs : 0,
        random: Math.random(),
      });
      if (decision.type === "fail") throw decision.error;
      lastError = error;
      earlierError = errorToKeep(earlierError, error);
      doubtful ||= error.applied === "maybe";
      await new Promise((resolve) => setTimeout(resolve, decision.afterMs));
    }
  }
}

function throwIfCanceled(options: { signal?: AbortSignal; write: boolean }, sent: boolean): void {
  if (options.signal?.aborted !== true) return;
  throw new RstoreError("canceled", "the call was canceled by the caller", {
    outcome: sent && options.write ? "unknown" : "not-applied",
    cause: options.signal.reason,
  });
}
