import { type DescMessage, fromBinary, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { errorToJsonBytes } from "@connectrpc/connect/protocol-connect";
import { setTrailerStatus } from "@connectrpc/connect/protocol-grpc";

/**
 * Encodes and decodes unary messages for the fast path. Errors have the same text as those of connect-es, because the
 * same request can take either path.
 */

const envelopeHeaderBytes = 5;
const compressedFlag = 1;
const emptyEnvelope = new Uint8Array(envelopeHeaderBytes);

export function decodeMessage<Desc extends DescMessage>(desc: Desc, bytes: Uint8Array): MessageShape<Desc> {
  try {
    return fromBinary(desc, bytes);
  } catch (thrown) {
    const problem = thrown instanceof Error ? thrown.message : String(thrown);
    throw new ConnectError(`parse binary: ${problem}`, Code.Internal);
  }
}

/** Decodes the message of a gRPC request. Throws ConnectError unless there is exactly one complete message. */
export function decodeGrpcRequest<Desc extends DescMessage>(desc: Desc, body: Buffer): MessageShape<Desc> {
  if (body.length === 0) {
    const problem = "protocol error: missing input message for unary method";
    throw new ConnectError(problem, Code.Unimplemented);
  }
  const end = envelopeEnd(body, 0);
  if ((body[0]! & compressedFlag) !== 0) {
    const problem = "received compressed envelope, but do not know how to decompress";
    throw new ConnectError(problem, Code.Internal);
  }
  const message = decodeMessage(desc, body.subarray(envelopeHeaderBytes, end));
  if (end < body.length) {
    envelopeEnd(body, end);
    const problem = "protocol error: received extra input message for unary method";
    throw new ConnectError(problem, Code.Unimplemented);
  }
  return message;
}

function envelopeEnd(body: Buffer, start: number): number {
  const left = body.length - start;
  const end =
    left < envelopeHeaderBytes ? Infinity : start + envelopeHeaderBytes + body.readUInt32BE(start + 1);
  if (end > body.length) throw new ConnectError("protocol error: incomplete envelope", Code.Internal);
  return end;
}

/** Puts a message into a gRPC envelope. */
export function encodeGrpcResponse<Desc extends DescMessage>(
  desc: Desc,
  message: MessageShape<Desc>,
): Buffer {
  return encodeEnvelope(toBinary(desc, message), 0);
}

export function encodeEnvelope(bytes: Uint8Array, flags: number): Buffer {
  const body = Buffer.allocUnsafe(envelopeHeaderBytes + bytes.length);
  body[0] = flags;
  body.writeUInt32BE(bytes.length, 1);
  body.set(bytes, envelopeHeaderBytes);
  return body;
}

/** Puts the parts of an encoded message into a gRPC envelope. */
export function joinGrpcResponse(parts: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat([emptyEnvelope, ...parts]);
  body.writeUInt32BE(body.length - envelopeHeaderBytes, 1);
  return body;
}

/** The trailers of a failed gRPC call, including details. */
export function grpcErrorTrailers(error: ConnectError): Record<string, string> {
  return Object.fromEntries(withPlainMessage(setTrailerStatus(new Headers(), error)));
}

const grpcMessage = "grpc-message";

/**
 * connect-es also percent-encodes punctuation in messages. gRPC doesn't require this, and @grpc/grpc-js doesn't decode
 * it, so programs that compare error texts would find a difference.
 */
export function withPlainMessage(trailers: Headers): Headers {
  const encoded = trailers.get(grpcMessage);
  if (encoded !== null) trailers.set(grpcMessage, encodeGrpcMessage(decodeURIComponent(encoded)));
  return trailers;
}

/** Percent-encodes the percent sign and all characters outside printable ASCII. */
export function encodeGrpcMessage(text: string): string {
  return text.replace(/[^ -$&-~]+/g, encodeURIComponent);
}

/** The body of a failed Connect call, including details. */
export function connectErrorBody(error: ConnectError): Uint8Array {
  return errorToJsonBytes(error, undefined);
}
