import type { Socket } from "node:net";
import { readFirstRequest } from "@rstore/proto/http2/first-request";
import { FrameWriter, frameFlags, frameTypes } from "@rstore/proto/http2/frames";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import { errorCodes } from "@rstore/proto/http2/types";

export const httpsRequired = "this port requires TLS: use an https URL";
export const certificateRequired = "this port requires a certificate of a member or an administrator";

const plainText = "text/plain; charset=utf-8";

/** Sends the reason of the refusal in the connection's protocol, and ends the connection. */
export function refuse(socket: Socket, protocol: "http1" | "http2", reason: string): void {
  socket.on("error", () => {});
  if (protocol === "http2") {
    refuseHttp2(socket, reason);
    return;
  }
  // Unread data would cause a reset of the connection, and the caller could lose the response.
  socket.resume();
  socket.end(http1Refusal(reason));
}

function http1Refusal(reason: string): string {
  const body = `${reason}\n`;
  const fields = [`content-type: ${plainText}`, `content-length: ${Buffer.byteLength(body)}`];
  return `HTTP/1.1 400 Bad Request\r\n${fields.join("\r\n")}\r\nconnection: close\r\n\r\n${body}`;
}

/** gRPC status code FAILED_PRECONDITION: clients don't repeat the call. */
const grpcFailedPrecondition = "9";

/**
 * Waits for a request, because clients of gRPC, curl and browsers show its response and not the reason of a GOAWAY frame.
 * Members and the client library read that frame. Unlike curl and browsers, they send no field `accept`.
 */
function refuseHttp2(socket: Socket, reason: string): void {
  const frames = new FrameWriter();
  frames.settings([]);
  socket.write(frames.take());
  readFirstRequest(socket, (streamId, fields) => {
    const isGrpc = fields["content-type"]?.startsWith("application/grpc") === true;
    const showsText = fields.accept !== undefined;
    if (isGrpc) frames.headers(frameFlags.endStream, streamId, grpcRefusal(reason));
    else if (showsText) {
      frames.headers(0, streamId, encodeHeaders({ ":status": 400, "content-type": plainText }));
      const body = fields[":method"] === "HEAD" ? "" : `${reason}\n`;
      frames.frame(frameTypes.data, frameFlags.endStream, streamId, Buffer.from(body));
    }
    frames.goAway(isGrpc || showsText ? streamId : 0, errorCodes.inadequateSecurity, reason);
    socket.end(frames.take());
  });
}

function grpcRefusal(reason: string): Buffer {
  return encodeHeaders({
    ":status": 200,
    "content-type": "application/grpc",
    "grpc-status": grpcFailedPrecondition,
    "grpc-message": reason,
  });
}
