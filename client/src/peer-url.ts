import { probeTls } from "@rstore/proto/http2/probe-tls";
import { isAnswerWithoutTls } from "@rstore/proto/words/connection-failure";
import type { AttemptError } from "./attempt-error.ts";
import type { Endpoint, Endpoints } from "./endpoints.ts";
import { isConnectionError, peerPortSubject, RstoreError } from "./errors.ts";
import { timerMaxMs } from "./long-timer.ts";
import { maskedAddress } from "./masked-address.ts";
import { normalUrl } from "./normal-url.ts";
import type { TlsOptions } from "./types.ts";

export function normalPeerUrl(text: string): string {
  const url = normalUrl(text);
  if (url === "") throw new RstoreError("invalid-argument", `${maskedAddress(text)} is not a peer URL`);
  return url;
}

/**
 * The URL at which to call the peer port of a replica. Members advertise http URLs there also with TLS, so a caller with
 * options for TLS uses TLS wherever the port speaks it.
 */
export async function callablePeerUrl(
  peerUrl: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<string> {
  const url = normalPeerUrl(peerUrl);
  if (tls === undefined || url.startsWith("https:")) return url;
  // Node.js accepts any Uint8Array, but its types allow only Buffers.
  const options = tls as Parameters<typeof probeTls>[1];
  const isPlain = (await probeTls(url, options, Math.min(timeoutMs, timerMaxMs))) === "plain";
  return isPlain ? url : url.replace(/^http:/, "https:");
}

/**
 * Chooses the endpoint for each attempt at a peer port. {@link callablePeerUrl} assumes TLS for a port that does not
 * answer yet. If that port then answers without TLS, the further attempts use the URL as it was given.
 */
export function pickPeerPort(
  endpoints: Endpoints,
  givenUrl: string,
  callableUrl: string,
): (nowMs: number, lastError?: AttemptError) => Endpoint {
  let url = callableUrl;
  return (_nowMs, lastError) => {
    if (isAnswerWithoutTls(lastError?.cause)) url = givenUrl;
    return endpoints.at(url);
  };
}

/** Whether a peer port has refused a plain connection, or a caller without a certificate. */
export function requiresTls(error: unknown): boolean {
  return error instanceof RstoreError && /requires (TLS|a certificate)/.test(error.message);
}

/** The error of a call to a peer port. Its remedy differs from that of the same error at a client port. */
export function peerPortError(error: unknown): unknown {
  if (requiresTls(error)) {
    const way = "give the certificate of an administrator by --ca-file, --cert-file and --key-file";
    return new RstoreError("invalid-argument", `the port for members requires TLS: ${way}`, { cause: error });
  }
  if (!(error instanceof RstoreError) || !isConnectionError(error)) return error;
  const { reason, message, outcome, facts, cause } = error;
  return new RstoreError(reason, message, { outcome, facts: { ...facts, subject: peerPortSubject }, cause });
}
