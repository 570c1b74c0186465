import { connect, createSecureContext, type SecureContext } from "node:tls";
import { checkHost } from "@rstore/proto/http2/check-host";
import { serverNameOf } from "@rstore/proto/http2/server-name";
import { sharedLookup } from "@rstore/proto/http2/shared-lookup";
import type { ServerCertificate } from "../../tls/server-certificate.ts";
import { type DialSocket, placeOf } from "./session.ts";

/** Dials with TLS and the certificate of this member. The peer's certificate must be valid for one of its hosts. */
export function dialTls(certificate: ServerCertificate): DialSocket {
  let secureContext: SecureContext | undefined;
  certificate.useIn(({ cert, key, ca }) => {
    secureContext = createSecureContext({ cert, key, ca });
  });
  return (url, hosts) => {
    const place = placeOf(url);
    const socket = connect({
      ...place,
      lookup: sharedLookup,
      servername: serverNameOf(place.host),
      secureContext,
      // NODE_TLS_REJECT_UNAUTHORIZED=0 must not switch the check off.
      rejectUnauthorized: true,
      ALPNProtocols: ["h2"],
      checkServerIdentity: (_host, presented) => {
        const problems = hosts.map((host) => checkHost(host, presented));
        return problems.includes(undefined) ? undefined : (problems[0] ?? new Error("the peer has no host"));
      },
    });
    return socket.setNoDelay();
  };
}
