import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createNetServer, type Server as NetServer, type Socket } from "node:net";
import { acceptAbsoluteTargets } from "@rstore/proto/program/absolute-targets";
import { type ListenAddress, listen } from "../listen.ts";
import type { Logger } from "../log.ts";
import type { Metrics } from "../metrics.ts";
import { reused } from "../reused.ts";
import { type CallOptions, type ReplicaApi, ReplicaError } from "../runtime/replica-api.ts";
import { RequestContext } from "../runtime/request-context.ts";
import { createConnectionListener } from "../tls/connection-listener.ts";
import type { TlsAcceptor } from "../tls/tls-acceptor.ts";
import { AllowedOrigins, refusalOf } from "./allowed-origins.ts";
import { CallerCredentials } from "./caller-credentials.ts";
import { refusalAnswer, sendAnswer } from "./plain-answer.ts";

export interface MetricsServerOptions {
  readonly metrics: Metrics;
  /** Returns the reasons why the replica is not ready. */
  readonly api: Pick<ReplicaApi, "readiness">;
  /**
   * Returns the reasons that only a restart can remove. They must not depend on other members: if the probe killed
   * replicas without a quorum, fewer members would be left for one (C4).
   */
  readonly liveness?: () => readonly string[];
  /** Returns false if the request is not for the console. */
  readonly console?: {
    answer(request: IncomingMessage, response: ServerResponse): Promise<boolean>;
  };
  /** Rejects with a ReplicaError if a caller may have nothing but the probes. Absent: everybody may have everything. */
  readonly permit?: ((caller: Pick<CallOptions, "requests">) => Promise<void>) | undefined;
  readonly listen: ListenAddress;
  /** The setting; absent: none. */
  readonly allowedOrigins?: string;
  /** Undefined if the port has no TLS. */
  readonly tls?: TlsAcceptor | undefined;
  readonly log?: Logger | undefined;
  /** The time limit for sending a response. */
  readonly answerMaxMs?: number;
}

export interface MetricsServer {
  readonly address: ListenAddress;
  close(): Promise<void>;
}

interface Page {
  readonly status: number;
  readonly contentType: string;
  /** Concurrent requests share the body. */
  readonly body: Uint8Array;
}

/** Kubelets and load balancers request them, and have no user. */
const probes: ReadonlySet<string> = new Set(["/livez", "/readyz"]);

const CONNECTIONS_MAX = 256;
/** The limit for connections without a request in progress. */
const UNUSED_MAX = 128;
/** The limit for connections that have sent nothing, or are in their TLS handshake. */
const UNDECIDED_MAX = 64;
const HEADERS_TIMEOUT_MS = 5000;
/** The limit for one connection. Browsers, Prometheus and kubelets wait for a response before the next request. */
const UNDER_WAY_MAX = 32;
/** From the request to the last byte of its response. Connections of slower readers are closed. */
const ANSWER_MAX_MS = 10_000;

/** Serves `/metrics`, `/livez`, `/readyz` and the console. No page contains keys or values. */
export async function createMetricsServer(options: MetricsServerOptions): Promise<MetricsServer> {
  const pages: Record<string, () => Page | Promise<Page>> = {
    "/metrics": reused(async () => ({
      status: 200,
      contentType: options.metrics.contentType,
      body: Buffer.from(await options.metrics.render()),
    })),
    "/livez": () => probePage("live", options.liveness?.() ?? []),
    "/readyz": () => probePage("ready", options.api.readiness()),
  };
  const server = createServer({
    headersTimeout: HEADERS_TIMEOUT_MS,
    requestTimeout: 10_000,
    keepAliveTimeout: 5000,
  });
  acceptAbsoluteTargets(server);
  closeUnused(server);
  closeGreedy(server, options.answerMaxMs ?? ANSWER_MAX_MS);
  const origins = new AllowedOrigins(options.allowedOrigins ?? "");
  server.on("request", (request, response) => {
    const stranger = origins.strangeHost(request);
    if (stranger !== undefined) {
      send(response, textPage(403, refusalOf(stranger)));
      return;
    }
    answer(pages, options, request, response).catch((thrown: unknown) => {
      options.log?.record("metrics.failed", { path: request.url ?? "", err: thrown });
      if (!response.headersSent) send(response, textPage(500, "internal error; see the log of the replica"));
    });
  });
  const { net, closeUndecided } =
    options.tls === undefined ? plainPort(server) : tlsPort(server, options.tls);
  net.maxConnections = CONNECTIONS_MAX;
  const address = await listen(net, options.listen, "metrics");
  return {
    address,
    close: () =>
      new Promise((resolve) => {
        net.close(() => resolve());
        closeUndecided();
        server.closeAllConnections();
        // Behind TLS it never listened, which it reports as an error.
        server.close(() => {});
      }),
  };
}

