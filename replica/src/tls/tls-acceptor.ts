import { constants, type X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import {
  createSecureContext,
  createServer,
  DEFAULT_CIPHERS,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
} from "node:tls";
import { certificateRefused, isWithoutIssuer } from "@rstore/proto/words/connection-failure";
import { shortened } from "@rstore/proto/words/shortened";
import type { Logger } from "../log.ts";
import type { Certificate } from "./certificate.ts";
import { CLIENT_AUTHENTICATION, wrongUsageText } from "./key-usage.ts";
import type { ServerCertificate } from "./server-certificate.ts";

/** Callers choose the names in their certificates. */
const NAME_MAX_CHARACTERS = 200;

export interface TlsAcceptorOptions {
  readonly certificate: ServerCertificate;
  /** False: the port also serves plain connections. */
  readonly isRequired: boolean;
  /** The names of the protocols for ALPN, the preferred one first. */
  readonly protocols: readonly string[];
  /**
   * Why a caller is refused although its certificate is valid, or although it has none. By default all such callers are
   * served.
   */
  readonly judge?: (certificate: X509Certificate | undefined) => CallerRefusal | undefined;
  readonly log?: Logger | undefined;
}

export interface CallerRefusal {
  /** For the log. */
  readonly why: string;
  /** For the caller. */
  readonly message: string;
}

/** `refusal` is the error for a caller that must not be served. */
export type Secured = (socket: TLSSocket, refusal: string | undefined) => void;

/** Performs the TLS handshake on accepted connections. */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  /** The connections during their handshake, by {@link addressesOf}. */
  readonly #waiting = new Map<string, Secured>();

  constructor(options: TlsAcceptorOptions) {
    const { certificate, protocols } = options;
    this.#options = options;
    this.#server = createServer({
      ALPNProtocols: [...protocols],
      // Callers without a certificate are served, so it is checked here and not by Node.js.
      requestCert: certificate.current.ca !== undefined,
      rejectUnauthorized: false,
    });
    // Open connections keep the certificate with which they began.
    certificate.useIn((current) => this.#server.setSecureContext(contextOf(current)));
    this.#server.on("secureConnection", (socket) => this.#secured(socket));
    this.#server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => {
      // Load balancers check ports with connections that they reset.
      if (error.code !== "ECONNRESET") this.refused(socket, reasonOf(error));
      socket.destroy();
    });
  }

  get isRequired(): boolean {
    return this.#options.isRequired;
  }

  /** The caller limits the time of the handshake, and destroys the socket when it takes longer. */
  accept(socket: Socket, secured: Secured): void {
    const addresses = addressesOf(socket);
    this.#waiting.set(addresses, secured);
    socket.once("close", () => this.#waiting.delete(addresses));
    socket.on("error", () => {});
    this.#server.emit("connection", socket);
  }

  refused(socket: Socket, why: string): void {
    const { certificate, log } = this.#options;
    log?.record("tls.refused", { port: certificate.port, from: callerAddress(socket), why });
  }

  #secured(socket: TLSSocket): void {
    const addresses = addressesOf(socket);
    const secured = this.#waiting.get(addresses);
    this.#waiting.delete(addresses);
    // Without addresses the connection has ended.
    if (secured === undefined) {
      socket.destroy();
      return;
    }
    const certificate = socket.getPeerX509Certificate();
    const refusal = this.#judge(socket, certificate);
    if (refusal !== undefined) {
      this.refused(socket, certificate ? `${refusal.why} (${certificateText(certificate)})` : refusal.why);
    }
    secured(socket, refusal?.message);
  }

  #judge(socket: TLSSocket, certificate: X509Certificate | undefined): CallerRefusal | undefined {
    if (socket.authorized || certificate === undefined) return this.#options.judge?.(certificate);
    const code = String(socket.authorizationError);
    const why = `its certificate is not accepted: ${code}`;
    return { why, message: `${certificateRefused}: ${flawText(code, certificate)}` };
  }
}

/** What a refused certificate claims. Nothing of it is verified. */
function certificateText({ subject, issuer, validToDate }: X509Certificate): string {
  return `subject ${nameText(subject)}, issuer ${nameText(issuer)}, expiry date ${validToDate.toJSON()}`;
}

/** Node.js gives undefined for an empty name, and separates the parts of others by line breaks. */
function nameText(name = ""): string {
  return JSON.stringify(shortened(name.replaceAll("\n", ", "), NAME_MAX_CHARACTERS));
}

/** The result of {@link cipherSuites}, which depends only on the options of the process. */
let chosenSuites: string | undefined;

/** The defaults of Node.js include the key exchange by RSA. With it, a stolen key decrypts recorded connections. */
function cipherSuites(): string {
  const ciphers = `${DEFAULT_CIPHERS}:!kRSA`;
  try {
    createSecureContext({ ciphers });
    return ciphers;
  } catch {
    // OpenSSL refuses an exclusion that leaves no suite for TLS 1.2, as with some lists of `--tls-cipher-list`.
    return DEFAULT_CIPHERS;
  }
}

function contextOf({ cert, key, ca }: Certificate): SecureContextOptions {
  chosenSuites ??= cipherSuites();
  const options = { cert, key, ca, ciphers: chosenSuites };
  // OpenSSL does not check a caller's certificate again when it resumes a session, so an expired one would stay in use.
  // Without tickets no session is resumed, because this server keeps none.
  return ca === undefined ? options : { ...options, secureOptions: constants.SSL_OP_NO_TICKET };
}

/**
 * Explains a code of OpenSSL. The code does not say which certificate of the chain has expired. So this function first
 * checks the dates of the caller's certificate.
 */
function flawText(code: string, certificate: X509Certificate): string {
  const { validFromDate, validToDate } = certificate;
  const nowMs = Date.now();
  if (nowMs >= validToDate.getTime()) return `it expired at ${validToDate.toISOString()}`;
  if (nowMs < validFromDate.getTime()) return `it is not valid before ${validFromDate.toISOString()}`;
  if (code === "CERT_HAS_EXPIRED") return "its authority has expired";
  if (code === "INVALID_PURPOSE")
    return `it is not issued for clients (${wrongUsageText(certificate, [CLIENT_AUTHENTICATION])})`;
  if (code === "UNABLE_TO_GET_ISSUER_CERT")
    return "the port's file of authorities lacks the root certificate";
  if (!isWithoutIssuer(code)) return codeText(code);
  return "it is not from an authority that the port trusts, or comes without its intermediate certificates";
}

/** Node.js has one code for all newer checks of OpenSSL, and drops their text. */
export function codeText(code: string): string {
  if (code !== "UNSPECIFIED") return code;
  return "the cause may be the name constraints of an authority, or a weak key or hash. `openssl verify -auth_level 2` names it";
}

/**
 * The system has no address for a connection that was reset. The socket below a TLS socket has kept it since `accept`.
 * `_parent` is not documented, so only the log depends on it.
 */
function callerAddress(socket: Socket & { readonly _parent?: Socket | null }): string {
  return socket.remoteAddress ?? socket._parent?.remoteAddress ?? "an unknown address";
}

/** Identifies an open connection. Node.js has no public API for the socket below a TLS socket. */
function addressesOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}

/** The reason that OpenSSL gives, such as "tlsv1 alert unknown ca", without its place in the source. */
export function reasonOf(error: Error & { readonly reason?: string }): string {
  return error.reason ?? error.message;
}
