import { type IncomingMessage, ServerResponse } from "node:http";
import { constants, Http2ServerRequest, type Http2ServerResponse, type ServerHttp2Stream } from "node:http2";

/** A request of node:http or of the compatibility layer of node:http2. */
export type NodeRequest = IncomingMessage | Http2ServerRequest;
export type NodeResponse = ServerResponse | Http2ServerResponse;

/** The time for which the rest of a refused body is read and discarded, so that the response can reach the caller. */
const lingerMs = 500;

export function pathOf(request: NodeRequest): string {
  const url = request.url ?? "";
  const query = url.indexOf("?");
  return query < 0 ? url : url.slice(0, query);
}

/** The declared size of the body, if there is one. */
export function contentLength(request: NodeRequest): number | undefined {
  const value = request.headers["content-length"];
  return value === undefined ? undefined : Number(value);
}

/** Ends the HTTP/2 stream or the HTTP/1.1 connection of a request. */
export function abortRequest(request: NodeRequest): void {
  if (request instanceof Http2ServerRequest) request.stream.close(constants.NGHTTP2_CANCEL);
  else request.socket.destroy();
}

/**
 * Tells the caller to stop sending its body, a moment after the response (RFC 9113 §8.1). An immediate reset would
 * overtake trailers that are not written yet. Data that arrives until then is discarded, because a stream with unread
 * data never closes.
 */
function closeWhenAnswered(stream: ServerHttp2Stream): void {
  const close = (): void => {
    // The response may still wait behind other writes to the connection, and a reset would discard it.
    if (!stream.closed && stream.state.localClose === 0) {
      closeSoon();
      return;
    }
    stream.close(constants.NGHTTP2_NO_ERROR);
    // The request object stops reading now, which would pause the stream.
    stream.removeAllListeners("data");
    stream.resume();
  };
  const closeSoon = () => setTimeout(close, lingerMs).unref();
  // "finish" precedes the trailers, or has already been emitted.
  stream.once("wantTrailers", closeSoon);
  stream.once("finish", closeSoon);
}

/** Returns true if the request has a body that is not completely read. */
function hasUnreadBody(request: NodeRequest): boolean {
  if (request.readableEnded) return false;
  if (request instanceof Http2ServerRequest) return !request.stream.endAfterHeaders;
  return request.headers["transfer-encoding"] !== undefined || (contentLength(request) ?? 0) > 0;
}

/**
 * For a response that may precede the end of the request's body, which is then discarded. HTTP/1.1 has no way to stop a
 * caller, so the connection is closed. It is closed a moment later, because an immediate reset could overtake the
 * response.
 */
export function refuseBody(request: NodeRequest, response: NodeResponse): void {
  if (!hasUnreadBody(request)) return;
  if (request instanceof Http2ServerRequest) {
    closeWhenAnswered(request.stream);
    return;
  }
  const { socket } = request;
  (response as ServerResponse).shouldKeepAlive = false;
  // node:http calls this after a response that ends the connection.
  socket.destroySoon = () => {
    socket.end();
    request.resume();
    setTimeout(() => socket.destroy(), lingerMs).unref();
  };
}

/** Ends an HTTP/1.1 connection after the response, and tells the caller. HTTP/2 connections stay. */
export function endConnection(response: NodeResponse): void {
  if (response instanceof ServerResponse) response.shouldKeepAlive = false;
}
