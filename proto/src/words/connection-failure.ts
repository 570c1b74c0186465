import { isError, messageOf } from "./is-error.ts";

/** The faults of a connection, by the codes of Node.js and OpenSSL. */
const faultsByCode = {
  ENOTFOUND: "unknown-host",
  EAI_AGAIN: "unknown-host",
  DEPTH_ZERO_SELF_SIGNED_CERT: "untrusted",
  SELF_SIGNED_CERT_IN_CHAIN: "untrusted",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "untrusted",
  // A trusted authority has the name of the issuer, but another key.
  CERT_SIGNATURE_FAILURE: "untrusted",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "no-issuer",
  UNABLE_TO_GET_ISSUER_CERT: "no-root",
  CERT_HAS_EXPIRED: "expired",
  CERT_NOT_YET_VALID: "not-valid-yet",
  ERR_TLS_CERT_ALTNAME_INVALID: "other-hosts",
  INVALID_PURPOSE: "unsuitable",
  INVALID_CA: "unsuitable",
  PATH_LENGTH_EXCEEDED: "unsuitable",
  // Node.js has this code for all newer checks of certificates, such as those of name constraints and of weak keys.
  UNSPECIFIED: "unsuitable",
} as const;

/** Begins the error of a replica that refuses a caller's certificate. It must not change: the command line recognizes it. */
export const certificateRefused = "the certificate of the caller is not accepted";

export type ConnectionFault = (typeof faultsByCode)[keyof typeof faultsByCode];

/** Texts to use instead of the default ones, such as to name a flag of the replica. */
export type OwnWords = Readonly<Partial<Record<ConnectionFault | "no-tls" | "no-http2", string>>>;

/** OpenSSL takes the first bytes of a plain answer for a record of TLS. The BoringSSL of Bun writes underscores. */
const notTls = /wrong[ _]version[ _]number|packet length too long|http request/i;
const notHttp2 = "the server does not use HTTP/2";
/** The alerts of a server that wants to know its clients. */
const refusesClient = /alert (certificate required|bad certificate|unknown ca|certificate unknown)/i;
/** The form is `THREAD:error:CODE:LIBRARY:FUNCTION:REASON:FILE:LINE:DATA`, and a newline. */
const openSslReason = /:error:[\dA-F]+:SSL routines:\w*:([^:]+):/;

interface SystemError extends Error {
  readonly code?: string;
  /** Of a wrong host name: the certificate of the server. */
  readonly cert?: { readonly subjectaltname?: string };
}

/** The fault that the code of the error, or of one of its causes, stands for. */
export function connectionFault(error: unknown): ConnectionFault | undefined {
  if (!isError(error)) return undefined;
  const code = (error as SystemError).code as keyof typeof faultsByCode;
  return faultsByCode[code] ?? connectionFault(error.cause);
}

/** Whether a code of OpenSSL means that no chain leads from a certificate to a trusted root. */
export function isWithoutIssuer(code: string): boolean {
  return ["untrusted", "no-issuer", "no-root"].includes(faultsByCode[code as keyof typeof faultsByCode]);
}

/** Whether the error of a socket means that the server answered a TLS handshake without TLS. */
export function isAnswerWithoutTls(error: unknown): boolean {
  return isError(error) && notTls.test(error.message);
}

/** Says why a connection failed. Errors of TLS are explained, because those of OpenSSL name neither cause nor remedy. */
export function connectionFailure(error: Error, own: OwnWords = {}): string {
  // A host name with several addresses fails with one error per address, and an empty message of its own.
  if ("errors" in error && Array.isArray(error.errors)) return error.errors.map(messageOf).join(", ");
  const { message, cert } = error as SystemError;
  const fault = connectionFault(error);
  if (fault !== undefined && own[fault] !== undefined) return own[fault];
  if (fault === "no-issuer")
    return "its certificate is not from a trusted authority, or comes without the intermediate certificates";
  if (fault === "no-root")
    return "its certificate can't be verified: the authorities given here lack the root certificate";
  // After a semicolon, Node.js advises one of its own options.
  if (fault === "untrusted")
    return `its certificate is not from a trusted authority (${message.split(";")[0]})`;
  // OpenSSL does not say which certificate of the chain it means.
  if (fault === "expired") return "its certificate or an authority of it has expired";
  if (fault === "not-valid-yet") return "its certificate is not valid yet, or the clock here is late";
  if (fault === "other-hosts") {
    return `its certificate is for other hosts: ${cert?.subjectaltname || "none"}`;
  }
  if (/certificate key too weak/.test(message))
    return "its certificate or an authority of it has a key that is too short: RSA needs at least 2,048 bits";
  if (/signature digest algorithm too weak/.test(message))
    return "its certificate or an authority of it is signed with a weak hash, such as SHA-1";
  if (/unsuitable certificate purpose/.test(message))
    return "its certificate does not permit server authentication, or an authority of it does not";
  if (/subtree violation/.test(message))
    return "its certificate has a name that the name constraints of an authority don't permit";
  if (message === notHttp2 || /alert no application protocol/.test(message))
    return own["no-http2"] ?? `${notHttp2}; is it an rstore client port?`;
  if (/alert certificate expired/.test(message))
    return "it refuses the client certificate, which has expired";
  if (refusesClient.test(message))
    return "it requires a certificate from its clients, and got none that it trusts";
  if (/key values mismatch/.test(message)) return "the private key does not belong to the certificate";
  if (isAnswerWithoutTls(error)) return own["no-tls"] ?? "it does not speak TLS: use an http URL";
  const reason = openSslReason.exec(message)?.[1];
  return reason === undefined ? message : `TLS error: ${reason}`;
}
