import { decodePem } from "@rstore/proto/program/pem-files";
import { isAuthorityOf } from "../../certificates/authority-name.ts";
import { AuthorityError, adoptAuthority, isAdopted, partsOf } from "../../certificates/given-authority.ts";
import { type Certified, nextMemberCertificate } from "../../certificates/next-certificate.ts";
import {
  createStoreAuthority,
  hasPassed,
  isIssuedBy,
  isRenewalDue,
  issueAdministrator,
  issueMember,
  parsed,
} from "../../certificates/store-certificates.ts";
import type { KubeClient } from "../../kube/kube-client.ts";
import type { V1Secret } from "../../kube/objects.ts";
import type { CallerTls } from "../../member/replica-client.ts";
import { NameTakenError, StepOutdatedError } from "../step-outdated-error.ts";
import { memberHosts, names, objectLabels, ownerReference } from "./names.ts";
import { hasOwner, obstacleFrom } from "./ownership.ts";
import type { Store } from "./store.ts";
import { assertMayTakeOver } from "./take-over.ts";

export { AuthorityError };

/** The certificates of a store, as they were read last. */
export interface StoreCertificates {
  /** For the operator's calls to replicas. It is only in memory. */
  readonly administrator: Omit<CallerTls, "isRequired" | "host">;
  /** The authority has changed, and some members have not gone over to the new one. */
  readonly isChanging: boolean;
}

/** The keys in a Secret of the type kubernetes.io/tls, as cert-manager also writes them. */
export const secretKeys = { authority: "ca.crt", cert: "tls.crt", key: "tls.key" } as const;

export interface KeepParts {
  readonly client: KubeClient;
  readonly store: Store;
  readonly nowMs: number;
  /** Throws if another operator may lead. */
  readonly assertMayAct: () => void;
}

/**
 * Creates the store's authority and the certificate of its members if they are missing, and replaces them when it is due.
 * Concurrent operators don't overwrite each other's Secrets: one of them gets a conflict and tries again.
 * @param confirm whether every replica accepts a caller with this certificate, and has one that its authorities issued
 */
export async function keepCertificates(
  parts: KeepParts,
  before: StoreCertificates | undefined,
  confirm: (caller: Certified) => Promise<boolean>,
): Promise<StoreCertificates> {
  const { store, nowMs } = parts;
  const authority = await keepAuthority(parts);
  const { anchor } = partsOf(authority);
  const issueOwn = () => issueAdministrator(authority, "rstore-operator", nowMs);
  const hosts = memberHosts(store);
  const member = await keep(parts, names.memberCertificate(store), (present) =>
    nextMemberCertificate(present, {
      authority: anchor,
      nowMs,
      hosts,
      issue: () => issueMember(authority, hosts, nowMs),
      isConfirmed: async (ca) => confirm({ ...(await issueOwn()), ca }),
    }),
  );
  const isMemberOld = !isIssuedBy(member.cert, anchor);
  const own = before?.administrator;
  // As long as members may not trust a new authority, the operator keeps its certificate of the old one.
  const isCurrent =
    own !== undefined && !isRenewalDue(own.cert, nowMs) && (isMemberOld || isIssuedBy(own.cert, anchor));
  const { cert, key } = isCurrent ? own : await issueOwn();
  // An operator that has restarted has no such certificate, and the key of the old authority is gone.
  const fallback = isMemberOld && { fallback: { cert: member.cert, key: member.key } };
  const administrator = { cert, key, ca: member.ca, ...fallback };
  return { administrator, isChanging: member.ca !== anchor };
}

/**
 * Creates the store's authority if it is missing, and replaces it when it is due. An authority of the user's own is copied, so that
 * the store can be looked after until the copy ends if the original can't be used any more: `readAuthority` says why.
 */
