import { createPrivateKey, type X509Certificate } from "node:crypto";
import type { Certified } from "./next-certificate.ts";
import { isIssuedBy, parsed, splitCertificates } from "./store-certificates.ts";

interface Demands {
  /** The host name of the store's Service. */
  readonly host: string;
  /** A running replica refuses a new certificate that lacks its host. */
  readonly replicaHosts: readonly string[];
  readonly nowMs: number;
}

/** Checks a server certificate that the user provides. Returns what is wrong with it; undefined: replicas and clients accept it. */
export function serverCertificateRefusal(
  { cert, key, ca }: Certified,
  { host, replicaHosts, nowMs }: Demands,
): string | undefined {
  const own = parsed(cert);
  if (own === undefined) return "tls.crt is no certificate in PEM format";
  if (!isKeyOf(own, key)) return "tls.key does not belong to the first certificate in tls.crt";
  if (own.checkHost(host) === undefined) {
    return `tls.crt is not valid for ${host}, at which clients call the store`;
  }
  const lacking = replicaHosts.find((one) => own.checkHost(one) === undefined);
  if (lacking !== undefined) {
    const wildcard = lacking.replace(/^[^.]+/, "*");
    return `tls.crt is not valid for ${lacking}, at which clients call a replica: add ${wildcard}`;
  }
  const endsMs = Date.parse(own.validTo);
  if (endsMs <= nowMs) return `tls.crt expired at ${new Date(endsMs).toISOString()}`;
  if (ca === "") return "ca.crt is missing: add the root authority of tls.crt, which clients shall trust";
  return isTrustedBy(cert, ca)
    ? undefined
    : "no authority in ca.crt has issued tls.crt: add its root to ca.crt, and intermediate authorities to tls.crt";
}

/** Whether a certificate of the chain is in `ca`, or was issued by one that is. */
function isTrustedBy(chain: string, ca: string): boolean {
  const readable = (pem: string) => splitCertificates(pem).flatMap((one) => parsed(one)?.toString() ?? []);
  const trusted = readable(ca);
  return readable(chain).some((cert) => trusted.some((one) => one === cert || isIssuedBy(cert, one)));
}

function isKeyOf(certificate: X509Certificate, key: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
