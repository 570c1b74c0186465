import { brotliDecompressSync, gunzipSync } from "node:zlib";
import { Code, ConnectError } from "@connectrpc/connect";
import type { Compression } from "@connectrpc/connect/protocol";
import { compressionBrotli, compressionGzip } from "@connectrpc/connect-node";
import type { RpcLimits } from "../runtime/replica-api.ts";
import { envelopeBytes } from "./admission.ts";
import { connectErrorFromReplicaError, requestTooLarge } from "./errors.ts";
import type { NodeRequest } from "./node-request.ts";

const encodingHeaders = ["grpc-encoding", "content-encoding", "connect-content-encoding"] as const;
const compressedFlag = 1;

/** Returns true if the request has compressed messages. */
export function isCompressed(request: Pick<NodeRequest, "headers">): boolean {
  return encodingHeaders.some((name) => (request.headers[name] ?? "identity") !== "identity");
}

/** False if the body is shorter or longer than its envelope says. */
export function isOneMessage(body: Buffer, { headers }: Pick<NodeRequest, "headers">): boolean {
  if (encodingHeaderOf(headers["content-type"] ?? "") === "content-encoding") return true;
  return body.length >= envelopeBytes && body.readUInt32BE(1) === body.length - envelopeBytes;
}

/**
 * The one message of a request, uncompressed and without its envelope. Undefined if the body is malformed or too large.
 * Synchronous, so that the size of each message is counted before the next one takes memory.
 */
export function messageOf(
  body: Buffer,
  { headers }: Pick<NodeRequest, "headers">,
  limits: RpcLimits,
): Uint8Array | undefined {
  if (!isOneMessage(body, { headers })) return undefined;
  const header = encodingHeaderOf(headers["content-type"] ?? "");
  const isEnveloped = header !== "content-encoding";
  const message = isEnveloped ? body.subarray(envelopeBytes) : body;
  const name = headers[header] ?? "identity";
  if (isEnveloped ? (body[0]! & compressedFlag) === 0 : name === "identity") return message;
  const decompress = name === compressionBrotli.name ? brotliDecompressSync : gunzipSync;
  try {
    return decompress(message, { maxOutputLength: limits.requestMaxBytes });
  } catch {
    return undefined;
  }
}

/** The compression of a unary request of Connect, which has no envelope. Undefined for an unknown encoding. */
export function bodyCompressionOf(
  { headers }: Pick<NodeRequest, "headers">,
  limits: RpcLimits,
): Compression | undefined {
  if (encodingHeaderOf(headers["content-type"] ?? "") !== "content-encoding") return undefined;
  return requestCompressions(limits).find(({ name }) => name === headers["content-encoding"]);
}

/** Replaces a compressed envelope by one with the result of `messageOf`, so that connect-es does not decompress it again. */
export function withPlainEnvelope(
  body: Buffer,
  message: Uint8Array,
  { headers }: Pick<NodeRequest, "headers">,
): Buffer {
  const header = encodingHeaderOf(headers["content-type"] ?? "");
  const namesEncoding = (headers[header] ?? "identity") !== "identity";
  if (header === "content-encoding" || !namesEncoding || body[0] !== compressedFlag) return body;
  const envelope = Buffer.alloc(envelopeBytes);
  envelope.writeUInt32BE(message.length, 1);
  return Buffer.concat([envelope, message]);
}

function encodingHeaderOf(contentType: string): (typeof encodingHeaders)[number] {
  if (/^application\/grpc/i.test(contentType)) return "grpc-encoding";
  return /^application\/connect/i.test(contentType) ? "connect-content-encoding" : "content-encoding";
}

/** Accepts compressed requests. The size limit applies to the decompressed message too. */
export function requestCompressions(limits: RpcLimits): Compression[] {
  return [compressionGzip, compressionBrotli].map((compression) => ({
    ...compression,
    decompress: async (bytes) => {
      try {
        return await compression.decompress(bytes, limits.requestMaxBytes);
      } catch (thrown) {
        const error = ConnectError.from(thrown);
        if (error.code !== Code.ResourceExhausted) throw error;
        throw connectErrorFromReplicaError(requestTooLarge(limits.requestMaxBytes));
      }
    },
  }));
}