export function keepAuthority(parts: KeepParts): Promise<Certified> {
  const { store, nowMs } = parts;
  return keep(parts, names.authority(store), async (present) => {
    if (store.spec.tls.authority === undefined) {
      // A copy of a namespace has the authority of the original. With it, copied volumes could vote in the original's cluster.
      const name = `${store.namespace}/${store.name}`;
      const isOwn = present !== undefined && !isAdopted(present) && isAuthorityOf(parsed(present.cert), name);
      if (isOwn && !isRenewalDue(present.cert, nowMs)) return present;
      const issued = await createStoreAuthority(name, nowMs);
      return { ...issued, ca: issued.cert };
    }
    try {
      return await readAuthority(parts, present);
    } catch (error) {
      const isUsable = present !== undefined && !hasPassed(present.cert, 1, nowMs);
      if (!(error instanceof AuthorityError && isUsable)) throw error;
      // cert-manager overwrites the copy if a Certificate names this Secret. Members can't trust an intermediate authority as it is.
      const { anchor } = partsOf(present);
      return isIssuedBy(anchor, anchor) ? present : adoptAuthority(present, undefined, nowMs);
    }
  });
}

/** The authority that the spec names. Rejects with an AuthorityError if it can't be used. */
export async function readAuthority(parts: KeepParts, present?: Certified): Promise<Certified> {
  const { secretName } = parts.store.spec.tls.authority!;
  // Otherwise each reconcile would adopt the copy that the last one wrote.
  if (secretName === names.authority(parts.store)) {
    throw new AuthorityError(
      `the operator writes the Secret ${secretName} itself: put your authority into a Secret with another name`,
    );
  }
  const given = await readGivenSecret(parts, secretName);
  if (typeof given === "string") throw new AuthorityError(given);
  return adoptAuthority(given, present, parts.nowMs);
}

/**
 * Reads a Secret that the spec names. `ca` is empty if it has no authority. Returns what is wrong if there is no certificate with its
 * key.
 */
export async function readGivenSecret(
  { client, store }: Pick<KeepParts, "client" | "store">,
  name: string,
): Promise<Certified | string> {
  const { namespace } = store;
  const found = await client.read<V1Secret>({ apiVersion: "v1", kind: "Secret", namespace, name });
  if (found === undefined) return `there is no Secret ${name}`;
  const content = contentOf(found, decodePem);
  const missing = (["cert", "key"] as const).filter((part) => content[part] === "");
  return missing.length === 0
    ? content
    : `the Secret ${name} has no ${missing.map((part) => secretKeys[part]).join(" and no ")}`;
}

/**
 * Returns the content of the Secret, after it was created or replaced if necessary.
 * @param next what the Secret shall contain; `present` itself: nothing changes
 */
export async function keep(
  { client, store, assertMayAct }: KeepParts,
  name: string,
  next: (present: Certified | undefined) => Promise<Certified>,
): Promise<Certified> {
  const { namespace } = store;
  const found = await client.read<V1Secret>({ apiVersion: "v1", kind: "Secret", namespace, name });
  const obstacle = obstacleFrom(store, found);
  // Pods that start now would have the certificate of an earlier store for a minute or two.
  if (obstacle?.isPassing === true) throw new StepOutdatedError(obstacle.message);
  if (obstacle !== undefined) throw new NameTakenError(obstacle.message);
  const content = contentOf(found);
  const present = Object.values(content).includes("") ? undefined : content;
  const wanted = await next(present);
  if (wanted === present && found !== undefined && hasOwner(found)) return wanted;
  await assertMayTakeOver(client, store, found);
  assertMayAct();
  const { uid, resourceVersion } = found?.metadata ?? {};
  const secret: V1Secret = {
    apiVersion: "v1",
    kind: "Secret",
    type: "kubernetes.io/tls",
    metadata: {
      name,
      namespace,
      labels: objectLabels(store),
      ownerReferences: [ownerReference(store)],
      ...(found !== undefined && { uid: uid!, resourceVersion: resourceVersion! }),
    },
    data: {
      [secretKeys.authority]: encoded(wanted.ca),
      [secretKeys.cert]: encoded(wanted.cert),
      [secretKeys.key]: encoded(wanted.key),
    },
  };
  await (found === undefined ? client.applyNew(secret) : client.apply(secret));
  return wanted;
}

/** Missing parts are empty. */
function contentOf(secret: V1Secret | undefined, decode = (bytes: Buffer) => bytes): Certified {
  const text = (key: string) => decode(Buffer.from(secret?.data?.[key] ?? "", "base64")).toString();
  return { ca: text(secretKeys.authority), cert: text(secretKeys.cert), key: text(secretKeys.key) };
}

function encoded(text: string): string {
  return Buffer.from(text).toString("base64");
}
