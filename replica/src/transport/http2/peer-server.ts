import http from "node:http";
import http2 from "node:http2";
import net from "node:net";
import type { TLSSocket } from "node:tls";
import { Code, type ConnectRouter, type ContextValues } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { acceptAbsoluteTargets } from "@rstore/proto/program/absolute-targets";
import { guardRequests } from "../../guard-requests.ts";
import { type ListenAddress, listen } from "../../listen.ts";
import type { Logger } from "../../log.ts";
import { replaceAuthority } from "../../request-authority.ts";
import { type ConnectionListener, createConnectionListener } from "../../tls/connection-listener.ts";
import { callerFrom, nobody, type PortCaller } from "../../tls/port-caller.ts";
import type { TlsAcceptor } from "../../tls/tls-acceptor.ts";
import type { TransportClock } from "../clock.ts";
import type { InboundParts } from "../inbound-stream.ts";
import { type PeerLimits, peerLimits } from "../limits.ts";
import type { AcceptedChannel, ChannelReader, Connection, PeerMethod } from "../network.types.ts";
import type { PeerLinks } from "../peer-links.ts";
import { forwardMethod, snapshotMethod, streamMethod } from "../peer-methods.ts";
import { PeerService } from "../peer-service.ts";
import type { PeerHandler } from "../types.ts";
import {
  isOver,
  pingSession,
  SESSION_MEMORY_MAX_MIB,
  SESSION_WINDOW_BYTES,
  STREAM_WINDOW_BYTES,
  STREAMING_CONTENT_TYPE,
  UNARY_CONTENT_TYPE,
} from "./session.ts";
import { AcceptedStreamChannel } from "./stream-channel.ts";
import { acceptUnary } from "./unary-call.ts";

export interface PeerServerOptions {
  readonly handler: PeerHandler;
  /** The links of this member's transport, which tracks connections to and from a peer together. */
  readonly links: PeerLinks;
  readonly clock: TransportClock;
  readonly listen: ListenAddress;
  readonly limits?: Partial<PeerLimits>;
  /**
   * Further services on this port through the general Connect adapter: gRPC, gRPC-Web and Connect, also with HTTP/1.1.
   */
  readonly services?: (router: ConnectRouter) => void;
  /** Undefined if the port has no TLS. */
  readonly tls?: TlsAcceptor | undefined;
  /** Passes the owner of the caller's certificate to the services, if the port requires one. */
  readonly contextValues?: (caller: PortCaller | undefined) => ContextValues;
  readonly logger?: Logger;
}

export interface PeerServer {
  readonly host: string;
  /** The port in use. It differs from the requested port if that was 0. */
  readonly port: number;
  /**
   * Accepts no more calls and ends the peers' streams. Other calls may finish within `drainMs`; then their connections
   * are closed.
   */
  close(drainMs?: number): Promise<void>;
}

/** Opens the peer port. Rejects with a FatalError if it cannot listen. */
export async function createPeerServer(options: PeerServerOptions): Promise<PeerServer> {
  const { handler, links, clock, logger } = options;
  const limits = peerLimits(options.limits);
  const parts = { handler, links, limits, clock, log: logger };
  const server = new Http2PeerServer(parts, options);
  await server.listen(options.listen);
  return server;
}

type NodeRequest = http.IncomingMessage | http2.Http2ServerRequest;
type NodeResponse = http.ServerResponse | http2.Http2ServerResponse;

/** Limits a whole HTTP/1.1 request, because a slow caller occupies a connection. */
const REQUEST_TIMEOUT_MS = 60_000;

class Http2PeerServer implements PeerServer {
  readonly #parts: InboundParts;
  readonly #peers: PeerService;
  readonly #adapter: ReturnType<typeof connectNodeAdapter>;
  readonly #tcp: net.Server;
  readonly #h2: http2.Http2Server;
  readonly #h1: http.Server;
  readonly #listener: ConnectionListener;
  readonly #tls: TlsAcceptor | undefined;
  /** The callers of the services, if the port requires certificates. */
  readonly #callers = new WeakMap<NodeRequest, PortCaller>();
  readonly #sockets = new Set<net.Socket>();
  readonly #sessions = new Set<http2.ServerHttp2Session>();
  #closing = false;
  #host = "";
  #port = 0;

