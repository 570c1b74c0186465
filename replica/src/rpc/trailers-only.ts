import { Code } from "@connectrpc/connect";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import type { ServerStream } from "@rstore/proto/http2/server-stream";

const pushbackField = "grpc-retry-pushback-ms";

/** Metadata of an error that gRPC must not retry (gRFC A6). */
export const noRetry: Readonly<Record<string, string>> = { [pushbackField]: "-1" };

/**
 * Whether the trailers of a gRPC response without messages are sent in one block with its headers ("Trailers-Only").
 * Retry policies of gRPC and of proxies apply only to such responses. Proxies ignore `noRetry`, so separate headers are
 * what keeps them from repeating a write that may have been applied.
 */
export function isTrailersOnly(trailers: Readonly<Record<string, unknown>>): boolean {
  return trailers["grpc-status"] === String(Code.Unavailable) && trailers[pushbackField] === undefined;
}

/** Sends the whole response. `headers` are encoded. */
export function sendTrailersOnly(
  stream: ServerStream,
  headers: Buffer,
  trailers: Record<string, string>,
): void {
  stream.start(Buffer.concat([headers, encodeHeaders(trailers)]), true);
}
