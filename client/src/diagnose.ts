import { DiagnosticsService } from "@rstore/proto/rstore/v1/diagnostics";
import { connectWith } from "./connection.ts";
import { Endpoints } from "./endpoints.ts";
import { callablePeerUrl, peerPortError, pickPeerPort } from "./peer-url.ts";
import type { TlsOptions } from "./types.ts";
import { callUnary } from "./unary.ts";

/** A file for a bug report, from a replica. */
export interface DiagnosticDocument {
  readonly name: string;
  readonly content: string;
}

/** Requests the diagnostic files of a replica through its peer port. The replica need not be a member of a cluster. */
export async function diagnose(
  peerUrl: string,
  timeoutMs: number,
  tls?: TlsOptions,
): Promise<readonly DiagnosticDocument[]> {
  const url = await callablePeerUrl(peerUrl, tls, timeoutMs);
  const endpoints = new Endpoints([url], connectWith(tls === undefined ? {} : { tls }));
  const pick = pickPeerPort(endpoints, peerUrl, url);
  try {
    const { documents } = await callUnary(
      endpoints,
      DiagnosticsService.method.diagnose,
      {},
      { write: false, timeoutMs, pick, only: true, header: () => undefined },
    );
    return documents.map(({ name, content }) => ({ name, content }));
  } catch (error) {
    throw peerPortError(error);
  } finally {
    void endpoints.close();
  }
}
