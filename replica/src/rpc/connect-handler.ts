import {
  Code,
  ConnectError,
  type ConnectRouter,
  createConnectRouter,
  createContextValues,
} from "@connectrpc/connect";
import {
  type Compression,
  createAsyncIterable,
  type UniversalHandler,
  type UniversalServerRequest,
  type UniversalServerResponse,
} from "@connectrpc/connect/protocol";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { universalRequestFromNodeRequest, universalResponseToNodeResponse } from "@connectrpc/connect-node";
import { Health } from "@rstore/proto/grpc/health/v1/health";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { bodyLengthHeader } from "@rstore/proto/words/body-length";
import type { Logger } from "../log.ts";
import type { MethodMetrics, Metrics } from "../metrics.ts";
import { replaceAuthority } from "../request-authority.ts";
import { ReplicaError, type RpcLimits } from "../runtime/replica-api.ts";
import type { RequestContext } from "../runtime/request-context.ts";
import { type Admission, type AdmittedRequest, envelopeBytes, type RequestKind } from "./admission.ts";
import { callKey, connectErrorFromThrown } from "./call-context.ts";
import { callerOf } from "./caller-credentials.ts";
import type { ClientApi } from "./client-api.ts";
import {
  bodyCompressionOf,
  isCompressed,
  isOneMessage,
  messageOf,
  requestCompressions,
  withPlainEnvelope,
} from "./compression.ts";
import { countedCodeOfAnswer } from "./counted-code.ts";
import {
  codeOfAbandoned,
  deadlineFrom,
  extensionFrom,
  parseConnectTimeoutMs,
  parseGrpcTimeoutMs,
} from "./deadline.ts";
import { connectErrorFromReplicaError, type ErrorDialect, requestTooLarge } from "./errors.ts";
import { checkJsonWrite, writesKeys } from "./json-writes.ts";
import {
  abortRequest,
  contentLength,
  type NodeRequest,
  type NodeResponse,
  refuseBody,
} from "./node-request.ts";
import { type RequestLog, requestIdHeader } from "./request-log.ts";
import { streamHeaders } from "./stream-headers.ts";
import type { StreamPlaces } from "./stream-places.ts";
import { withPlainMessage } from "./unary-wire.ts";
import { invalidField } from "./validate-request.ts";

/** Services that report health. They have additional places in Admission. */
const urgentServices = new Set([Health.typeName, MaintenanceService.typeName]);

export interface ConnectHandlerOptions {
  readonly routes: readonly ((router: ConnectRouter) => void)[];
  readonly apis: readonly ClientApi[];
  readonly limits: RpcLimits;
  readonly admission: Admission;
  readonly streams: StreamPlaces;
  readonly metrics: Metrics;
  readonly requests: RequestLog;
  readonly log?: Logger | undefined;
  /** Aborted when the server closes: streams end. */
  readonly shutdown: AbortSignal;
}

interface Route {
  /** Service and method, such as `rstore.v1.KvService/Put`. */
  readonly name: string;
  readonly handler: UniversalHandler;
  readonly metrics: MethodMetrics;
  readonly streaming: boolean;
  /** The request continues while it is answered. */
  readonly isConversation: boolean;
  readonly kind: RequestKind;
  /** The server sets no time limit: the call ends at the caller's deadline or when the caller disconnects. */
  readonly isLong: boolean;
  readonly grpcNeedsHttp2: boolean;
  readonly errorFrom: ErrorDialect;
}

/**
 * The general path for Connect, gRPC and gRPC-Web over HTTP/1.1 and HTTP/2: admits a request, limits its body, and
 * passes it to connect-es. The fast path for the most frequent unary methods (fast-path.ts) must give the same
 * responses.
 */
export class ConnectHandler {
  readonly #options: ConnectHandlerOptions;
  readonly #routes = new Map<string, Route>();

