import type { X509Certificate } from "node:crypto";

/** The common name of a store's own authority. X.509 allows 64 characters. */
export function authorityName(store: string): string {
  return `rstore ${store}`.slice(0, 64);
}

/** Whether `createStoreAuthority` made this certificate for the store. */
export function isAuthorityOf(cert: X509Certificate | undefined, store: string): boolean {
  return cert?.subject === `CN=${authorityName(store)}`;
}
