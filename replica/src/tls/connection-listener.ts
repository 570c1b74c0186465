import type { Server as HttpServer } from "node:http";
import type { Socket } from "node:net";
import { TurnQuota } from "../turn-quota.ts";
import { httpsRequired, refuse } from "./connection-refusal.ts";
import type { TlsAcceptor } from "./tls-acceptor.ts";

/** The first bytes of every HTTP/2 connection (RFC 9113 §3.4). No HTTP/1.1 method begins like this. */
const preface = Buffer.from("PRI * HTTP/2.0");
/** The first byte of a TLS connection: a handshake record (RFC 8446 §5.1). No HTTP connection begins with it. */
const tlsHandshake = 0x16;

/** Connections that begin TLS or HTTP in one turn of the event loop. A handshake or a first call takes about a millisecond. */
const TURN_MAX_CONNECTIONS = 16;

type Protocol = "http1" | "http2";

export interface ConnectionListenerOptions {
  readonly http1: HttpServer;
  /** Receives HTTP/2 connections, before any byte is consumed. */
  readonly http2: (socket: Socket) => void;
  /** Connections whose protocol is still unknown after this time are closed. The time includes the TLS handshake. */
  readonly firstBytesTimeoutMs: number;
  /** Undefined if the port has no TLS. */
  readonly tls?: TlsAcceptor | undefined;
  /** Above this number of connections with an unknown protocol, the oldest one is closed. */
  readonly undecidedMax?: number;
}

export interface ConnectionListener {
  accept(socket: Socket): void;
  /** Closes connections whose protocol is still unknown. */
  closeUndecided(): void;
}

/**
 * Detects the protocol of a connection by its first bytes, and passes the connection to the server of this protocol. Within
 * TLS, the protocol is detected in the same way. The servers get the TLS socket, which has the caller's certificate.
 */
export function createConnectionListener(options: ConnectionListenerOptions): ConnectionListener {
  const { http1, http2, firstBytesTimeoutMs, tls, undecidedMax = Number.POSITIVE_INFINITY } = options;
  deferEnd(http1);
  const undecided = new Set<Socket>();
  const quota = new TurnQuota(TURN_MAX_CONNECTIONS);
  const inTurn = (socket: Socket, begin: () => void): void => {
    // An error destroys the socket. Without a listener it would also end the process.
    socket.on("error", () => {});
    quota.run(() => {
      if (!socket.destroyed) begin();
    });
  };
  const serve = (socket: Socket, protocol: Protocol): void => {
    // An HTTP/2 client that ends its side of the connection has left. Otherwise, its session would stay open with the
    // calls in progress.
    if (protocol === "http2") socket.allowHalfOpen = false;
    if (protocol === "http2") http2(socket);
    else http1.emit("connection", socket);
  };
  const accept = (socket: Socket): void => {
    undecided.add(socket);
    if (undecided.size > undecidedMax) undecided.values().next().value?.destroy();
    const timer = setTimeout(() => socket.destroy(), firstBytesTimeoutMs);
    const decided = (): void => {
      clearTimeout(timer);
      undecided.delete(socket);
    };
    const serveInTurn = (served: Socket, protocol: Protocol): void => {
      inTurn(served, () => {
        // A TLS socket is destroyed some time after the socket below it.
        if (socket.destroyed) return;
        decided();
        serve(served, protocol);
      });
    };
    socket.once("close", decided);
    readProtocol(socket, tls !== undefined, (spoken) => {
      if (spoken === "tls") {
        inTurn(socket, () =>
          tls?.accept(socket, (secured, refusal) =>
            readProtocol(secured, false, (protocol) => {
              // A refused connection stays undecided, so that its time is limited.
              if (refusal !== undefined) return refuse(secured, protocol, refusal);
              serveInTurn(secured, protocol);
            }),
          ),
        );
      } else if (tls?.isRequired === true) {
        tls.refused(socket, "it speaks no TLS");
        refuse(socket, spoken, httpsRequired);
      } else if (spoken === "http2") serveInTurn(socket, spoken);
      else {
        // Plain HTTP/1 does not wait for a turn.
        decided();
        serve(socket, spoken);
      }
    });
  };
  const closeUndecided = (): void => {
    for (const socket of undecided) socket.destroy();
  };
  return { accept, closeUndecided };
}

/**
 * Ends a connection a turn after its caller has ended its side, instead of at once. A caller such as `nc -N` does that with
 * its request. If node:http found both in the buffer of a socket that has waited, it would send no response. The connection
 * must still end, because nothing else shows that the caller of a watch has left.
 */
function deferEnd(server: HttpServer & { httpAllowHalfOpen?: boolean }): void {
  // Node.js does not document this property. A test of TLS fails if it loses its effect.
  server.httpAllowHalfOpen = true;
  server.on("connection", (socket) => socket.once("end", () => setImmediate(() => socket.end())));
}

/** Calls `decide` when the first bytes identify the protocol. No byte of the connection is consumed. */
function readProtocol(socket: Socket, mayBeTls: false, decide: (protocol: Protocol) => void): void;
function readProtocol(socket: Socket, mayBeTls: boolean, decide: (protocol: Protocol | "tls") => void): void;
function readProtocol(socket: Socket, mayBeTls: boolean, decide: (protocol: never) => void): void {
  let seen: Buffer = Buffer.alloc(0);
  const giveUp = (): void => {
    socket.destroy();
  };
  const onReadable = (): void => {
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) return;
    seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk]);
    const protocol = mayBeTls && seen[0] === tlsHandshake ? "tls" : httpOf(seen);
    if (protocol === undefined) return;
    socket.off("readable", onReadable);
    socket.off("error", giveUp);
    socket.off("end", giveUp);
    socket.unshift(seen);
    decide(protocol as never);
  };
  socket.on("readable", onReadable);
  socket.once("error", giveUp);
  socket.once("end", giveUp);
}

/** Returns undefined while the bytes are only the start of the preface. */
function httpOf(seen: Buffer): Protocol | undefined {
  const length = Math.min(seen.length, preface.length);
  if (!preface.subarray(0, length).equals(seen.subarray(0, length))) return "http1";
  return length < preface.length ? undefined : "http2";
}
