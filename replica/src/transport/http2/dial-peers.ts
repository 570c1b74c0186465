import type { Logger } from "../../log.ts";
import type { PeerTls } from "../../tls/peer-tls.ts";
import type { TransportClock } from "../clock.ts";
import { dialEither } from "../dial-either.ts";
import type { DialPeer } from "../network.types.ts";
import { dialTls } from "./dial-tls.ts";
import { dialOverHttp2 } from "./dialled-connection.ts";
import { dialTcp } from "./session.ts";

/**
 * Dials peers as the peer port accepts them. If the port requires TLS, plain connections are never made. If TLS is
 * optional, they are made only to peers that TLS does not reach.
 */
export function dialPeers(
  tls: PeerTls | undefined,
  clock: TransportClock,
  log: Logger | undefined,
): DialPeer {
  const plain = dialOverHttp2(dialTcp, clock);
  if (tls === undefined) return plain;
  const secure = dialOverHttp2(dialTls(tls.certificate), clock);
  if (tls.acceptor.isRequired) return secure;
  return dialEither({
    preferred: secure,
    other: plain,
    changed: (peerUrl, reason) => log?.record("peer.plain", { peerUrl, why: reason.message }),
  });
}
