import { type Client, createClient } from "@connectrpc/connect";
import { createConnectTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { checkHost } from "@rstore/proto/http2/check-host";
import { probeTls } from "@rstore/proto/http2/probe-tls";
import { sharedLookup } from "@rstore/proto/http2/shared-lookup";
import { MaintenanceService, type StatusResponse } from "@rstore/proto/rstore/v1/maintenance";
import { formatId } from "@rstore/proto/words/ids";
import type { MemberReport } from "../console/console-state.ts";
import type { ServerCertificate } from "../tls/server-certificate.ts";
import { roleFromWire } from "./maintenance-service.ts";

/** Connections end after this time without requests, for example when the console is closed. */
const IDLE_MS = 5_000;
const ANSWER_MAX_BYTES = 64 * 1024;

/** The certificate for calls to peer ports, and whether they all speak TLS. */
export interface StatusClientTls {
  readonly certificate: ServerCertificate;
  readonly isRequired: boolean;
}

interface Connection {
  readonly client: Client<typeof MaintenanceService>;
  readonly session: Http2SessionManager;
  usedMs: number;
}

/** Requests the status of members from their peer ports. */
export class StatusClient {
  readonly #connections = new Map<string, Connection>();
  readonly #tls: StatusClientTls | undefined;

  constructor(tls: StatusClientTls | undefined) {
    this.#tls = tls;
  }

  async ask(peerUrl: string, timeoutMs: number): Promise<MemberReport> {
    const connection = this.#connections.get(peerUrl) ?? (await this.#connect(peerUrl, timeoutMs));
    connection.usedMs = performance.now();
    try {
      return reportFrom(await connection.client.status({}, { timeoutMs }));
    } catch (error) {
      // The peer may have changed between TLS and plain connections.
      if (this.#connections.get(peerUrl) === connection) this.#connections.delete(peerUrl);
      connection.session.abort();
      throw error;
    }
  }

  close(): void {
    for (const { session } of this.#connections.values()) session.abort();
    this.#connections.clear();
  }

  async #connect(peerUrl: string, timeoutMs: number): Promise<Connection> {
    for (const [url, { session, usedMs }] of this.#connections) {
      if (performance.now() - usedMs < 2 * IDLE_MS) continue;
      session.abort();
      this.#connections.delete(url);
    }
    const { cert, key, ca } = this.#tls?.certificate.current ?? {};
    const identity = { cert, key, ca };
    const isSecure =
      this.#tls !== undefined &&
      (this.#tls.isRequired || (await probeTls(peerUrl, identity, timeoutMs)) === "secure");
    const baseUrl = isSecure ? peerUrl.replace(/^http:/, "https:") : peerUrl;
    const options = { ...identity, lookup: sharedLookup, checkServerIdentity: checkHost };
    const session = new Http2SessionManager(baseUrl, { idleConnectionTimeoutMs: IDLE_MS }, options);
    const transport = createConnectTransport({
      baseUrl,
      httpVersion: "2",
      sessionManager: session,
      readMaxBytes: ANSWER_MAX_BYTES,
    });
    const made = { client: createClient(MaintenanceService, transport), session, usedMs: performance.now() };
    this.#connections.set(peerUrl, made);
    return made;
  }
}

function reportFrom(status: StatusResponse): MemberReport {
  const leaderId = status.header?.leaderId ?? 0n;
  const memberId = status.header?.memberId ?? 0n;
  return {
    ...(memberId !== 0n && { memberId: formatId(memberId) }),
    role: roleFromWire(status.role),
    leaderId: leaderId === 0n ? null : formatId(leaderId),
    term: Number(status.header?.term ?? 0n),
    lastIndex: Number(status.lastIndex),
    commitIndex: Number(status.commitIndex),
    appliedIndex: Number(status.appliedIndex),
    storeBytesUsed: Number(status.storeBytesUsed),
    storeBytesQuota: Number(status.storeBytesQuota),
    logBytesUsed: Number(status.logBytesUsed),
    diskBytesAvailable: Number(status.diskBytesAvailable),
    version: status.version,
    problems: status.problems,
  };
}
