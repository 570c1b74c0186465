import type { DescMessage, DescMethodStreaming, DescMethodUnary, MessageShape } from "@bufbuild/protobuf";
import type { HotCall } from "../rpc/client-api.ts";
import type { CallOptions } from "../runtime/replica-api.ts";

/** The context of a call without a time limit. */
export interface LongContext {
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
  /** Creates the options for the next step of the call. Each step has its own deadline. */
  readonly callOptions: () => CallOptions;
  /** The caller wants an error if the member has no leader. */
  readonly needsLeader: boolean;
  /** The call came through the JSON API, and not by gRPC. */
  readonly isJson?: boolean;
  /** The header `user-agent` of a call by gRPC. */
  readonly userAgent?: string | undefined;
}

type Message = MessageShape<DescMessage>;

/** A unary call that waits for other callers. */
export interface LongCall {
  readonly method: DescMethodUnary;
  readonly run: (request: Message, context: LongContext) => Promise<Message>;
}

export interface StreamingCall {
  readonly method: DescMethodStreaming;
  /** If the method has a single request, `requests` contains only this one. */
  readonly run: (requests: AsyncIterable<Message>, context: LongContext) => AsyncIterable<Message>;
}

/** All methods of the API, for gRPC and for JSON. */
export interface CallTable {
  readonly unary: readonly HotCall[];
  readonly long: readonly LongCall[];
  readonly streaming: readonly StreamingCall[];
}

export function longCall<Input extends DescMessage, Output extends DescMessage>(
  method: DescMethodUnary<Input, Output>,
  run: (request: MessageShape<Input>, context: LongContext) => Promise<MessageShape<Output>>,
): LongCall {
  return { method, run: run as unknown as LongCall["run"] };
}

export function streamingCall<Input extends DescMessage, Output extends DescMessage>(
  method: DescMethodStreaming<Input, Output>,
  run: (
    requests: AsyncIterable<MessageShape<Input>>,
    context: LongContext,
  ) => AsyncIterable<MessageShape<Output>>,
): StreamingCall {
  return { method, run: run as unknown as StreamingCall["run"] };
}

/** Answers a method that has a single request. */
export async function* responsesToOne<Request, Response>(
  requests: AsyncIterable<Request>,
  respond: (request: Request) => AsyncIterable<Response>,
): AsyncGenerator<Response> {
  for await (const request of requests) {
    yield* respond(request);
    return;
  }
}
