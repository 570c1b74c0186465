import { ConnectError, type ContextKey, createContextKey, type HandlerContext } from "@connectrpc/connect";
import type { Logger } from "../log.ts";
import type { CallOptions, ReplicaError, RpcLimits } from "../runtime/replica-api.ts";
import type { RequestContext } from "../runtime/request-context.ts";
import { deadlineFrom } from "./deadline.ts";
import { connectErrorFromReplicaError, type ErrorDialect, replicaErrorFromUnknown } from "./errors.ts";

/** The data that the client port passes to a service with each call. */
export interface Call {
  readonly deadlineMs: number;
  readonly extensionMs: number;
  readonly request: RequestContext;
  /** Set if the call is refused before its body is read. */
  readonly refusal: ConnectError | undefined;
}

export const callKey: ContextKey<Call | undefined> = createContextKey<Call | undefined>(undefined, {
  description: "rstore call",
});

export interface ServiceOptions {
  readonly limits: RpcLimits;
  readonly log?: Logger | undefined;
  /** Converts errors; by default to the errors of rstore's own API. */
  readonly errorFrom?: ErrorDialect | undefined;
}

/** Runs a unary call with its deadline, and converts errors for the caller. */
export async function answerCall<Response>(
  context: HandlerContext,
  options: ServiceOptions,
  run: (deadlineMs: number, call: CallOptions) => Promise<Response> | Response,
): Promise<Response> {
  const { limits, errorFrom = connectErrorFromReplicaError } = options;
  const call = context.values.get(callKey);
  const deadlineMs = call?.deadlineMs ?? deadlineFrom(performance.now(), context.timeoutMs(), limits);
  try {
    const given = call && callOptions(deadlineMs, call.request, call.extensionMs);
    return await run(deadlineMs, given ?? { deadlineMs });
  } catch (thrown) {
    // A call that waits, such as one for a lock, ends like this when its caller disconnects.
    if (context.signal.aborted && thrown === context.signal.reason) throw thrown;
    const to = { log: options.log, request: call?.request };
    throw connectErrorFromThrown(thrown, context.method.name, to, errorFrom);
  }
}

/** Runs a call with many responses. The deadline limits only its start, because the caller determines the pace. */
export async function* answerStream<Response>(
  context: HandlerContext,
  options: ServiceOptions,
  run: (call: CallOptions) => AsyncIterable<Response>,
): AsyncGenerator<Response> {
  const { errorFrom = connectErrorFromReplicaError } = options;
  const call = context.values.get(callKey);
  const deadlineMs = call?.deadlineMs ?? deadlineFrom(performance.now(), context.timeoutMs(), options.limits);
  try {
    yield* run(call === undefined ? { deadlineMs } : callOptions(deadlineMs, call.request));
  } catch (thrown) {
    // Throws the reason of the abort: the deadline has passed, or the server is closing.
    context.signal.throwIfAborted();
    const to = { log: options.log, request: call?.request };
    throw connectErrorFromThrown(thrown, context.method.name, to, errorFrom);
  }
}

export function callOptions(deadlineMs: number, request: RequestContext, extensionMs = 0): CallOptions {
  return { deadlineMs, extensionMs, caller: request, requests: [request] };
}

export interface ReportTo {
  readonly log: Logger | undefined;
  readonly request: RequestContext | undefined;
}

/** Logs refused requests, because operators should know that callers are slowed down. */
function reportRefusal({ detail, message }: ReplicaError, method: string, { log, request }: ReportTo): void {
  const call = { request: request?.id, method };
  if (detail.subject === undefined) log?.record("request.declined", { ...call, reason: message });
  else log?.record("request.refused", { ...call, limit: detail.subject, most: detail.limit });
}

/** The error that the caller receives. Internal details are only in the log. */
export function connectErrorFromThrown(
  thrown: unknown,
  method: string,
  to: ReportTo,
  errorFrom: ErrorDialect = connectErrorFromReplicaError,
): ConnectError {
  if (thrown instanceof ConnectError) return thrown;
  return errorFrom(reportInternal(thrown, method, to));
}

/** Converts an error, and logs internal errors, whose details the caller doesn't receive. */
export function reportInternal(thrown: unknown, method: string, { log, request }: ReportTo): ReplicaError {
  const error = replicaErrorFromUnknown(thrown);
  if (error.reason === "limit-exceeded") reportRefusal(error, method, { log, request });
  if (error.reason !== "internal") return error;
  log?.record("request.failed", { request: request?.id, method, err: error.cause ?? error });
  return error;
}
