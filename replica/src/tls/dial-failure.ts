import { isWithoutIssuer, reasonOf } from "./tls-acceptor.ts";

interface DialError extends NodeJS.ErrnoException {
  /** The certificate of the peer, if it is for other hosts. */
  readonly cert?: { readonly subjectaltname?: string };
}

/** Says why a connection to a peer has failed. In the text, "it" is the peer. */
export function dialFailure(error: DialError): string {
  // A host with several addresses fails with one error for each, and has no message of its own.
  if (error instanceof AggregateError) return error.errors.map(dialFailure).join(", ");
  const { code = "", cert } = error;
  switch (code) {
    case "ERR_SSL_WRONG_VERSION_NUMBER":
      return "it does not speak TLS";
    case "CERT_HAS_EXPIRED":
      return "its certificate or an authority of it has expired";
    case "CERT_NOT_YET_VALID":
      return "its certificate is not valid yet, or the clock of this replica is late";
    case "INVALID_PURPOSE":
      return "its certificate is not issued for servers (extendedKeyUsage)";
    case "ERR_TLS_CERT_ALTNAME_INVALID":
      return `its certificate is for other hosts: ${cert?.subjectaltname || "none"}`;
    case "UNABLE_TO_GET_ISSUER_CERT":
      return "its certificate can't be verified: --peer-tls-ca-file of this replica lacks the root certificate";
    default:
      return isWithoutIssuer.test(code)
        ? "its certificate is not from an authority in --peer-tls-ca-file of this replica, or comes without its intermediate certificates"
        : reasonOf(error);
  }
}
