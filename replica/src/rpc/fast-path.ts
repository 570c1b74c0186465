import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import { toBinary } from "@bufbuild/protobuf";
import type { ConnectError } from "@connectrpc/connect";
import { codeToHttpStatus } from "@connectrpc/connect/protocol-connect";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import type { ServerStream } from "@rstore/proto/http2/server-stream";
import type { HeaderFields, StreamHandler } from "@rstore/proto/http2/types";
import type { MethodMetrics } from "../metrics.ts";
import { type CallOptions, ReplicaError } from "../runtime/replica-api.ts";
import type { RequestContext } from "../runtime/request-context.ts";
import { type AdmittedRequest, envelopeBytes } from "./admission.ts";
import { answerHeaders } from "./answer-headers.ts";
import { callOptions, connectErrorFromThrown } from "./call-context.ts";
import type { CallerSocket } from "./caller-credentials.ts";
import type { ClientApi, HotCall } from "./client-api.ts";
import { isCompressed } from "./compression.ts";
import type { ConnectHandlerOptions } from "./connect-handler.ts";
import { countedCode } from "./counted-code.ts";
import {
  codeOfAbandoned,
  deadlineFrom,
  extensionFrom,
  parseConnectTimeoutMs,
  parseGrpcTimeoutMs,
} from "./deadline.ts";
import type { ErrorDialect } from "./errors.ts";
import { isTrailersOnly, sendTrailersOnly } from "./trailers-only.ts";
import {
  connectErrorBody,
  decodeGrpcRequest,
  decodeMessage,
  grpcErrorTrailers,
  joinGrpcResponse,
} from "./unary-wire.ts";

export interface FastPathOptions
  extends Omit<ConnectHandlerOptions, "apis" | "routes" | "streams" | "shutdown"> {
  readonly apis: readonly Pick<ClientApi, "hotCalls" | "isHot" | "errorFrom">[];
}

/** A message, or its encoded parts. */
type FastResponse = MessageShape<DescMessage> | Uint8Array[];

interface Method {
  /** Service and method, such as `rstore.v1.KvService/Put`. */
  readonly name: string;
  readonly metrics: MethodMetrics;
  readonly input: DescMessage;
  readonly output: DescMessage;
  readonly run: (request: MessageShape<DescMessage>, call: CallOptions) => Promise<FastResponse>;
  readonly isHot: ClientApi["isHot"] | undefined;
  readonly errorFrom: ErrorDialect;
}

type Protocol = "grpc" | "connect";

const protocols: Readonly<Record<string, Protocol>> = {
  "application/grpc": "grpc",
  "application/grpc+proto": "grpc",
  "application/proto": "connect",
};

/**
 * Serves ordinary calls of the most frequent unary methods over HTTP/2 without connect-es. It decides by the headers,
 * before it reads anything. All other calls take the general path (connect-handler.ts). Both paths must give the same
 * responses.
 */
export class FastPath {
  readonly #options: FastPathOptions;
  readonly #methods = new Map<string, Method>();

  constructor(options: FastPathOptions) {
    this.#options = options;
    for (const api of options.apis) {
      for (const call of api.hotCalls) this.#add(call, api);
    }
  }

  #add({ method, run, encoded }: HotCall, { isHot, errorFrom }: FastPathOptions["apis"][number]): void {
    this.#methods.set(`/${method.parent.typeName}/${method.name}`, {
      name: `${method.parent.typeName}/${method.name}`,
      metrics: this.#options.metrics.method(method.parent.typeName, method.name),
      input: method.input,
      output: method.output,
      run: encoded?.binary ?? run,
      isHot,
      errorFrom,
    });
  }

  /** Returns undefined for calls that take the general path. */
  accept(stream: ServerStream, headers: HeaderFields, socket: CallerSocket): StreamHandler | undefined {
    const method = this.#methods.get(headers[":path"] ?? "");
    if (method === undefined || headers[":method"] !== "POST") return undefined;
    const protocol = protocols[headers["content-type"] ?? ""];
    if (protocol === undefined || isCompressed({ headers })) return undefined;
    // Calls from browsers need CORS headers in the response.
    if (headers.origin !== undefined) return undefined;
    if (method.isHot?.(headers) === false) return undefined;
    const { limits, requests } = this.#options;
    const declaredBytes = headers["content-length"];
    if (declaredBytes !== undefined && Number(declaredBytes) > limits.requestMaxBytes + envelopeBytes) {
      return undefined;
    }
    const timeoutMs = timeoutFrom(headers, protocol);
    if (timeoutMs === "malformed") return undefined;
    const context = requests.begin(headers, method.name, socket);
    const call = new FastCall({ stream, method, protocol, timeoutMs, context }, this.#options);
    call.start();
    return call;
  }
}

