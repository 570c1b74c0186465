import { connectionFailure, type OwnWords } from "@rstore/proto/words/connection-failure";

const foreign =
  "its certificate is not from an authority in --peer-tls-ca-file of this replica, or comes without its intermediate certificates";

const peerWords: OwnWords = {
  untrusted: foreign,
  "no-issuer": foreign,
  "no-root":
    "its certificate can't be verified: --peer-tls-ca-file of this replica lacks the root certificate",
  "not-valid-yet": "its certificate is not valid yet, or the clock of this replica is late",
  "no-tls": "it does not speak TLS",
  "no-http2": "it does not use HTTP/2; is it an rstore peer port?",
};

/** Says why a connection to a peer has failed. In the text, "it" is the peer. */
export function dialFailure(error: Error): string {
  return connectionFailure(error, peerWords);
}
