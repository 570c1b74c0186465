import { isIP } from "node:net";

/**
 * The option `servername` of a TLS connection to a host. RFC 6066 §3 allows neither an address nor the final dot of an
 * absolute name. Node.js would send the dot, and servers in Go, such as etcd and many proxies, then end the handshake.
 */
export function serverNameOf(host: string): string | undefined {
  return isIP(host) === 0 ? host.replace(/\.$/, "") : undefined;
}
