import type { Http2Session } from "node:http2";
import type { TLSSocket } from "node:tls";
import type { Credentials } from "../runtime/request-context.ts";
import { firstValue } from "./first-value.ts";
import type { NodeRequest } from "./node-request.ts";

/** The TLS state of a connection is stored in its socket or session. */
const tlsKey = Symbol("TLS of the caller");
const addressKey = Symbol("address of the caller");

/** A socket, or the HTTP/2 session of a connection within this process. */
export type CallerSocket = object;

type CallerCertificate = Pick<Credentials, "certificateName" | "certificateProblem">;
type CallerTls = CallerCertificate & Pick<Credentials, "isEncrypted">;
type WithTls = Partial<
  Pick<TLSSocket, "encrypted" | "authorized" | "authorizationError" | "getPeerCertificate">
> & { [tlsKey]?: CallerTls };

function tlsOf(socket: WithTls): CallerTls {
  socket[tlsKey] ??= { ...certificateOf(socket), isEncrypted: socket.encrypted === true };
  return socket[tlsKey];
}

/** Certificates of unknown authorities have no name. Their callers are refused before their first call. */
function certificateOf(socket: WithTls): CallerCertificate {
  // Node.js sets `authorized` or `authorizationError` only if the port has asked for a certificate.
  if (socket.authorized !== true) {
    return {
      certificateName: undefined,
      certificateProblem: socket.authorizationError ? "not-sent" : undefined,
    };
  }
  const certificate = socket.getPeerCertificate?.();
  // Some certificates have several names, of which none is the caller's.
  const name: unknown = certificate?.subject?.CN;
  if (typeof name === "string" && name !== "") return { certificateName: name };
  // A resumed session can be authorized without a certificate.
  return { certificateName: undefined, certificateProblem: certificate?.raw ? "no-name" : "not-sent" };
}

type WithAddress = { readonly remoteAddress?: string | undefined; [addressKey]?: string | undefined };

/** Removes the prefix `::ffff:`, which IPv4 addresses have on a port that listens on `[::]`. */
function addressOf(socket: WithAddress): string | undefined {
  socket[addressKey] ??= socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "");
  return socket[addressKey];
}

/** For the session of a connection within this process, which continues the one of a caller. */
export function copyCaller(from: CallerSocket, to: Http2Session): void {
  (to as WithTls)[tlsKey] = tlsOf(from);
  (to as WithAddress)[addressKey] = addressOf(from);
}

const basic = /^Basic +/i;

export function callerOf(request: NodeRequest): CallerSocket {
  const session = "stream" in request ? request.stream.session : undefined;
  return session !== undefined && tlsKey in session ? session : request.socket;
}

/** Reads headers and certificate only if access control needs them. */
export class CallerCredentials implements Credentials {
  readonly #headers: Readonly<Record<string, unknown>>;
  readonly #socket: CallerSocket;
  /** Read at once: the audit log needs it after the answer, and a closed socket has none. */
  readonly address: string | undefined;

  constructor(headers: Readonly<Record<string, unknown>>, socket: CallerSocket) {
    this.#headers = headers;
    this.#socket = socket;
    this.address = addressOf(socket);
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
    return tlsOf(this.#socket).certificateName;
  }

  get certificateProblem(): Credentials["certificateProblem"] {
    return tlsOf(this.#socket).certificateProblem;
  }

  get isEncrypted(): boolean {
    return tlsOf(this.#socket).isEncrypted;
  }

  /** Unlike the socket, the TLS state is shared with the session that continues a connection within this process. */
  get connection(): object {
    return tlsOf(this.#socket);
  }
}