interface Port {
  /** Accepts the connections. */
  readonly net: NetServer;
  closeUndecided(): void;
}

function plainPort(server: Server): Port {
  return { net: server, closeUndecided() {} };
}

function tlsPort(server: Server, tls: TlsAcceptor): Port {
  const { accept, closeUndecided } = createConnectionListener({
    http1: server,
    // The HTTP/1.1 server returns an error, as it does without TLS.
    http2: (socket) => server.emit("connection", socket),
    firstBytesTimeoutMs: HEADERS_TIMEOUT_MS,
    undecidedMax: UNDECIDED_MAX,
    tls,
  });
  // The HTTP/1.1 server doesn't listen itself. This event starts its timeouts for slow headers and bodies.
  server.emit("listening");
  return { net: createNetServer({ noDelay: true, allowHalfOpen: true }, accept), closeUndecided };
}

/**
 * Above the limit, closes the connection that was unused for the longest time. If a kubelet were refused instead, it
 * would kill the replica.
 */
function closeUnused(server: Server): void {
  const unused = new Set<Socket>();
  server.on("connection", (socket) => {
    unused.add(socket);
    socket.once("close", () => unused.delete(socket));
    if (unused.size > UNUSED_MAX) unused.values().next().value?.destroy();
  });
  server.on("request", ({ socket }, response) => {
    unused.delete(socket);
    response.once("close", () => {
      if (!socket.destroyed) unused.add(socket);
    });
  });
}

/** Closes a connection that has too many requests in progress, or that doesn't read its response. */
function closeGreedy(server: Server, answerMaxMs: number): void {
  const underWay = new WeakMap<Socket, number>();
  server.on("request", ({ socket }, response) => {
    const count = (underWay.get(socket) ?? 0) + 1;
    underWay.set(socket, count);
    if (count > UNDER_WAY_MAX) socket.destroy();
    const timer = setTimeout(() => socket.destroy(), answerMaxMs);
    response.once("close", () => {
      clearTimeout(timer);
      underWay.set(socket, (underWay.get(socket) ?? 1) - 1);
    });
  });
}

async function answer(
  pages: Record<string, () => Page | Promise<Page>>,
  { permit, console }: MetricsServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = (request.url ?? "").split("?", 1)[0]!;
  if (permit !== undefined && !probes.has(path) && (await isRefused(permit, request, response))) return;
  if (await console?.answer(request, response)) return;
  const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
  if (!page) {
    send(
      response,
      textPage(404, `not found; this port serves ${[...Object.keys(pages), "/console"].join(", ")}`),
    );
  } else if (request.method !== "GET" && request.method !== "HEAD") {
    response.setHeader("allow", "GET, HEAD");
    send(response, textPage(405, "use GET"));
  } else {
    send(response, await page());
  }
}

/** Returns true if the request is answered: its caller may have nothing but the probes. */
async function isRefused(
  permit: NonNullable<MetricsServerOptions["permit"]>,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<boolean> {
  const credentials = new CallerCredentials(request.headers, request.socket);
  try {
    await permit({ requests: [new RequestContext("metrics", undefined, undefined, credentials)] });
    return false;
  } catch (thrown) {
    if (!(thrown instanceof ReplicaError)) throw thrown;
    const refusal = refusalAnswer(thrown);
    // Browsers ask for the password and keep it. No request to this port changes anything, whichever page sends it.
    const headers = { "www-authenticate": 'Basic realm="rstore", charset="UTF-8"' };
    sendAnswer(
      response,
      refusal.status === 401 ? { ...refusal, headers } : refusal,
      request.method === "HEAD",
    );
    return true;
  }
}

function probePage(name: "live" | "ready", reasons: readonly string[]): Page {
  const ok = reasons.length === 0;
  const body = Buffer.from(`${JSON.stringify({ [name]: ok, reasons })}\n`);
  return { status: ok ? 200 : 503, contentType: "application/json", body };
}

function textPage(status: number, text: string): Page {
  return { status, contentType: "text/plain; charset=utf-8", body: Buffer.from(`${text}\n`) };
}

function send(response: ServerResponse, { status, contentType, body }: Page): void {
  response.writeHead(status, {
    "content-type": contentType,
    "content-length": body.length,
    "cache-control": "no-store",
  });
  // node:http omits the body of responses to HEAD.
  response.end(body);
}
