import type { Http2Session } from "node:http2";
import type { TLSSocket } from "node:tls";
import type { Credentials } from "../runtime/request-context.ts";
import { firstValue } from "./first-value.ts";
import type { NodeRequest } from "./node-request.ts";

/** The name in the certificate of a connection; null if there is none. It is stored in the socket or session. */
const nameKey = Symbol("certificate name");

/** A socket, or the HTTP/2 session of a connection within this process. */
export type CallerSocket = object;

type Named = Partial<Pick<TLSSocket, "authorized" | "getPeerCertificate">> & { [nameKey]?: string | null };

/** Certificates of unknown authorities have no name. */
function certificateNameOf(socket: CallerSocket): string | undefined {
  const named = socket as Named;
  if (named[nameKey] === undefined) {
    // Some certificates have several names, of which none is the caller's.
    const name: unknown = named.authorized === true ? named.getPeerCertificate?.().subject?.CN : undefined;
    named[nameKey] = typeof name === "string" && name !== "" ? name : null;
  }
  return named[nameKey] ?? undefined;
}

/** For the session of a connection within this process, which continues the one of a caller. */
export function copyCertificateName(from: CallerSocket, to: Http2Session): void {
  (to as Named)[nameKey] = certificateNameOf(from) ?? null;
}

const basic = /^Basic +/i;

export function callerOf(request: NodeRequest): CallerSocket {
  const session = "stream" in request ? request.stream.session : undefined;
  return session !== undefined && nameKey in session ? session : request.socket;
}

/** Reads headers and certificate only if access control needs them. */
export class CallerCredentials implements Credentials {
  readonly #headers: Readonly<Record<string, unknown>>;
  readonly #socket: CallerSocket;

  constructor(headers: Readonly<Record<string, unknown>>, socket: CallerSocket) {
    this.#headers = headers;
    this.#socket = socket;
  }

  /** etcd's clients send a token in either header, with and without the scheme. */
  get token(): string | undefined {
    const { token, authorization } = this.#headers;
    const value = firstValue(token ?? authorization);
    return value === undefined || basic.test(value) ? undefined : value.replace(/^Bearer +/i, "");
  }

  get password(): Credentials["password"] {
    const authorization = firstValue(this.#headers.authorization);
    if (authorization === undefined || !basic.test(authorization)) return undefined;
    const text = Buffer.from(authorization.replace(basic, ""), "base64").toString();
    const colon = text.indexOf(":");
    return colon < 0 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) };
  }

  get certificateName(): string | undefined {
    return certificateNameOf(this.#socket);
  }
}
