import {
  createServer as createHttpServer,
  type Server as HttpServer,
  type IncomingMessage,
  type ServerResponse,
} from "node:http";
import { createServer as createHttp2Server, type Http2Server } from "node:http2";
import { createServer as createNetServer, type Server as NetServer, type Socket } from "node:net";
import { Code, ConnectError } from "@connectrpc/connect";
import { Health } from "@rstore/proto/grpc/health/v1/health";
import { acceptAbsoluteTargets } from "@rstore/proto/program/absolute-targets";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { WatchService } from "@rstore/proto/rstore/v1/watch";
import { REQUEST_HEADERS_MAX_BYTES } from "@rstore/proto/words/limits";
import { guardRequests } from "../guard-requests.ts";
import { type ListenAddress, listen } from "../listen.ts";
import type { Logger } from "../log.ts";
import type { Metrics } from "../metrics.ts";
import { type Logins, type ReplicaApi, ReplicaError, type RpcLimits } from "../runtime/replica-api.ts";
import { RequestIntake } from "../runtime/request-intake.ts";
import { type ConnectionListener, createConnectionListener } from "../tls/connection-listener.ts";
import type { TlsAcceptor } from "../tls/tls-acceptor.ts";
import { AccessCalls } from "./access-calls.ts";
import { accessRoutes } from "./access-service.ts";
import { Admission } from "./admission.ts";
import { AllowedOrigins } from "./allowed-origins.ts";
import { http2OptionMax } from "./bridge.ts";
import { reportInternal } from "./call-context.ts";
import type { ClientApi, PlainHandler } from "./client-api.ts";
import { clusterRoutes } from "./cluster-service.ts";
import { ConnectHandler } from "./connect-handler.ts";
import { connectErrorFromReplicaError } from "./errors.ts";
import { FastPath } from "./fast-path.ts";
import { FastStreams } from "./fast-stream.ts";
import { healthRoutes } from "./health-service.ts";
import { type FastHandler, Http2Port } from "./http2-port.ts";
import { KvCalls } from "./kv-calls.ts";
import { kvHotCalls, kvRoutes } from "./kv-service.ts";
import { LeaseCalls } from "./lease-calls.ts";
import { leaseRoutes } from "./lease-service.ts";
import { maintenanceRoutes } from "./maintenance-service.ts";
import { isMemoryShort, type MemoryUse } from "./memory-use.ts";
import { type NodeRequest, type NodeResponse, pathOf, refuseBody } from "./node-request.ts";
import { jsonAnswer, refusalAnswer, sendAnswer } from "./plain-answer.ts";
import { PlainRoutes } from "./plain-routes.ts";
import { reflectionRoutes } from "./reflection-service.ts";
import { RequestLog } from "./request-log.ts";
import { connectionWindowBytes, Sessions } from "./sessions.ts";
import { StalledReaders } from "./stalled-readers.ts";
import { StreamPlaces } from "./stream-places.ts";
import { defaultTimeouts, type ServerTimeouts } from "./timeouts.ts";
import { encodeGrpcMessage } from "./unary-wire.ts";
import { watchHotStream, watchRoutes } from "./watch-service.ts";

export interface ClientServerOptions {
  readonly api: ReplicaApi;
  /** Undefined if the store has no users. */
  readonly logins?: Logins | undefined;
  readonly apis?: readonly ClientApi[];
  readonly limits: RpcLimits;
  readonly metrics: Metrics;
  readonly listen: ListenAddress;
  /** An additional address that serves the same APIs. */
  readonly etcdListen?: ListenAddress | undefined;
  /** Undefined if the port has no TLS. */
  readonly tls?: TlsAcceptor | undefined;
  /** Assigns request ids and logs requests. By default, nothing is logged. */
  readonly requests?: RequestLog | undefined;
  readonly log?: Logger | undefined;
  /** Without it, memory never counts as short. */
  readonly memoryUse?: () => MemoryUse;
  readonly timeouts?: Partial<ServerTimeouts>;
  /** The origins whose pages can call from a browser, in the format of the setting. None by default. */
  readonly allowedOrigins?: string;
  /** False sends all calls through the general path, for comparisons. */
  readonly fastPath?: boolean;
}

export interface ClientServer {
  /** The listening address, with the chosen port if port 0 was requested. */
  readonly address: ListenAddress;
  /** The listening address of `etcdListen`, if it is set. */
  readonly etcdAddress: ListenAddress | undefined;
  /** Bytes of the responses that callers have not received yet. */
  readonly unsentBytes: () => number;
  /**
   * Accepts no new connections and requests, so that callers change to other replicas. Resolves when the requests in
   * progress are answered, or after `mostMs`.
   */
  leave(mostMs?: number): Promise<void>;
  /**
   * Accepts no new connections and requests, waits for requests in progress, and closes the remaining connections after
   * `graceMs`.
   */
  close(graceMs?: number): Promise<void>;
}

