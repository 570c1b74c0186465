/** Why certificates are not trusted, by the code of OpenSSL. */
const untrusted: ReadonlySet<string | undefined> = new Set([
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
]);
/** OpenSSL takes the first bytes of a plain answer for a record of TLS. */
const notTls = /wrong version number|packet length too long|http request/i;
const notHttp2 = "the server does not use HTTP/2";
/** The alerts of a server that wants to know its clients. */
const refusesClient = /alert (certificate required|bad certificate|unknown ca|certificate unknown)/i;

interface SystemError extends Error {
  readonly code?: string;
  /** Of a wrong host name: the certificate of the server. */
  readonly cert?: { readonly subjectaltname?: string };
}

/** Says why a connection failed. Errors of TLS are explained, because those of OpenSSL name neither cause nor remedy. */
export function connectionFailure(error: Error): string {
  // A host name with several addresses fails with one error per address, and an empty message of its own.
  if (error instanceof AggregateError) {
    return error.errors.map((one: unknown) => (one instanceof Error ? one.message : String(one))).join(", ");
  }
  const { code, message, cert } = error as SystemError;
  if (code === "UNABLE_TO_VERIFY_LEAF_SIGNATURE")
    return "its certificate is not from a trusted authority, or comes without the intermediate certificates";
  if (code === "UNABLE_TO_GET_ISSUER_CERT")
    return "its certificate can't be verified: the authorities given here lack the root certificate";
  // After a semicolon, Node.js advises one of its own options.
  if (untrusted.has(code))
    return `its certificate is not from a trusted authority (${message.split(";")[0]})`;
  if (code === "CERT_HAS_EXPIRED") return "its certificate has expired";
  if (code === "CERT_NOT_YET_VALID") return "its certificate is not valid yet, or the clock here is late";
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    return `its certificate is for other hosts: ${cert?.subjectaltname || "none"}`;
  }
  if (message === notHttp2 || /alert no application protocol/.test(message))
    return `${notHttp2}; is it an rstore client port?`;
  if (/alert certificate expired/.test(message))
    return "it refuses the client certificate, which has expired";
  if (refusesClient.test(message))
    return "it requires a certificate from its clients, and got none that it trusts";
  if (/key values mismatch/.test(message)) return "the private key does not belong to the certificate";
  return notTls.test(message) ? "it does not speak TLS: use an http URL" : message;
}
