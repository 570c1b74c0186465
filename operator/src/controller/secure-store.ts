import { KubeError } from "../kube/kube-error.ts";
import { ReplicaClient } from "../member/replica-client.ts";
import type { Finding } from "../plan/outcome.ts";
import type { ActContext, StepEvent } from "../platform/kubernetes/act-context.ts";
import {
  AuthorityError,
  type KeepParts,
  keepCertificates,
  readAuthority,
} from "../platform/kubernetes/keep-certificates.ts";
import {
  keepServerCertificate,
  ServerCertificateError,
} from "../platform/kubernetes/keep-server-certificate.ts";
import { nextMemberTls } from "../platform/kubernetes/member-tls.ts";
import { names } from "../platform/kubernetes/names.ts";
import { withServerSecretOf } from "../platform/kubernetes/pod-tls.ts";
import type { StoreObjects } from "../platform/kubernetes/read-store-objects.ts";
import { type AddressParts, replicaAddresses } from "../platform/kubernetes/replica-addresses.ts";
import type { Store } from "../platform/kubernetes/store.ts";
import { isBeforeTls, type TlsMode, tlsModeOf, type tlsVariables } from "../platform/kubernetes/tls-mode.ts";
import { NameTakenError } from "../platform/step-outdated-error.ts";
import type { StoreMemory } from "./store-memories.ts";

/** Secrets are not watched. At rest they are read at this interval. */
const checkEveryMs = 300_000;
/** Replicas use a new certificate of the user's own within about a minute, and clients need its authority by then. */
const checkGivenEveryMs = 30_000;

const serverModes = { Disabled: "off", Optional: "optional", Required: "required" } as const;

const changing: Finding = {
  level: "progress",
  reason: "ChangingAuthority",
  message: "the certificates are issued by a new authority: waiting until every replica has read its files",
};

interface Present extends Pick<AddressParts, "addressOf">, Pick<ActContext, "event"> {
  readonly objects: StoreObjects;
  readonly isResting: boolean;
  /** Of new pods. */
  readonly image: string;
}

/**
 * Takes the next steps towards `spec.tls`, and keeps the certificates for it. If the certificate of a port can't be kept, the
 * port stays as it is in a running store.
 */
export async function secureStore(
  { client, store, nowMs, assertMayAct }: KeepParts,
  { objects, isResting, addressOf, image, event }: Present,
  memory: StoreMemory,
): Promise<{ readonly store: Store; readonly findings: readonly Finding[] }> {
  const memberTls = nextMemberTls(store, objects, image, memory.securePods);
  const modes = isBeforeTls(image) ? ({ clients: "Disabled", metrics: "Disabled" } as const) : store.spec.tls;
  const [clientTls, metricsTls] = [serverModes[modes.clients], serverModes[modes.metrics]];
  const next = { ...store, memberTls, clientTls, metricsTls };
  const isDeleted = objects.resource.metadata.deletionTimestamp !== undefined;
  const isGiven = store.spec.tls.serverCertificate?.secretName !== undefined;
  const isFresh = nowMs < memory.securedMs + (isGiven ? checkGivenEveryMs : checkEveryMs);
  if (isDeleted || (isResting && isFresh)) return { store: next, findings: [] };
  const parts = { client, store, nowMs, assertMayAct };
  // Without a certificate the operator can't ask the members, so it can't look after the store.
  const isKnown = memory.certificates !== undefined;
  const obstacle = await kept(memberTls, isKnown, async () => {
    memory.certificates = await keepCertificates(parts, memory.certificates, (administrator) =>
      isServedByAll({ store, objects, addressOf, administrator }),
    );
  });
  const server = await kept(clientTls === "off" ? metricsTls : clientTls, true, async () => {
    const published = await keepServerCertificate(parts);
    memory.authority = published?.authority;
    if (published?.hasNew) await event(newAuthorityEvent(store));
  });
  const isIssuer = [memberTls, clientTls, metricsTls].some((mode) => mode !== "off");
  const issuer = await kept(isIssuer && store.spec.tls.authority ? "required" : "off", true, async () => {
    await readAuthority(parts);
  });
  const present = objects.statefulSet?.spec?.template ?? [...objects.pods.values()][0];
  const served = server === undefined || present === undefined ? store : withServerSecretOf(present, store);
  const clients = server && withEffectOnClients(server, store, served);
  // A new store that did not ask for TLS begins without it, and its status says so.
  const isLeftOut =
    obstacle?.reason === "SecretsForbidden" && present === undefined && store.spec.tls.members === undefined;
  const members = isLeftOut ? undefined : obstacle;
  const isChanging = memberTls !== "off" && memory.certificates?.isChanging === true;
  const isSecured = [members, clients, issuer].every((problem) => problem === undefined) && !isChanging;
  memory.securedMs = isSecured ? nowMs : Number.NEGATIVE_INFINITY;
  const modeOf = (port: keyof typeof tlsVariables, wanted: TlsMode, problem: Finding | undefined): TlsMode =>
    problem === undefined || present === undefined ? wanted : tlsModeOf(present, port);
  const isBlocked = [obstacle, server].some((problem) => problem?.reason === "AuthorityUnusable");
  const findings = [members, clients, issuer, isChanging ? changing : undefined].flatMap((finding) =>
    finding === undefined ? [] : withEffectOnCertificates(finding, isBlocked),
  );
  return {
    // The pods of a new store wait for their certificates: it never begins with open ports.
    store: {
      ...served,
      memberTls: isLeftOut ? "off" : modeOf("members", memberTls, members),
      clientTls: modeOf("clients", clientTls, clients),
      metricsTls: modeOf("metrics", metricsTls, clients),
    },
    // One refusal can concern the certificates of members and of clients. It is reported once.
    findings: [...new Map(findings.map((finding) => [finding.message, finding])).values()],
  };
}