  constructor(options: ConnectHandlerOptions) {
    this.#options = options;
    const router = createConnectRouter({
      acceptCompression: requestCompressions(options.limits),
      // Responses are not compressed: values are small or opaque, and compression would delay other calls.
      compressMinBytes: Number.MAX_SAFE_INTEGER,
      shutdownSignal: options.shutdown,
      requestGate: (context) => {
        const refusal = context.values.get(callKey)?.refusal;
        if (refusal) throw refusal;
      },
    });
    for (const addRoutes of options.routes) addRoutes(router);
    const apiByService = new Map<string, ClientApi>();
    for (const api of options.apis) {
      api.routes(router);
      for (const { typeName } of api.services) apiByService.set(typeName, api);
    }
    for (const handler of router.handlers) {
      const { service, method, requestPath } = handler;
      const metrics = options.metrics.method(service.typeName, method.name);
      const streaming = method.methodKind !== "unary";
      const name = `${service.typeName}/${method.name}`;
      const isConversation = streaming && method.methodKind !== "server_streaming";
      const isLong = streaming || options.apis.some((api) => api.longCalls.some((one) => one === method));
      const { errorFrom = connectErrorFromReplicaError, grpcNeedsHttp2 = false } =
        apiByService.get(service.typeName) ?? {};
      this.#routes.set(requestPath, {
        name,
        handler,
        metrics,
        streaming,
        isConversation,
        kind: streaming ? "ordinary" : kindOfUnary(service.typeName, isLong),
        isLong,
        grpcNeedsHttp2,
        errorFrom,
      });
    }
  }

  /** Returns true if a method has this path. The response may follow later. */
  handle(path: string, request: NodeRequest, response: NodeResponse): boolean {
    const route = this.#routes.get(path);
    if (!route) return false;
    const exchange = new Exchange(route, request, response, this.#options);
    this.#admit(exchange);
    exchange.run().catch((reason: unknown) => {
      // Only a broken connection causes an error here: the caller has disconnected.
      this.#options.log?.record("request.unanswered", { method: path, err: reason });
      abortRequest(request);
    });
    return true;
  }

  #admit(exchange: Exchange): void {
    const { admission, streams, limits } = this.#options;
    const { request, route } = exchange;
    if (lacksHttp2(route, request)) {
      exchange.refuse(http2Needed());
      return;
    }
    if (route.streaming && streams.isFull) {
      exchange.refuse(streams.refusal());
      return;
    }
    const admitted = admission.enter(exchange.arrivedMs, () => abortRequest(request), route.kind);
    if (admitted instanceof ReplicaError) {
      exchange.refuse(admitted);
      return;
    }
    if (route.streaming) streams.open++;
    exchange.admit(admitted, () => {
      admitted.leave();
      if (route.streaming) streams.open--;
    });
    const declaredBytes = contentLength(request) ?? 0;
    if (declaredBytes > limits.requestMaxBytes + envelopeBytes) {
      exchange.refuse(requestTooLarge(limits.requestMaxBytes));
    }
  }
}

/** One request and its answer. */
class Exchange {
  readonly route: Route;
  readonly request: NodeRequest;
  readonly arrivedMs = performance.now();
  readonly #context: RequestContext;
  readonly #response: NodeResponse;
  readonly #options: ConnectHandlerOptions;
  #admitted: AdmittedRequest | undefined;
  #refusal: ConnectError | undefined;
  #counted = false;
  /** The timeout that the caller set. */
  #timeoutMs: number | undefined;
  #worked: () => void = () => {};

  constructor(route: Route, request: NodeRequest, response: NodeResponse, options: ConnectHandlerOptions) {
    this.route = route;
    this.request = request;
    this.#response = response;
    this.#options = options;
    this.#context = options.requests.begin(request.headers, route.name, callerOf(request));
  }

