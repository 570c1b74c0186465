import {
  hasPassed,
  type Issued,
  isIssuedBy,
  isRenewalDue,
  isValidForHosts,
  parsed,
  splitCertificates,
} from "./store-certificates.ts";

/** A certificate with the authorities that its owner trusts, all in PEM format. */
export type Certified = Issued & { readonly ca: string };

interface Parts {
  /** Certificate of the store's authority. */
  readonly authority: string;
  readonly nowMs: number;
  /** The hosts that `issue` puts into a certificate. */
  readonly hosts: readonly string[];
  readonly issue: () => Promise<Issued>;
}

export interface MemberParts extends Parts {
  /** Whether every member trusts the authority, and has a certificate that one of `ca` has issued. */
  readonly isConfirmed: (ca: string) => Promise<boolean>;
}

/** The part of a certificate's life after which it is replaced, even if some members have not confirmed the new authority. */
const PATIENCE_PART = 2 / 3;

/**
 * The certificate that members get next; `present` itself: nothing changes. When the authority has changed, members first
 * trust both, then get a certificate of the new one, and then forget the old one. Each step waits until every member has
 * confirmed the one before, so that members which have read the new files connect with those which have not.
 */
export async function nextMemberCertificate(
  present: Certified | undefined,
  { authority, nowMs, hosts, issue, isConfirmed }: MemberParts,
): Promise<Certified> {
  // A certificate for other hosts was copied from another store. It is replaced at once, since that store accepts it.
  if (!isUsable(present, nowMs) || !isValidForHosts(present.cert, hosts))
    return { ...(await issue()), ca: authority };
  const isOwn = isIssuedBy(present.cert, authority);
  if (isOwn && isRenewalDue(present.cert, nowMs)) return { ...(await issue()), ca: present.ca };
  if (isOwn && present.ca === authority) return present;
  if (!present.ca.includes(authority)) return { ...present, ca: present.ca + authority };
  if (isOwn) return (await isConfirmed(authority)) ? { ...present, ca: authority } : present;
  const isLate = hasPassed(present.cert, PATIENCE_PART, nowMs);
  return isLate || (await isConfirmed(present.ca)) ? { ...(await issue()), ca: present.ca } : present;
}

/**
 * The certificate that the client port gets next; `present` itself: nothing changes. Nobody knows which authorities clients
 * trust. So they are given both for at least 30 days before the first certificate of a new authority, and for 30 days after.
 */
export async function nextServerCertificate(
  present: Certified | undefined,
  { authority, nowMs, issue, hosts }: Parts,
): Promise<Certified> {
  if (!isUsable(present, nowMs)) return { ...(await issue()), ca: authority };
  const isOwn = isIssuedBy(present.cert, authority);
  const both = present.ca.includes(authority) ? present.ca : present.ca + authority;
  const isDue = isOwn ? isRenewalDue(present.cert, nowMs) : hasPassed(present.cert, PATIENCE_PART, nowMs);
  if (isDue) return { ...(await issue()), ca: isOwn ? authority : both };
  if (!isValidForHosts(present.cert, hosts)) return { ...(await issue()), ca: both };
  return both === present.ca ? present : { ...present, ca: both };
}

/**
 * Updates the intermediate authorities that a server sends, without a new certificate. One may have been missing, or may expire
 * before the next renewal. A chain to another root waits for that renewal, because clients may not know the root yet.
 * @param sent the present authority and the intermediate ones above it
 */
export function withCurrentChain(server: Certified, sent: string): Certified {
  const [own = "", ...before] = splitCertificates(server.cert);
  const current = splitCertificates(sent);
  if (before.length === 0 || before[0] !== current[0] || server.cert === own + sent) return server;
  const top = parsed(before.at(-1)!)?.issuer;
  return current.some((cert) => parsed(cert)?.issuer === top) ? { ...server, cert: own + sent } : server;
}

/** A certificate that is not valid yet is replaced like one that is due: members may use an earlier one of the same authority. */
function isUsable(present: Certified | undefined, nowMs: number): present is Certified {
  return present !== undefined && Date.parse(parsed(present.cert)?.validTo ?? "") > nowMs;
}
