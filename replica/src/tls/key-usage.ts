import type { X509Certificate } from "node:crypto";

/** Extended key usages (RFC 5280 §4.2.1.12). */
export const SERVER_AUTHENTICATION = "1.3.6.1.5.5.7.3.1";
export const CLIENT_AUTHENTICATION = "1.3.6.1.5.5.7.3.2";

/**
 * Names the extensions that may have caused OpenSSL's INVALID_PURPOSE. Node.js exposes only the extended key usage, under
 * the name `keyUsage`.
 */
export function wrongUsageText({ keyUsage }: X509Certificate, needed: readonly string[]): string {
  if (needed.some((usage) => keyUsage?.includes(usage) === false)) return "extendedKeyUsage";
  return "its keyUsage lacks digitalSignature, or its nsCertType or the extendedKeyUsage of an authority forbids that use";
}
