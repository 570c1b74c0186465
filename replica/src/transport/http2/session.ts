import http2 from "node:http2";
import net from "node:net";
import { sharedLookup } from "@rstore/proto/http2/shared-lookup";
import type { TransportClock } from "../clock.ts";

export const STREAMING_CONTENT_TYPE = "application/connect+proto";
export const UNARY_CONTENT_TYPE = "application/proto";

/** Bytes that a peer may send before this member has read them: enough for a round trip of 50 ms at 80 MB/s. */
export const STREAM_WINDOW_BYTES = 4 * 1024 * 1024;
export const SESSION_WINDOW_BYTES = 2 * STREAM_WINDOW_BYTES;

/** Node.js refuses new streams on a session that buffers more (10 MiB by default). One append may be larger. */
export const SESSION_MEMORY_MAX_MIB = 256;

/** Opens the socket for HTTP/2. For the hosts see {@link DialPeer}. */
export type DialSocket = (url: URL, hosts: readonly string[]) => net.Socket;

export const dialTcp: DialSocket = (url) =>
  net.connect({ ...placeOf(url), lookup: sharedLookup, noDelay: true });

export function placeOf({ hostname, port }: URL): { readonly host: string; readonly port: number } {
  return { host: hostname.replace(/^\[(.*)\]$/, "$1"), port: port === "" ? 80 : Number(port) };
}

/** A connection to a peer, and its socket, to which http2 gives no full access. */
export interface PeerSession {
  readonly session: http2.ClientHttp2Session;
  readonly socket: net.Socket;
}

/** Dials by host name, so that every attempt resolves it again (C3). */
export function openSession(url: URL, hosts: readonly string[], dial: DialSocket): PeerSession {
  const socket = dial(url, hosts);
  const session = http2.connect(url, {
    createConnection: () => socket,
    maxSessionMemory: SESSION_MEMORY_MAX_MIB,
    settings: { enablePush: false, initialWindowSize: STREAM_WINDOW_BYTES },
  });
  session.once("connect", () => {
    // Node.js also reports a session that has ended since its socket connected. The call would throw then.
    if (!session.destroyed) session.setLocalWindowSize(SESSION_WINDOW_BYTES);
  });
  return { session, socket };
}

export function requestHeaders(path: string, contentType: string): http2.OutgoingHttpHeaders {
  return {
    ":method": "POST",
    ":path": path,
    "content-type": contentType,
    "connect-protocol-version": "1",
  };
}

/** Ends a session and all its streams, whatever their state. */
export function destroySession({ session, socket }: PeerSession): void {
  // Later errors don't matter, but without a listener they would end the process.
  session.on("error", () => {});
  socket.on("error", () => {});
  session.destroy();
  socket.destroy();
}

/** Opens no more streams on a session. Current ones may finish within `graceMs`. */
export function leaveSession(connection: PeerSession, graceMs: number, clock: TransportClock): void {
  const { session } = connection;
  const cancel = clock.after(graceMs, () => destroySession(connection));
  session.on("error", () => {});
  connection.socket.on("error", () => {});
  session.once("close", () => {
    cancel();
    destroySession(connection);
  });
  session.close();
}

/** Whether a call has ended. It may have ended before Node.js reports it, if its start and its end were read at once. */
export function isOver(stream: http2.Http2Stream): boolean {
  return stream.closed || stream.destroyed;
}

/** Reports the round trip of a ping, or `undefined` if the session ended first. */
export function pingSession(
  session: http2.Http2Session | undefined,
  answered: (roundTripMs: number | undefined) => void,
): void {
  const isSent =
    session !== undefined &&
    !session.destroyed &&
    session.ping((error, roundTripMs) => answered(error === null ? roundTripMs : undefined));
  if (!isSent) answered(undefined);
}