/** An Event and not a condition, because the operator can't know when clients have read the new file. */
function newAuthorityEvent(store: Store): StepEvent {
  const note = `ca.crt in the ConfigMap ${names.publishedAuthority(store)} has a new authority. Pods have it within four minutes: then restart clients that read the file only at their start`;
  return { type: "Warning", reason: "NewAuthority", note };
}

/** The operator can't hold back the files of a Secret that pods mount, and replicas don't check them against `ca.crt`. */
function withEffectOnClients(finding: Finding, wanted: Store, served: Store): Finding {
  if (finding.reason !== "ServerCertificateMissing") return finding;
  const secretOf = ({ spec }: Store) => spec.tls.serverCertificate?.secretName;
  const isMounted = secretOf(wanted) === secretOf(served);
  const effect = isMounted ? "new connections of clients can fail" : "the client port stays as it is";
  return { ...finding, message: `${effect}, because ${finding.message}`, endangersRestart: isMounted };
}

/** @param isBlocked a port needs a certificate, and the store has no earlier authority to issue it */
function withEffectOnCertificates(finding: Finding, isBlocked: boolean): Finding {
  if (finding.reason !== "AuthorityUnusable") return finding;
  const effect = isBlocked ? "the store gets no certificates" : "the store goes on as before";
  return { ...finding, message: `${effect}, because ${finding.message}` };
}

/** Also by a quota or an admission policy: only the API server's words tell. */
function forbiddenBy({ message: why }: KubeError): Finding {
  const message = `the API server refuses what the store's certificates need: ${why}. If the operator lacks the right, set the chart's value rbac.secrets=true`;
  return { level: "trouble", reason: "SecretsForbidden", message };
}

/** Whether the replica in every running pod serves the operator with this certificate. */
async function isServedByAll(parts: AddressParts): Promise<boolean> {
  const answers = [...replicaAddresses(parts).values()].map(async ({ tls, ...address }) => {
    if (tls === undefined) return false;
    try {
      await new ReplicaClient({ ...address, tls: { ...tls, isRequired: true } }).identity();
      return true;
    } catch {
      return false;
    }
  });
  return (await Promise.all(answers)).every((isServed) => isServed);
}

/**
 * Returns why the certificate of a port can't be kept.
 * @param isKnown the store can be looked after with the certificates that are in memory
 */
async function kept(
  mode: TlsMode,
  isKnown: boolean,
  keep: () => Promise<void>,
): Promise<Finding | undefined> {
  if (mode === "off") return undefined;
  try {
    await keep();
    return undefined;
  } catch (error) {
    if (error instanceof KubeError && error.code === "forbidden") return forbiddenBy(error);
    if (error instanceof NameTakenError)
      return { level: "trouble", reason: "NameTaken", message: error.message };
    if (error instanceof KubeError && isKnown) {
      const message = `the certificates can't be checked or renewed: ${error.message}`;
      return { level: "trouble", reason: "CertificatesNotKept", message };
    }
    if (error instanceof AuthorityError) {
      const message = `spec.tls.authority can't be used: ${error.message}`;
      return { level: "trouble", reason: "AuthorityUnusable", message };
    }
    if (!(error instanceof ServerCertificateError)) throw error;
    const message = `spec.tls.serverCertificate.secretName can't be used: ${error.message}`;
    return { level: "trouble", reason: "ServerCertificateMissing", message };
  }
}
