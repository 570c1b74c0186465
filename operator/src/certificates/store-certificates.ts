import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { createAuthority, type Issued, issueCertificate } from "@rstore/proto/certificates/issue";
import { ADMINISTRATORS } from "@rstore/proto/words/administrators";
import { authorityName } from "./authority-name.ts";

export type { Issued };

const DAY_MS = 86_400_000;
const AUTHORITY_LIFE_MS = 3650 * DAY_MS;
const CERTIFICATE_LIFE_MS = 90 * DAY_MS;
/** The part of a certificate's life after which it is renewed. */
const RENEWAL_PART = 1 / 3;
/** The clocks of other machines may be late. */
export const CLOCKS_DIFFER_MS = 3_600_000;

/** The authority of one store. It issues certificates only to members and administrators of this store. */
export function createStoreAuthority(store: string, nowMs: number): Promise<Issued> {
  const validity = { startsMs: nowMs - CLOCKS_DIFFER_MS, endsMs: nowMs + AUTHORITY_LIFE_MS };
  return createAuthority(authorityName(store), validity);
}

export function issueMember(authority: Issued, hosts: readonly string[], nowMs: number): Promise<Issued> {
  return issueCertificate(authority, { name: "member", hosts, ...validityFrom(authority, nowMs) });
}

/** For the client port. */
export function issueServer(authority: Issued, hosts: readonly string[], nowMs: number): Promise<Issued> {
  return issueCertificate(authority, { name: "server", hosts, ...validityFrom(authority, nowMs) });
}

export function issueAdministrator(authority: Issued, name: string, nowMs: number): Promise<Issued> {
  const request = { name, hosts: [], organization: ADMINISTRATORS };
  return issueCertificate(authority, { ...request, ...validityFrom(authority, nowMs) });
}

/** Returns true if a third of the certificate's life has passed, or if it is not valid now. */
export function isRenewalDue(cert: string, nowMs: number): boolean {
  return hasPassed(cert, RENEWAL_PART, nowMs);
}

/**
 * Returns true if this part of the certificate's life has passed, or if it is not valid now: it can't be read, or was issued
 * by an operator whose clock was ahead.
 */
export function hasPassed(cert: string, part: number, nowMs: number): boolean {
  const present = parsed(cert);
  if (present === undefined) return true;
  const [startsMs, endsMs] = [Date.parse(present.validFrom), Date.parse(present.validTo)];
  return nowMs < startsMs || nowMs >= startsMs + (endsMs - startsMs) * part;
}

/** Whether OpenSSL accepts `cert` by this authority: besides the key, their names and identifiers must match. */
export function isIssuedBy(cert: string, authority: string): boolean {
  const [issued, issuer] = [new X509Certificate(cert), new X509Certificate(authority)];
  return issued.checkIssued(issuer) && issued.verify(issuer.publicKey);
}

/** Whether a certificate was issued for exactly these hosts. */
export function isValidForHosts(cert: string, hosts: readonly string[]): boolean {
  const certificate = new X509Certificate(cert);
  const names = (certificate.subjectAltName ?? "").split(", ");
  const isNamed = (host: string): boolean =>
    isIP(host) === 0 ? names.includes(`DNS:${host}`) : certificate.checkIP(host) !== undefined;
  return names.length === hosts.length && hosts.every(isNamed);
}

/** The certificates of a PEM file, in their order. */
export function splitCertificates(pem: string): readonly string[] {
  return pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g) ?? [];
}

/** undefined: it is damaged. */
export function parsed(cert: string): X509Certificate | undefined {
  try {
    return new X509Certificate(cert);
  } catch {
    return undefined;
  }
}

/** Certificates end with their authority. */
function validityFrom({ cert }: Issued, nowMs: number) {
  const authorityEndsMs = Date.parse(new X509Certificate(cert).validTo);
  const endsMs = Math.min(nowMs + CERTIFICATE_LIFE_MS, authorityEndsMs);
  return { startsMs: nowMs - CLOCKS_DIFFER_MS, endsMs };
}
