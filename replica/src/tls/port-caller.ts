import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { ADMINISTRATORS } from "@rstore/proto/words/administrators";
import { SERVER_AUTHENTICATION } from "./key-usage.ts";

/** The owner of a certificate that the authority of the members has issued. */
export interface PortCaller {
  readonly isAdministrator: boolean;
  /** Whether the certificate is valid for the host of a URL. */
  isAt(url: string): boolean;
}

export const nobody: PortCaller = { isAdministrator: false, isAt: () => false };

/** Undefined if the certificate belongs neither to a member nor to an administrator, but for example to a client. */
export function callerFrom(certificate: X509Certificate): PortCaller | undefined {
  // The text in `subject` is ambiguous if a name contains a line break.
  const organizations: string | string[] | undefined = certificate.toLegacyObject().subject?.O;
  const isAdministrator = [organizations].flat().includes(ADMINISTRATORS);
  const isServer = certificate.keyUsage?.includes(SERVER_AUTHENTICATION) ?? true;
  const isMember = isServer && certificate.subjectAltName !== undefined;
  if (!isAdministrator && !isMember) return undefined;
  return { isAdministrator, isAt: (url) => isMember && isValidFor(certificate, url) };
}

export function isValidFor(certificate: X509Certificate, url: string): boolean {
  const host = hostOf(url);
  // For `checkHost`, the host ".example" matches a certificate for any name in that domain.
  if (host === undefined || host.startsWith(".")) return false;
  if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined;
  // TLS clients ignore the final dot of an absolute name, but `checkHost` does not.
  const names = [host, host.replace(/\.$/, "")];
  return names.some((name) => certificate.checkHost(name, { subject: "never" }) !== undefined);
}

/** The host of a URL, without the brackets of an IPv6 address. */
export function hostOf(url: string): string | undefined {
  return URL.parse(url)?.hostname.replace(/^\[(.*)\]$/, "$1");
}