/** Opens the client port. Throws a FatalError if it can't listen. */
export async function createClientServer(options: ClientServerOptions): Promise<ClientServer> {
  const server = new Server(options);
  const addresses = await server.listen();
  return {
    ...addresses,
    unsentBytes: () => server.unsentBytes,
    leave: (mostMs) => server.leave(mostMs ?? leaveMostMs),
    close: (graceMs) => server.close(graceMs ?? defaultGraceMs),
  };
}

const healthPollIntervalMs = 500;
const defaultGraceMs = 10_000;
/** Calls take milliseconds. A call that takes longer may wait for a missing quorum. */
const leaveMostMs = 1000;
/** Callers hold back further streams until others end. The limit on requests is in Admission. */
const maxConcurrentStreams = 4096;
const streamWindowBytes = 1024 * 1024;

/** State of a server that accepts no new connections. */
interface Leaving {
  /** Resolves when callers open no more calls on existing connections. */
  readonly noNewCalls: Promise<void>;
  /** Resolves when all connections are closed. */
  readonly closed: Promise<unknown>;
}

class Server {
  readonly #options: ClientServerOptions;
  readonly #timeouts: ServerTimeouts;
  readonly #admission: Admission;
  readonly #sessions: Sessions;
  readonly #stalled: StalledReaders | undefined;
  readonly #shutdown = new AbortController();
  readonly #sockets = new Set<Socket>();
  readonly #connect: ConnectHandler;
  /** Undefined if all calls take the general path. */
  readonly #port: Http2Port | undefined;
  readonly #plain: readonly PlainHandler[];
  readonly #origins: AllowedOrigins;
  readonly #http1: HttpServer;
  readonly #http2: Http2Server;
  readonly #listener: ConnectionListener;
  /** One server for each address. */
  readonly #nets: readonly NetServer[];
  #sweeper: NodeJS.Timeout | undefined;
  #leaving: Leaving | undefined;

