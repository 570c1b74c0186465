import { X509Certificate } from "node:crypto";
import { certificatesIn } from "@rstore/proto/program/pem-files";

/**
 * The certificate that ends first among `own` and its authorities in these PEM files. Callers refuse `own` from then on. Of
 * several chains, such as those of a renewed authority, the one that lasts longest counts. If `own` and an authority end
 * together, the authority is returned. Issuers shorten certificates to their own end, so renewing `own` would not help.
 *
 * OpenSSL prefers an issuer in the `trusted` file, even an expired one. A renewed copy in `pems` therefore does not count.
 */
export function firstEnding(
  own: X509Certificate,
  pems: readonly Buffer[],
  trusted?: Buffer,
): X509Certificate {
  const othersIn = (files: readonly Buffer[]): X509Certificate[] =>
    [...new Set(files.flatMap(certificatesIn))]
      .map((text) => new X509Certificate(text))
      .filter(({ raw }) => !raw.equals(own.raw));
  return firstInChain(own, [othersIn(trusted === undefined ? [] : [trusted]), othersIn(pems)]);
}

/** The certificate of a PEM file that ends last. */
export function lastEnding(pem: Buffer): X509Certificate | undefined {
  return certificatesIn(pem)
    .map((text) => new X509Certificate(text))
    .sort((a, b) => endsMs(b) - endsMs(a))[0];
}

/** Whether the PEM file `before` has the intermediate authority that issued the certificate in `next`, and `next` lacks it. */
export function dropsIntermediate(before: Buffer, next: Buffer): boolean {
  const own = new X509Certificate(next);
  const issuersIn = (pem: Buffer): X509Certificate[] =>
    certificatesIn(pem)
      .map((text) => new X509Certificate(text))
      .filter((other) => isIssuedBy(own, other));
  return issuersIn(next).length === 0 && issuersIn(before).some((issuer) => !isIssuedBy(issuer, issuer));
}

/** The issuers come from the first of the `sources` that has one. */
function firstInChain(certificate: X509Certificate, sources: readonly X509Certificate[][]): X509Certificate {
  if (isIssuedBy(certificate, certificate)) return certificate;
  const found = sources.map((others) => others.filter((other) => isIssuedBy(certificate, other)));
  const issuers = found.find(({ length }) => length > 0) ?? [];
  const rest = sources.map((others) => others.filter((other) => !issuers.includes(other)));
  const [best] = issuers.map((issuer) => firstInChain(issuer, rest)).sort((a, b) => endsMs(b) - endsMs(a));
  return best !== undefined && endsMs(best) <= endsMs(certificate) ? best : certificate;
}

function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function endsMs({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}
