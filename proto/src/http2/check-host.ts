import { X509Certificate } from "node:crypto";
import { isIPv6 } from "node:net";
import tls from "node:tls";

/**
 * Returns an error unless the certificate is for the host. Pass it as the TLS option `checkServerIdentity`.
 * Node.js 22.23, 24.17 and 26.4 refuse every IPv6 address (nodejs/node#64144), so OpenSSL checks a refused one again.
 */
export function checkHost(host: string, presented: tls.PeerCertificate): Error | undefined {
  const problem = tls.checkServerIdentity(host, presented);
  if (problem === undefined || !isIPv6(host)) return problem;
  try {
    return new X509Certificate(presented.raw).checkIP(host) === undefined ? problem : undefined;
  } catch {
    // OpenSSL can't read an address with a zone, such as fe80::1%eth0.
    return problem;
  }
}