  constructor(options: ClientServerOptions) {
    const { api, apis = [], limits, metrics, log, tls, logins } = options;
    const services = [
      ...[KvService, LeaseService, WatchService, ClusterService],
      ...(logins === undefined ? [] : [AccessService]),
      ...apis.flatMap((api) => api.services),
    ];
    this.#options = options;
    this.#timeouts = { ...defaultTimeouts, ...options.timeouts };
    this.#origins = new AllowedOrigins(options.allowedOrigins ?? "");
    this.#admission = new Admission(limits, this.#timeouts);
    this.#sessions = new Sessions(this.#timeouts);
    this.#stalled = options.memoryUse && new StalledReaders(options.memoryUse, log);
    const calls = new KvCalls(api, limits, metrics);
    const streams = new StreamPlaces(limits.streamsMax);
    const service = { limits, log };
    const requests = options.requests ?? unloggedRequests();
    const shared = { limits, admission: this.#admission, streams, metrics, requests, log };
    this.#connect = new ConnectHandler({
      routes: [
        kvRoutes(calls, service),
        leaseRoutes(new LeaseCalls(api, limits, metrics), service),
        maintenanceRoutes(api, service),
        watchRoutes(api, service),
        clusterRoutes(api, service),
        ...(logins === undefined ? [] : [accessRoutes(new AccessCalls({ api, logins }), service)]),
        healthRoutes({
          api,
          whenReady: services.map(({ typeName }) => typeName),
          always: [MaintenanceService.typeName],
          pollIntervalMs: healthPollIntervalMs,
        }),
        reflectionRoutes([...services, MaintenanceService, Health], limits),
      ],
      apis,
      ...shared,
      shutdown: this.#shutdown.signal,
    });
    const own = new PlainRoutes({ api, calls, ...shared });
    const plainShared = { ...shared, shutdown: this.#shutdown.signal };
    this.#plain = [
      (path, request, response) => own.handle(path, request, response),
      ...apis.flatMap(({ plain }) => plain?.(plainShared) ?? []),
    ];
    this.#http1 = this.#createHttp1();
    this.#http2 = this.#createHttp2();
    if (options.fastPath ?? true) {
      const own = {
        hotCalls: kvHotCalls(calls),
        hotStreams: [watchHotStream(api)],
        errorFrom: connectErrorFromReplicaError,
      };
      const fast = new FastPath({ apis: [own, ...apis], ...shared });
      const streaming = new FastStreams({
        apis: [own, ...apis],
        ...shared,
        shutdown: this.#shutdown.signal,
      });
      this.#port = this.#createPort([fast, streaming]);
    }
    this.#listener = createConnectionListener({
      http1: this.#http1,
      http2: (socket) => this.#acceptHttp2(socket),
      firstBytesTimeoutMs: this.#timeouts.headersTimeoutMs,
      tls,
    });
    const addresses = options.etcdListen === undefined ? 1 : 2;
    this.#nets = Array.from({ length: addresses }, () => this.#createNet());
    metrics.readRpc(() => ({
      inflightRequests: this.#admission.requests,
      inflightBytes: this.#admission.bytes,
      connections: this.#sockets.size,
      streams: streams.open,
      limits,
    }));
  }

  async listen(): Promise<Pick<ClientServer, "address" | "etcdAddress">> {
    const { listen: first, etcdListen } = this.#options;
    const [net, etcdNet] = this.#nets;
    const address = await listen(net!, first, "clients");
    const etcdAddress =
      etcdNet && etcdListen && (await listen(etcdNet, etcdListen, "clients of the etcd API"));
    // The HTTP/1.1 server doesn't listen itself. This event starts its timeouts for slow headers and bodies.
    this.#http1.emit("listening");
    this.#sweeper = setInterval(() => this.#sweep(), this.#timeouts.sweepIntervalMs);
    this.#sweeper.unref();
    return { address, etcdAddress };
  }

  async leave(mostMs: number): Promise<void> {
    const { noNewCalls } = this.#takeNoMore();
    let timer: NodeJS.Timeout | undefined;
    const expired = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, mostMs);
    });
    await Promise.race([noNewCalls.then(() => this.#admission.idle()), expired]);
    clearTimeout(timer);
  }

  #takeNoMore(): Leaving {
    if (this.#leaving !== undefined) return this.#leaving;
    const closed = Promise.all(
      this.#nets.map((net) => new Promise<void>((resolve) => net.close(() => resolve()))),
    );
    this.#listener.closeUndecided();
    // With a port, its connections end the sessions of node:http2 behind it, which may still receive requests.
    if (this.#port === undefined) this.#sessions.close();
    const noNewCalls = this.#port?.close() ?? Promise.resolve();
    this.#leaving = { closed, noNewCalls };
    this.#http1.closeIdleConnections();
    return this.#leaving;
  }

  async close(graceMs: number): Promise<void> {
    this.#shutdown.abort(new ConnectError("the replica is shutting down", Code.Unavailable));
    const { closed } = this.#takeNoMore();
    const deadline = setTimeout(() => this.#destroyConnections(), graceMs);
    await closed;
    clearTimeout(deadline);
    clearInterval(this.#sweeper);
    // Ends the timeouts. The server never listened, which it reports as an error.
    this.#http1.close(() => {});
  }

  #createNet(): NetServer {
    return createNetServer({ noDelay: true, keepAlive: true, allowHalfOpen: true }, (socket) => {
      // The server's own `maxConnections` would count the connections of each address separately.
      if (this.#sockets.size >= this.#options.limits.connectionsMax) {
        this.#refuse(socket);
        return;
      }
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
      this.#listener.accept(socket);
    });
  }

  #acceptHttp2(socket: Socket): void {
    this.#stalled?.add(socket);
    if (this.#port === undefined) this.#http2.emit("connection", socket);
    else this.#port.accept(socket);
  }

  #refuse(socket: Socket): void {
    const { metrics, log, limits } = this.#options;
    // The caller may have closed the connection already.
    socket.on("error", () => {});
    socket.destroy();
    metrics.api.connectionsRefused.increment();
    log?.record("connection.refused", { limit: limits.connectionsMax });
  }

  #createHttp1(): HttpServer {
    const { headersTimeoutMs, bodyTimeoutMs, keepAliveTimeoutMs, sweepIntervalMs } = this.#timeouts;
    const server = createHttpServer({
      headersTimeout: headersTimeoutMs,
      requestTimeout: headersTimeoutMs + bodyTimeoutMs,
      keepAliveTimeout: keepAliveTimeoutMs,
      connectionsCheckingInterval: sweepIntervalMs,
      maxHeaderSize: REQUEST_HEADERS_MAX_BYTES,
    });
    const handle = (request: IncomingMessage, response: ServerResponse): void => {
      if (this.#closing) response.shouldKeepAlive = false;
      response.once("close", () => {
        if (this.#closing) this.#http1.closeIdleConnections();
      });
      this.#handle(request, response);
    };
    server.on("request", handle);
    server.on("connection", (socket) => this.#stalled?.add(socket));
    guardRequests(server);
    acceptAbsoluteTargets(server);
    return server;
  }

  /**
   * A caller can cancel all its requests at once, for example when deadlines pass during a fail-over, and again a
   * second later. Above this limit, the connection is closed with the calls of everyone who shares it.
   */
  get #resetsMax(): number {
    return Math.min(http2OptionMax, Math.max(maxConcurrentStreams, this.#options.limits.inflightMaxRequests));
  }

  get unsentBytes(): number {
    return this.#admission.responseBytes;
  }

  #createPort(fast: readonly FastHandler[]): Http2Port {
    return new Http2Port({
      fast,
      general: this.#http2,
      input: this.#admission.input,
      limits: {
        headersMaxBytes: REQUEST_HEADERS_MAX_BYTES,
        streamsMax: maxConcurrentStreams,
        streamWindowBytes,
        connectionWindowBytes,
        resetsMax: this.#resetsMax,
      },
      timeouts: this.#timeouts,
      failed: (error) => this.#options.log?.record("connection.failed", { err: error }),
    });
  }

  #createHttp2(): Http2Server {
    const { inflightMaxBytes } = this.#options.limits;
    const server = createHttp2Server({
      maxSessionMemory: Math.min(http2OptionMax, Math.max(64, Math.ceil(inflightMaxBytes / (1024 * 1024)))),
      streamResetBurst: this.#resetsMax,
      streamResetRate: this.#resetsMax,
      settings: {
        maxConcurrentStreams,
        initialWindowSize: streamWindowBytes,
        maxHeaderListSize: REQUEST_HEADERS_MAX_BYTES,
        enablePush: false,
      },
    });
    server.on("request", (request, response) => this.#handle(request, response));
    // Without a listener, Node.js also answers a call that has already ended. That throws, and would end the replica.
    server.on("checkContinue", (request, response) => {
      if (request.stream.closed) return;
      response.writeContinue();
      this.#handle(request, response);
    });
    server.on("session", (session) => this.#sessions.add(session));
    server.on("sessionError", (error) => this.#options.log?.record("connection.failed", { err: error }));
    return server;
  }

  get #closing(): boolean {
    return this.#leaving !== undefined;
  }

  #handle(request: NodeRequest, response: NodeResponse): void {
    if (this.#origins.answer(request, response)) return;
    const path = pathOf(request);
    try {
      const handled =
        this.#connect.handle(path, request, response) ||
        this.#plain.some((handle) => handle(path, request, response));
      if (!handled) answerNotFound(path, request, response);
    } catch (thrown) {
      // Probes answer at once, and an uncaught error would end the process.
      const error = reportInternal(thrown, "plain", { log: this.#options.log, request: undefined });
      if (response.headersSent) response.destroy();
      else sendAnswer(response, refusalAnswer(error), request.method === "HEAD");
    }
  }

  #sweep(): void {
    const nowMs = performance.now();
    const cutOff = this.#admission.sweep(nowMs);
    if (cutOff > 0) this.#options.metrics.api.requestsCutOff.increment(cutOff);
    const isOverloaded = this.#admission.input.overloadedSinceMs !== undefined;
    const memory = isOverloaded ? this.#options.memoryUse?.() : undefined;
    this.#admission.isMemoryShort = memory !== undefined && isMemoryShort(memory);
    this.#stalled?.sweep((socket) => this.#port?.waitingBytes(socket) ?? 0, this.unsentBytes);
    // Callers of a removed member would keep their connections, although the Service or load balancer in between has others.
    if (this.#options.api.identity().removedIndex !== undefined) void this.#port?.close();
    if (this.#port === undefined) this.#sessions.sweep(nowMs);
    else this.#port.sweep(nowMs);
  }

  #destroyConnections(): void {
    if (this.#sockets.size > 0) {
      this.#options.log?.record("connection.cut", { connections: this.#sockets.size });
    }
    for (const socket of this.#sockets) socket.destroy();
  }
}

function unloggedRequests(): RequestLog {
  const intake = new RequestIntake({ random: Math.random });
  return new RequestLog({ intake, slowRequestMs: Number.POSITIVE_INFINITY });
}

/** Answers in the format of the caller's protocol. */
function answerNotFound(path: string, request: NodeRequest, response: NodeResponse): void {
  refuseBody(request, response);
  const contentType = request.headers["content-type"] ?? "";
  if (contentType.startsWith("application/grpc")) {
    const answer = response as ServerResponse;
    answer.setHeader("content-type", contentType);
    answer.setHeader("grpc-status", String(Code.Unimplemented));
    answer.setHeader("grpc-message", encodeGrpcMessage(`${path} is not a method of this replica`));
    // Without writeHead, the stream ends with its headers. gRPC clients read a status from headers only in that case.
    answer.end();
    return;
  }
  const error = new ReplicaError(
    "unimplemented",
    "not found on this port, which is for clients; try /status, /key/{key} or a method of rstore.v1",
  );
  const body = { error: "Not found", code: "unimplemented", message: error.message };
  sendAnswer(response, jsonAnswer(404, body), request.method === "HEAD");
}