  constructor(parts: InboundParts, options: Pick<PeerServerOptions, "services" | "tls" | "contextValues">) {
    const { services = () => {}, tls, contextValues } = options;
    const { limits } = parts;
    this.#parts = parts;
    this.#peers = new PeerService(parts);
    this.#tls = tls;
    this.#adapter = connectNodeAdapter({
      routes: services,
      fallback: (request, response) => answerNotFound(request, response as http.ServerResponse),
      readMaxBytes: limits.requestMaxBytes,
      ...(contextValues && { contextValues: (request) => contextValues(this.#callers.get(request)) }),
    });
    this.#h1 = http.createServer(
      {
        headersTimeout: limits.helloTimeoutMs,
        connectionsCheckingInterval: limits.helloTimeoutMs,
        requestTimeout: REQUEST_TIMEOUT_MS,
        keepAliveTimeout: limits.stallTimeoutMs,
      },
      (request, response) => {
        response.once("finish", () => {
          if (this.#closing) request.socket.end();
        });
        this.#serve(request, response, this.#callerOn(request.socket));
      },
    );
    guardRequests(this.#h1);
    acceptAbsoluteTargets(this.#h1);
    // This server receives its connections and never listens, but Node.js enforces its time-outs only after this event.
    this.#h1.emit("listening");
    const maxConcurrentStreams = 2 * limits.forwardMaxInflight;
    this.#h2 = http2.createServer({
      maxSessionMemory: SESSION_MEMORY_MAX_MIB,
      // Without a leader, all forwarded calls may reach their deadlines at once, repeatedly.
      streamResetBurst: maxConcurrentStreams,
      streamResetRate: maxConcurrentStreams,
      settings: {
        maxConcurrentStreams,
        initialWindowSize: STREAM_WINDOW_BYTES,
      },
    });
    this.#h2.on("session", (session) => this.#take(session));
    this.#listener = createConnectionListener({
      http1: this.#h1,
      http2: (socket) => this.#h2.emit("connection", socket),
      firstBytesTimeoutMs: limits.helloTimeoutMs,
      tls,
    });
    this.#tcp = net.createServer({ noDelay: true }, (socket) => this.#accept(socket));
    this.#tcp.maxConnections = limits.connectionsMax;
  }

  get host(): string {
    return this.#host;
  }

  get port(): number {
    return this.#port;
  }

  async listen(address: ListenAddress): Promise<void> {
    ({ host: this.#host, port: this.#port } = await listen(this.#tcp, address, "members"));
    this.#tcp.on("error", (error) =>
      this.#parts.log?.record("peer.accept.failed", { reason: error.message }),
    );
  }

  async close(drainMs = 1_000): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#tcp.close(() => resolve()));
    this.#closing = true;
    this.#peers.close();
    for (const session of this.#sessions) session.close();
    this.#h1.close();
    const cancel = this.#parts.clock.after(drainMs, () => {
      for (const socket of this.#sockets) socket.destroy();
    });
    await closed;
    cancel();
  }

  #accept(socket: net.Socket): void {
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    this.#listener.accept(socket);
  }

  /** Undefined if callers need no certificate. */
  #callerOn(socket: net.Socket & Partial<Pick<TLSSocket, "getPeerX509Certificate">>): PortCaller | undefined {
    if (this.#tls?.isRequired !== true) return undefined;
    const certificate = socket.getPeerX509Certificate?.();
    return (certificate && callerFrom(certificate)) ?? nobody;
  }

  #serve(request: NodeRequest, response: NodeResponse, caller: PortCaller | undefined): void {
    replaceAuthority(request.headers);
    if (caller !== undefined) this.#callers.set(request, caller);
    this.#adapter(request, response);
  }

  #take(session: http2.ServerHttp2Session): void {
    session.setLocalWindowSize(SESSION_WINDOW_BYTES);
    this.#sessions.add(session);
    session.once("close", () => this.#sessions.delete(session));
    session.on("error", () => {});
    let calls = 0;
    const caller = this.#callerOn(session.socket);
    const connection = connectionOf(session, caller);
    session.on("stream", (stream, headers, _flags, rawHeaders) => {
      // The event "close" follows every error. An error without a listener would end the replica.
      stream.on("error", () => {});
      // A response would throw, and a part of the request would be taken for all of it (C10).
      if (isOver(stream)) return void stream.destroy();
      if (this.#servePeer(stream, connection, headers)) return;
      calls += 1;
      stream.once("close", () => {
        calls -= 1;
      });
      // Discard the rest of the request after the response, because a stream with unread data never closes.
      stream.once("wantTrailers", () => stream.removeAllListeners("data").resume());
      const request = new http2.Http2ServerRequest(stream, headers, {}, rawHeaders);
      this.#serve(request, new http2.Http2ServerResponse(stream), caller);
    });
    const unwatch = this.#peers.watch(
      connection,
      () => calls > 0,
      () => session.destroy(),
    );
    session.once("close", unwatch);
  }

  #servePeer(
    stream: http2.ServerHttp2Stream,
    connection: Connection,
    headers: http2.IncomingHttpHeaders,
  ): boolean {
    const contentType = headers["content-type"];
    const path = headers[":path"];
    if (path === forwardMethod.path) {
      if (contentType !== UNARY_CONTENT_TYPE) return refuseContentType(stream);
      const timeoutMs = timeoutFrom(headers["connect-timeout-ms"]);
      acceptUnary(stream, connection, forwardMethod, (channel) => this.#peers.forward(channel, timeoutMs));
      return true;
    }
    if (path !== streamMethod.path && path !== snapshotMethod.path) return false;
    if (contentType !== STREAMING_CONTENT_TYPE) return refuseContentType(stream);
    const accept = <In, Out>(
      method: PeerMethod<In, Out>,
      serve: (channel: AcceptedChannel<Out>) => ChannelReader<In>,
    ): void => {
      const channel = new AcceptedStreamChannel<Out, In>(stream, connection, method.response);
      channel.read(method.request, serve(channel), this.#parts.clock);
    };
    if (path === streamMethod.path) accept(streamMethod, (channel) => this.#peers.stream(channel));
    else accept(snapshotMethod, (channel) => this.#peers.snapshot(channel));
    return true;
  }
}

function connectionOf(session: http2.ServerHttp2Session, caller: PortCaller | undefined): Connection {
  const { socket } = session;
  let bytesRead = 0;
  return {
    remoteAddress: socket.remoteAddress,
    caller,
    get bytesRead() {
      // The socket of an ended session cannot be read any more.
      if (!session.destroyed) ({ bytesRead } = socket);
      return bytesRead;
    },
    ping: (answered) => pingSession(session, answered),
  };
}

function answerNotFound(request: NodeRequest, response: http.ServerResponse): void {
  const message =
    "not found on this port, which is for members; clients use the client port, 4001 by default";
  if (/^application\/grpc($|[+;])/.test(request.headers["content-type"] ?? "")) {
    response.writeHead(200, { "content-type": "application/grpc" });
    response.addTrailers({ "grpc-status": String(Code.Unimplemented), "grpc-message": message });
    response.end();
    return;
  }
  // Not JSON: the client library would take that for the error of an older replica.
  response.writeHead(404, { "content-type": "text/plain; charset=utf-8" });
  response.end(`${message}\n`);
}

function timeoutFrom(header: string | string[] | undefined): number | undefined {
  return typeof header === "string" && /^\d{1,10}$/.test(header) ? Number(header) : undefined;
}

/** On the peers' own paths only the Connect protocol with protobuf is supported. */
function refuseContentType(stream: http2.ServerHttp2Stream): true {
  stream.respond({ ":status": 415 }, { endStream: true });
  return true;
}
