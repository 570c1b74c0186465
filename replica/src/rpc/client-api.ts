import type {
  DescMessage,
  DescMethodStreaming,
  DescMethodUnary,
  DescService,
  MessageShape,
} from "@bufbuild/protobuf";
import type { ConnectRouter } from "@connectrpc/connect";
import type { HeaderFields } from "@rstore/proto/http2/types";
import type { Metrics } from "../metrics.ts";
import type { CallOptions } from "../runtime/replica-api.ts";
import type { RequestContext } from "../runtime/request-context.ts";
import type { ErrorDialect } from "./errors.ts";
import type { NodeRequest, NodeResponse } from "./node-request.ts";
import type { PlainStreamOptions } from "./plain-stream.ts";

/** An additional API on the client port. */
export interface ClientApi {
  readonly services: readonly DescService[];
  readonly routes: (router: ConnectRouter) => void;
  /** The most frequent unary methods of `routes` (fast-path.ts). */
  readonly hotCalls: readonly HotCall[];
  /** The most frequent streaming methods of `routes` (fast-stream.ts). */
  readonly hotStreams: readonly HotStream[];
  /** Returns false for calls of `hotCalls` that must take the general path. */
  readonly isHot?: (headers: HeaderFields) => boolean;
  /** Unary methods that wait for other callers, without a time limit of the server. */
  readonly longCalls: readonly DescMethodUnary[];
  /** Refuses gRPC over HTTP/1, as a proxy may forward it. gRPC-Web and Connect are still served. */
  readonly grpcNeedsHttp2?: boolean;
  readonly errorFrom: ErrorDialect;
  /** Serves paths that belong neither to gRPC nor to Connect. */
  readonly plain?: (shared: PlainShared) => PlainHandler;
}

export interface PlainShared extends PlainStreamOptions {
  readonly metrics: Metrics;
}

/** Returns true if it handles the path. The response may follow later. */
export type PlainHandler = (path: string, request: NodeRequest, response: NodeResponse) => boolean;

/** A unary method and its implementation, which throws ReplicaError or ConnectError. */
export interface HotCall {
  readonly method: DescMethodUnary;
  readonly run: (request: MessageShape<DescMessage>, call: CallOptions) => Promise<MessageShape<DescMessage>>;
  readonly encoded?: EncodedRuns<DescMessage> | undefined;
}

/** Alternatives to `run` for a method with long responses. They return the same response in encoded parts. */
type EncodedRuns<Input extends DescMessage> = Readonly<
  Record<"binary" | "json", (request: MessageShape<Input>, call: CallOptions) => Promise<Uint8Array[]>>
>;

export interface StreamContext {
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
  readonly headers: HeaderFields;
  readonly request: RequestContext;
}

/**
 * A streaming method and its implementation, which throws ReplicaError or ConnectError, and ends when the signal is
 * aborted.
 */
export interface HotStream {
  readonly method: DescMethodStreaming;
  readonly run: (
    requests: AsyncIterable<MessageShape<DescMessage>>,
    context: StreamContext,
  ) => AsyncIterable<MessageShape<DescMessage>>;
}

export function hotCall<Input extends DescMessage, Output extends DescMessage>(
  method: DescMethodUnary<Input, Output>,
  run: (request: MessageShape<Input>, call: CallOptions) => Promise<MessageShape<Output>>,
  encoded?: EncodedRuns<Input>,
): HotCall {
  // The type of a list of calls can't express that `run` takes messages of `method.input`.
  return { method, run: run as unknown as HotCall["run"], encoded: encoded as HotCall["encoded"] };
}
