import { createPrivateKey, X509Certificate } from "node:crypto";
import { createAnchor, pathLengthOf } from "@rstore/proto/certificates/issue";
import { filesRefusal } from "./given-files.ts";
import type { Certified } from "./next-certificate.ts";
import { CLOCKS_DIFFER_MS, isIssuedBy, splitCertificates } from "./store-certificates.ts";

/** An authority of the user's own can't issue certificates for a store. The message says what to change. */
export class AuthorityError extends Error {}

/** Certificates end with their authority, and a new one reaches all members within hours. */
const LEFT_MIN_MS = 7 * 86_400_000;

/**
 * Prepares an authority of the user's own. Members trust an anchor in its place, because its root may vouch for others as well,
 * such as the members of other stores. Clients trust the anchor and the root. The result has the anchor as its first certificate,
 * and then those of `given`. It is `present` if that was made from the same ones. Rejects with an AuthorityError.
 */
export async function adoptAuthority(
  given: Certified,
  present: Certified | undefined,
  nowMs: number,
): Promise<Certified> {
  const unreadable = filesRefusal(given);
  if (unreadable !== undefined) throw new AuthorityError(unreadable);
  const authorities = normalizedCertificates(given.ca);
  const roots = authorities.filter((cert) => isIssuedBy(cert, cert));
  const chain = normalizedCertificates(given.cert);
  const [authority] = chain;
  if (authority === undefined) throw new AuthorityError("tls.crt is no certificate in PEM format");
  const key = createPrivateKey(given.key).export({ type: "pkcs8", format: "pem" }).toString();
  const endsMs = checkChain(chain, roots, nowMs);
  const [above, trusted] = [completeChain(chain, authorities, nowMs).join(""), roots.join("")];
  const [anchor = ""] = splitCertificates(present?.cert ?? "");
  const isSame =
    present?.key === key &&
    present.cert.startsWith(anchor + chain.join("")) &&
    present.ca === anchor + trusted;
  // The intermediate authorities of `ca.crt` don't affect the anchor, so members and clients need no new one for them.
  if (isSame && endMsOf(anchor) === endsMs)
    return present.cert === anchor + above ? present : { ...present, cert: anchor + above };
  // Members whose clocks are late accept it, too.
  const startsMs = Math.min(Date.parse(new X509Certificate(authority).validFrom), nowMs - CLOCKS_DIFFER_MS);
  const made = await createAnchor({ cert: authority, key }, { startsMs, endsMs }).catch((error: Error) => {
    throw new AuthorityError(`tls.key is of the wrong type: ${error.message}`);
  });
  return { cert: made + above, key, ca: made + trusted };
}

/** Whether an authority of a store was made from one of the user's own. */
export function isAdopted({ cert }: Certified): boolean {
  return splitCertificates(cert).length > 1;
}

/** The certificate that members trust, and those that servers send after theirs, for clients that only know the root. */
export function partsOf({ cert }: Certified): { readonly anchor: string; readonly sent: string } {
  const [anchor = "", ...chain] = splitCertificates(cert);
  return { anchor, sent: chain.filter((one) => !isIssuedBy(one, one)).join("") };
}

/**
 * Appends the intermediate authorities that only `ca.crt` has. Clients that trust only the root need them from the server.
 * One that clients would refuse is left out. That is no error, because clients that trust the anchor don't need it.
 */
function completeChain(
  chain: readonly string[],
  authorities: readonly string[],
  nowMs: number,
): readonly string[] {
  const last = chain.at(-1);
  if (last === undefined || isIssuedBy(last, last)) return chain;
  const issuers = authorities.filter((cert) => !chain.includes(cert) && isIssuedBy(last, cert));
  if (issuers.some((cert) => isIssuedBy(cert, cert))) return chain;
  const isUsable = (cert: string): boolean => {
    const { ca, validFrom } = new X509Certificate(cert);
    const isValid = Date.parse(validFrom) <= nowMs + CLOCKS_DIFFER_MS && nowMs < endMsOf(cert);
    return ca && isValid && pathLengthOf(cert) >= chain.length;
  };
  const [issuer] = issuers.filter(isUsable).toSorted((a, b) => endMsOf(b) - endMsOf(a));
  return issuer === undefined ? chain : completeChain([...chain, issuer], authorities, nowMs);
}

function endMsOf(cert: string): number {
  return Date.parse(new X509Certificate(cert).validTo);
}

/** Returns when the first certificate of the chain ends. */
function checkChain(chain: readonly string[], roots: readonly string[], nowMs: number): number {
  for (const cert of chain) {
    const { ca, subject } = new X509Certificate(cert);
    if (ca) continue;
    const name = subject ? subject.replaceAll("\n", ", ") : "a certificate without a subject";
    throw new AuthorityError(
      `${name} in tls.crt is no authority: its Certificate needs \`isCA: true\`. With other tools, give it CA:TRUE and the key usage keyCertSign`,
    );
  }
  const last = chain.at(-1)!;
  const issuers = isIssuedBy(last, last) ? [] : roots.filter((root) => isIssuedBy(last, root));
  const isTooShort = (cert: string, authoritiesBelow: number) => pathLengthOf(cert) < authoritiesBelow;
  if (chain.some(isTooShort) || issuers.some((cert) => isTooShort(cert, chain.length))) {
    throw new AuthorityError(
      "an authority above it permits none below itself (path length 0), so clients would refuse its certificates: choose another issuer",
    );
  }
  const endsMs = Math.min(...chain.map(endMsOf));
  if (endsMs >= nowMs + LEFT_MIN_MS) return endsMs;
  const ends = `${endsMs < nowMs ? "expired" : "ends"} at ${new Date(endsMs).toISOString()}`;
  throw new AuthorityError(
    `tls.crt ${ends}, and must be valid for 7 more days: renew it, and let \`renewBefore\` be a third of its \`duration\``,
  );
}

/** In the form that Node.js gives them, so that they can be compared. */
function normalizedCertificates(pem: string): readonly string[] {
  return splitCertificates(pem).map((cert) => new X509Certificate(cert).toString());
}
