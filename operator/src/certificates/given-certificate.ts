import { X509Certificate } from "node:crypto";
import { filesRefusal } from "./given-files.ts";
import { handshakeRefusal } from "./handshake-refusal.ts";
import type { Certified } from "./next-certificate.ts";
import { CLOCKS_DIFFER_MS, parsed, splitCertificates } from "./store-certificates.ts";

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
/** OpenSSL rounds the strength of a key, and so accepts this length as equal to 2,048 bits. */
const RSA_MIN_BITS = 1963;

type Certificates = readonly X509Certificate[];

interface Demands {
  /** The host name of the store's Service. */
  readonly host: string;
  /** A running replica refuses a new certificate that lacks its host. */
  readonly replicaHosts: readonly string[];
  readonly nowMs: number;
}

/** Checks a server certificate that the user provides. Returns what is wrong with it; undefined: replicas and clients accept it. */
export async function serverCertificateRefusal(
  { cert, key, ca }: Certified,
  { host, replicaHosts, nowMs }: Demands,
): Promise<string | undefined> {
  const unreadable = filesRefusal({ cert, key, ca });
  if (unreadable !== undefined) return unreadable;
  const own = new X509Certificate(cert);
  if (own.checkHost(host) === undefined) {
    return `tls.crt is not valid for ${host}, at which clients call the store`;
  }
  const lacking = replicaHosts.find((one) => own.checkHost(one) === undefined);
  if (lacking !== undefined) {
    const wildcard = lacking.replace(/^[^.]+/, "*");
    return `tls.crt is not valid for ${lacking}, at which clients call a replica: add ${wildcard}`;
  }
  // A certificate without extended key usages is for all of them.
  if (own.keyUsage?.includes(SERVER_AUTH) === false) {
    return "tls.crt is not for servers: have it issued with the extended key usage serverAuth";
  }
  const invalid = validityRefusal(own, nowMs);
  if (invalid !== undefined) return `tls.crt ${invalid}`;
  if (ca.trim() === "")
    return "ca.crt is missing: add the root authority of tls.crt, which clients shall trust";
  const trusted = parseCertificates(ca);
  if (trusted.length === 0) {
    return "ca.crt has only a TRUSTED CERTIFICATE, which many clients can't read: convert it with `openssl x509 -in ca.crt`";
  }
  return (
    chainRefusal(own, { sent: parseCertificates(cert), trusted }, nowMs) ??
    handshakeRefusal({ cert, key, ca })
  );
}

function validityRefusal(certificate: X509Certificate, nowMs: number): string | undefined {
  return timeRefusal(certificate, nowMs) ?? strengthRefusal(certificate);
}

function strengthRefusal(certificate: X509Certificate): string | undefined {
  const bits = certificate.publicKey.asymmetricKeyDetails?.modulusLength ?? RSA_MIN_BITS;
  if (bits < RSA_MIN_BITS) return "has a key that is too short: RSA needs at least 2,048 bits";
  const { signatureAlgorithm = "" } = certificate;
  // Clients don't check the signature of a root.
  if (!/sha1|md5/i.test(signatureAlgorithm) || isSelfSigned(certificate)) return undefined;
  return `is signed with a weak hash (${signatureAlgorithm}), which clients refuse: have it issued with SHA-256`;
}

function timeRefusal({ validFromDate, validToDate }: X509Certificate, nowMs: number): string | undefined {
  if (validToDate.getTime() <= nowMs) return `expired at ${validToDate.toISOString()}`;
  const isEarly = nowMs + CLOCKS_DIFFER_MS < validFromDate.getTime();
  return isEarly ? `is not valid before ${validFromDate.toISOString()}` : undefined;
}

/** Clients need a chain of valid certificates to a root in `ca.crt`. For OpenSSL an intermediate authority there is not enough. */
function chainRefusal(
  own: X509Certificate,
  { sent, trusted }: Record<"sent" | "trusted", Certificates>,
  nowMs: number,
): string | undefined {
  const chain = withAuthorities(own, [...trusted, ...sent]);
  const isTrusted = ({ raw }: X509Certificate): boolean => trusted.some((one) => one.raw.equals(raw));
  const isRoot = (one: X509Certificate): boolean => isTrusted(one) && isSelfSigned(one);
  const valid = chain.filter((one) => validityRefusal(one, nowMs) === undefined);
  if (withAuthorities(own, valid).some(isRoot)) return undefined;
  for (const one of chain) {
    const invalid = validityRefusal(one, nowMs);
    if (invalid !== undefined) return `the authority ${one.subject} ${invalid}`.replaceAll("\n", ", ");
  }
  return chain.some(isTrusted)
    ? "ca.crt lacks the root authority of tls.crt: add it, because clients such as rstore don't trust an intermediate authority alone"
    : "no authority in ca.crt has issued tls.crt: add its root to ca.crt, and intermediate authorities to tls.crt";
}

/** The certificate, its issuers among the candidates, their issuers, and so on. */
function withAuthorities(own: X509Certificate, candidates: Certificates): Certificates {
  const found = new Set([own]);
  // The loop also visits the certificates that it adds.
  for (const one of found) {
    for (const issuer of candidates) {
      if (one.checkIssued(issuer) && one.verify(issuer.publicKey)) found.add(issuer);
    }
  }
  return [...found];
}

/** Does not use `checkIssued`, which refuses a self-signed certificate that is no authority. */
function isSelfSigned(certificate: X509Certificate): boolean {
  return certificate.issuer === certificate.subject && certificate.verify(certificate.publicKey);
}

function parseCertificates(pem: string): Certificates {
  return splitCertificates(pem).flatMap((one) => parsed(one) ?? []);
}