function timeoutFrom(headers: HeaderFields, protocol: Protocol): number | undefined | "malformed" {
  const value = headers[protocol === "grpc" ? "grpc-timeout" : "connect-timeout-ms"];
  if (value === undefined) return undefined;
  return (protocol === "grpc" ? parseGrpcTimeoutMs(value) : parseConnectTimeoutMs(value)) ?? "malformed";
}

interface FastRequest {
  readonly stream: ServerStream;
  readonly method: Method;
  readonly protocol: Protocol;
  readonly timeoutMs: number | undefined;
  readonly context: RequestContext;
}

const grpcHeaders = encodeHeaders({ ":status": 200, "content-type": "application/grpc+proto" });
const connectHeaders = encodeHeaders({ ":status": 200, "content-type": "application/proto" });
const okTrailers = encodeHeaders({ "grpc-status": "0" });
const noBytes = Buffer.alloc(0);
const chunksJoined = 64;

/** A call from its headers to its trailers. */
class FastCall implements StreamHandler {
  readonly #request: FastRequest;
  readonly #options: FastPathOptions;
  readonly #arrivedMs: number;
  #admitted: AdmittedRequest | undefined;
  /** The body so far. Nearly every request has one chunk. */
  #chunks: Buffer[] = [];
  /** The number of chunks at the beginning that were joined from others. */
  #joinedChunks = 0;
  #answered = false;
  #working = false;
  /** The code that counts the call if it is closed without a response. */
  #abandonedCode = "";

  constructor(request: FastRequest, options: FastPathOptions) {
    this.#request = request;
    this.#arrivedMs = options.admission.input.arrivedMs;
    this.#options = options;
  }