  /** `leave` is called when the work is done and the response is closed. */
  admit(admitted: AdmittedRequest, leave: () => void): void {
    this.#admitted = admitted;
    let waitingFor = 2;
    let abandonedCode = "";
    const done = (): void => {
      waitingFor--;
      if (waitingFor > 0) return;
      this.#count(abandonedCode);
      leave();
    };
    this.#response.once("close", () => {
      this.#context.isClosed = true;
      abandonedCode = this.#abandonedCode();
      done();
    });
    this.#worked = done;
  }

  get #deadlineMs(): number {
    return deadlineFrom(this.arrivedMs, this.#timeoutMs, this.#options.limits);
  }

  /** The code of the call if the caller disconnects now. */
  #abandonedCode(): string {
    return codeOfAbandoned(performance.now() - this.arrivedMs, this.#timeoutMs);
  }

  #connectError(error: ReplicaError): ConnectError {
    const { name, errorFrom } = this.route;
    return connectErrorFromThrown(error, name, { log: this.#options.log, request: this.#context }, errorFrom);
  }

  refuse(error: ReplicaError | ConnectError): void {
    this.#refusal = error instanceof ReplicaError ? this.#connectError(error) : error;
    refuseBody(this.request, this.#response);
  }

  async run(): Promise<void> {
    let universal: UniversalServerResponse;
    try {
      universal = explainContentType(await this.route.handler(this.#universalRequest()));
    } finally {
      this.#worked();
    }
    // Over HTTP/1.1, connect-es would wait for the rest of the body before it sends a refusal.
    if (this.request.httpVersionMajor === 1 && universal.status !== 200) {
      refuseBody(this.request, this.#response);
    }
    const body = this.#trackedBody(universal);
    // End the method when the caller leaves. connect-es would wait for a "drain" that never comes.
    this.#response.once("close", () => void body.return(undefined).catch(() => {}));
    if (universal.header !== undefined) this.#addHeaders(universal.header);
    await universalResponseToNodeResponse({ ...universal, body }, this.#response);
  }

  #addHeaders(header: Headers): void {
    header.set(requestIdHeader, this.#context.id);
    // Connect permits reads by GET. A proxy that caches them would serve stale values.
    if (this.request.method === "GET") header.set("cache-control", "no-store");
    if (this.route.streaming) {
      for (const [name, value] of Object.entries(streamHeaders)) header.set(name, value);
    }
    const length = header.get("content-length");
    // A proxy that compresses may remove accept-encoding from the request. Every call of a page has an origin.
    const mayBeCompressed = "accept-encoding" in this.request.headers || "origin" in this.request.headers;
    if (length !== null && mayBeCompressed) header.set(bodyLengthHeader, length);
  }

  #universalRequest(): UniversalServerRequest {
    const { limits } = this.#options;
    const isGrpc = this.request.headers["content-type"]?.startsWith("application/grpc") ?? false;
    const header = isGrpc ? "grpc-timeout" : "connect-timeout-ms";
    const timeout = this.request.headers[header];
    const parse = isGrpc ? parseGrpcTimeoutMs : parseConnectTimeoutMs;
    const timeoutMs = typeof timeout === "string" ? parse(timeout) : undefined;
    this.#timeoutMs = timeoutMs;
    const values = createContextValues().set(callKey, {
      deadlineMs: this.#deadlineMs,
      extensionMs: extensionFrom(timeoutMs, limits),
      request: this.#context,
      refusal: this.#refusal,
    });
    replaceAuthority(this.request.headers);
    const universal = universalRequestFromNodeRequest(this.request, this.#response, undefined, values);
    // For a bidirectional method, connect-es would send an empty status 505 instead of the refusal.
    if (lacksHttp2(this.route, this.request)) universal.httpVersion = "2.0";
    const { maxTimeoutMs } = limits;
    if (!this.route.isLong && timeoutMs !== undefined && timeoutMs > maxTimeoutMs) {
      universal.header.set(header, isGrpc ? `${Math.ceil(maxTimeoutMs / 1000)}S` : String(maxTimeoutMs));
    }
    // connect-es would allocate this size at once, although only the bytes that have arrived are counted.
    universal.header.delete("content-length");
    const isJsonWrite =
      writesKeys(this.route.name) && /json/i.test(this.request.headers["content-type"] ?? "");
    const isChecked = isJsonWrite || (isCompressed(this.request) && !this.route.isConversation);
    if (!isChecked) return { ...universal, body: this.#boundedBody() };
    const compression = bodyCompressionOf(this.request, limits);
    // connect-es gets the plain message. It reads this header before the body arrives.
    if (compression) universal.header.delete("content-encoding");
    return { ...universal, body: this.#checkedBody(isJsonWrite, compression) };
  }

  async *#checkedBody(
    isJsonWrite: boolean,
    compression: Compression | undefined,
  ): AsyncGenerator<Uint8Array> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.#boundedBody()) chunks.push(chunk);
    const body = Buffer.concat(chunks);
    const message = this.#check(body, isJsonWrite);
    if (message instanceof ReplicaError) throw this.#connectError(message);
    // Without a message, `decompress` or connect-es says what is wrong with the body.
    if (compression)
      yield message ?? (await compression.decompress(body, this.#options.limits.requestMaxBytes));
    else yield message ? withPlainEnvelope(body, message, this.request) : body;
  }

  /** Returns the result of `messageOf`, or the refusal. */
  #check(body: Buffer, isJsonWrite: boolean): Uint8Array | undefined | ReplicaError {
    const { admission, limits } = this.#options;
    // connect-es ignores the header of a second message, and would run the first one unchecked.
    if (isJsonWrite && !isOneMessage(body, this.request))
      return invalidField("body", "must be one whole message");
    // Decompression blocks the event loop, so a request that may not fit is refused before it.
    const refusal = isCompressed(this.request) ? admission.checkRoom(limits.requestMaxBytes) : undefined;
    if (refusal) return refusal;
    const message = messageOf(body, this.request, limits);
    if (isCompressed(this.request)) {
      const problem = this.#admitted?.reserve(message?.length ?? limits.requestMaxBytes);
      if (problem) return problem;
    }
    const problem = isJsonWrite && message ? checkJsonWrite(this.route.name, message) : undefined;
    return problem ?? message;
  }

  /** Throws if the body is cut off or shorter than its content-length: Node.js checks both. */
  async *#boundedBody(): AsyncGenerator<Uint8Array> {
    const chunks = this.#options.admission.input.body(this.request);
    if (this.route.isConversation) {
      // It has no time limit, and counts as a stream. Its route limits the size of each message (`readMaxBytes`).
      this.#admitted?.leave();
      yield* chunks;
      return;
    }
    for await (const chunk of chunks) {
      const problem = this.#admitted?.receive(chunk.length);
      if (problem) {
        refuseBody(this.request, this.#response);
        throw this.#connectError(problem);
      }
      yield chunk;
    }
    const refusal = this.#admitted?.received(this.#deadlineMs);
    if (refusal) throw this.#connectError(refusal);
    // Its responses have no time limit. From now on, it counts only as a stream.
    if (this.route.streaming) this.#admitted?.leave();
  }

  async *#trackedBody(universal: UniversalServerResponse): AsyncGenerator<Uint8Array> {
    let code: string | undefined;
    let last: Uint8Array | undefined;
    try {
      for await (const chunk of (universal.body ?? []) as AsyncIterable<Uint8Array>) {
        last = chunk;
        if (!this.route.streaming) this.#admitted?.answered(chunk.length);
        yield chunk;
      }
      if (universal.trailer !== undefined) withPlainMessage(universal.trailer);
      code = countedCodeOfAnswer(universal, last);
      if (code === "ok") code = this.#context.codeOfSuccess;
    } finally {
      this.#count(code ?? this.#abandonedCode());
      // A stream with unread requests would never close, and so would keep its place.
      if (this.request.httpVersionMajor === 2) refuseBody(this.request, this.#response);
    }
  }

  /** Counts the call once. Later calls have no effect: they come from closing a response that is already counted. */
  #count(code: string): void {
    if (this.#counted) return;
    this.#counted = true;
    this.route.metrics.finished(code, performance.now() - this.arrivedMs);
    const { name, isLong } = this.route;
    this.#options.requests.finished(this.#context, name, code, this.arrivedMs, { isLong });
  }
}

function kindOfUnary(service: string, isLong: boolean): RequestKind {
  if (urgentServices.has(service)) return "urgent";
  return isLong ? "waiting" : "ordinary";
}

function lacksHttp2(route: Route, { httpVersionMajor, headers }: NodeRequest): boolean {
  if (!route.grpcNeedsHttp2 || httpVersionMajor !== 1) return false;
  return /^application\/grpc(?!-web)/i.test(headers["content-type"] ?? "");
}

function http2Needed(): ConnectError {
  const message =
    "gRPC needs HTTP/2, but the call reached the replica over HTTP/1: let the proxy forward TCP, such as with `mode tcp` in HAProxy";
  return new ConnectError(message, Code.Unimplemented);
}

/** Connect refuses a content type without a body, and curl then prints nothing. */
function explainContentType(answer: UniversalServerResponse): UniversalServerResponse {
  if (answer.status !== 415) return answer;
  const message = "the content type is not supported: with curl, add -H 'content-type: application/json'";
  const body = Buffer.from(JSON.stringify({ code: codeToString(Code.Unknown), message }));
  const header = new Headers({ "content-type": "application/json" });
  return { ...answer, header, body: createAsyncIterable([body]) };
}