  start(): void {
    const admitted = this.#options.admission.enter(this.#arrivedMs, () =>
      this.#request.stream.reset("cancel"),
    );
    if (admitted instanceof ReplicaError) this.#fail(this.#connectError(admitted));
    else this.#admitted = admitted;
  }

  data(chunk: Buffer): void {
    const { stream } = this.#request;
    stream.consumed(chunk.length);
    if (this.#answered) return;
    const problem = this.#admitted!.receive(chunk.length);
    if (problem) this.#fail(this.#connectError(problem));
    else this.#keep(chunk);
  }

  /** Joins many small chunks, since each needs memory besides its contents. */
  #keep(chunk: Buffer): void {
    this.#chunks.push(chunk);
    if (this.#chunks.length - this.#joinedChunks <= chunksJoined) return;
    const joined = Buffer.concat(this.#chunks.splice(this.#joinedChunks));
    this.#joinedChunks = this.#chunks.push(joined);
  }

  end(): void {
    if (this.#answered) return;
    const { method, protocol, timeoutMs, context } = this.#request;
    const { limits } = this.#options;
    let work: Promise<FastResponse>;
    try {
      const deadlineMs = deadlineFrom(this.#arrivedMs, timeoutMs, limits);
      const refusal = this.#admitted!.received(deadlineMs);
      if (refusal) throw refusal;
      const decode = protocol === "grpc" ? decodeGrpcRequest : decodeMessage;
      const message = decode(method.input, this.#takeBody());
      work = method.run(message, callOptions(deadlineMs, context, extensionFrom(timeoutMs, limits)));
    } catch (thrown) {
      this.#fail(this.#connectError(thrown));
      return;
    }
    this.#working = true;
    work.then(
      (response) => this.#succeed(response),
      (thrown: unknown) => {
        this.#worked();
        this.#fail(this.#connectError(thrown));
      },
    );
  }

  closed(): void {
    this.#request.context.isClosed = true;
    this.#abandonedCode = codeOfAbandoned(performance.now() - this.#arrivedMs, this.#request.timeoutMs);
    // A cancelled call keeps its place while its work continues. Otherwise, callers could exceed the limit by
    // cancelling calls and sending new ones.
    if (!this.#working) this.#leave();
  }

  #takeBody(): Buffer {
    const chunks = this.#chunks;
    this.#chunks = [];
    return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
  }

  #succeed(response: FastResponse): void {
    this.#worked();
    const { method, protocol } = this.#request;
    if (this.#request.context.isClosed) return;
    try {
      const parts = Array.isArray(response) ? response : [toBinary(method.output, response)];
      if (protocol === "grpc") this.#respond(grpcHeaders, joinGrpcResponse(parts), okTrailers);
      else this.#respond(connectHeaders, parts.length === 1 ? asBuffer(parts[0]!) : Buffer.concat(parts));
    } catch (thrown) {
      this.#fail(this.#connectError(thrown));
      return;
    }
    this.#finish(this.#request.context.codeOfSuccess);
  }

  #finish(code: string): void {
    const { method, context } = this.#request;
    method.metrics.finished(code, performance.now() - this.#arrivedMs);
    this.#options.requests.finished(context, method.name, code, this.#arrivedMs);
  }

  #fail(error: ConnectError): void {
    if (this.#request.context.isClosed || this.#answered) return;
    this.#finish(countedCode(error));
    try {
      this.#sendError(error);
    } catch (thrown) {
      // An exception that leaves this function would end the connection.
      const { stream, method, context } = this.#request;
      this.#options.log?.record("request.failed", { request: context.id, method: method.name, err: thrown });
      this.#answered = true;
      stream.reset("internal");
    }
  }

  #sendError(error: ConnectError): void {
    if (this.#request.protocol === "grpc") {
      this.#sendGrpcError(grpcErrorTrailers(error));
      return;
    }
    const body = asBuffer(connectErrorBody(error));
    const headers = encodeHeaders({
      ":status": codeToHttpStatus(error.code),
      "content-type": "application/json",
    });
    this.#respond(headers, body);
  }

  #sendGrpcError(trailers: Record<string, string>): void {
    if (!isTrailersOnly(trailers)) {
      this.#respond(grpcHeaders, noBytes, encodeHeaders(trailers));
      return;
    }
    const { stream, context } = this.#request;
    this.#setAnswered(0);
    sendTrailersOnly(stream, answerHeaders(grpcHeaders, context.id), trailers);
  }

  /** Responses have trailers in gRPC. They need no content-length, because each message contains its length. */
  #respond(headers: Buffer, body: Buffer, trailers?: Buffer): void {
    const { stream, context } = this.#request;
    this.#setAnswered(body.length);
    const contentLength = trailers === undefined ? body.length : undefined;
    stream.respond(answerHeaders(headers, context.id, contentLength), body, trailers);
  }

  #setAnswered(bodyBytes: number): void {
    this.#answered = true;
    this.#chunks = [];
    this.#admitted?.answered(bodyBytes);
  }

  #connectError(thrown: unknown): ConnectError {
    const { method, context } = this.#request;
    const to = { log: this.#options.log, request: context };
    return connectErrorFromThrown(thrown, method.name, to, method.errorFrom);
  }

  #worked(): void {
    this.#working = false;
    if (this.#request.context.isClosed) this.#leave();
  }

  #leave(): void {
    this.#admitted?.leave();
    if (this.#answered) return;
    this.#finish(this.#abandonedCode);
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
