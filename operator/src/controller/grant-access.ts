import type { V1Pod } from "../kube/objects.ts";
import type { Logger } from "../log.ts";
import { type AccessChange, accessChanges } from "../member/access-changes.ts";
import { type ReplicaAddress, ReplicaClient } from "../member/replica-client.ts";
import { ReplicaCallError } from "../member/replica-error.ts";
import type { PlanInput } from "../plan/observation.ts";
import type { Finding } from "../plan/outcome.ts";
import { clusterIdsOf } from "../plan/view.ts";
import { backupAccount } from "../platform/kubernetes/backup/build-backup.ts";
import type { KeepParts } from "../platform/kubernetes/keep-certificates.ts";
import { audienceOf } from "../platform/kubernetes/names.ts";
import type { Observation } from "../platform/kubernetes/observe.ts";
import { publishAuthority } from "../platform/kubernetes/publish-authority.ts";
import { tlsModeOf } from "../platform/kubernetes/tls-mode.ts";
import { checkLeftAccess } from "./access-left-on.ts";
import { isExpected } from "./refusal.ts";
import { nameOf, type StoreMemory } from "./store-memories.ts";

/** New keys of the API server reach the store after this time. */
const checkEveryMs = 60_000;
/**
 * Problems degrade the store after this time. A new leader, or a new store whose cluster version still rises, refuses changes
 * for a moment.
 */
const patienceMs = 30_000;
/** Replaces `patienceMs` while the authority changes. Pods may refuse a restarted operator until they have the new files. */
const newAuthorityPatienceMs = 240_000;
const shownKeyMaxCharacters = 64;
const clusterVersionWithUsers = 3;

const openWhileHeld: Finding = {
  level: "trouble",
  reason: "AccessNotGranted",
  message: `spec.access is not applied, so everybody may read and write every key: access control needs cluster version ${clusterVersionWithUsers}. Remove spec.clusterVersionMax, which ends the way back to 0.1.0`,
};

export interface AccessParts extends KeepParts {
  readonly observation: Pick<Observation, "input" | "addresses" | "clusterVersion">;
  /** Pods of the store. */
  readonly pods: Iterable<V1Pod>;
  readonly log: Logger;
}

/**
 * Gives the service accounts of `spec.access` their rights, and publishes the authority in their namespaces. Returns the
 * plan's input with what prevents it.
 */
export async function grantAccess(parts: AccessParts, memory: StoreMemory): Promise<PlanInput> {
  const { store, nowMs, observation } = parts;
  const { input } = observation;
  const address = memberToAsk(observation);
  const { access, paused, clusterVersionMax = clusterVersionWithUsers } = store.spec;
  if (paused || input.deleting || address === undefined) return input;
  const { generation } = input;
  if (access === undefined) {
    // Cluster version 1 has no users. Replicas of 0.1.0 report no version, and don't know the call.
    if ((observation.clusterVersion ?? 1) === 1) return input;
    memory.leftAccess = await checkLeftAccess({ store, generation, nowMs, address }, memory.leftAccess);
    return { ...input, findings: [...(input.findings ?? []), ...memory.leftAccess.findings] };
  }
  const before = memory.access?.generation === generation ? memory.access : undefined;
  const isFresh = before?.problems.size === 0 && nowMs < before.checkedMs + checkEveryMs;
  if (isFresh) return input;
  // Without TLS, tokens could be read on the way. secureStore reports a missing certificate.
  const isPlain = (pod: V1Pod): boolean => tlsModeOf(pod, "clients") === "off";
  const lacksUsers = (observation.clusterVersion ?? 1) < clusterVersionWithUsers;
  const isHeldOpen = access.enabled && lacksUsers && clusterVersionMax < clusterVersionWithUsers;
  const mustWait = access.enabled ? isHeldOpen || [...parts.pods].some(isPlain) : lacksUsers;
  const problems = [
    ...(mustWait ? [] : await problemsOf(() => changeRights(parts, address))),
    ...(await publishToClients(parts, memory.authority)),
  ];
  const since = new Map(problems.map((problem) => [problem, before?.problems.get(problem) ?? nowMs]));
  const isApplied = before?.isApplied === true || (!mustWait && problems.length === 0);
  const checkedMs = mustWait ? Number.NEGATIVE_INFINITY : nowMs;
  memory.access = { generation, checkedMs, isApplied, problems: since };
  const waitMs = address.tls?.fallback === undefined ? patienceMs : newAuthorityPatienceMs;
  const lasting = problems.filter((problem) => nowMs - since.get(problem)! >= waitMs);
  const pending = isApplied || problems.length === 0 ? [] : [progressFrom(problems)];
  const findings = lasting.length === 0 ? pending : [troubleFrom(lasting)];
  if (isHeldOpen) findings.unshift(openWhileHeld);
  return { ...input, findings: [...(input.findings ?? []), ...findings] };
}

function progressFrom(problems: readonly string[]): Finding {
  const message = `spec.access is not fully applied yet: ${problems.join("; ")}`;
  return { level: "progress", reason: "GrantingAccess", message, isBrief: true };
}

function troubleFrom(problems: readonly string[]): Finding {
  const message = `spec.access is only partly applied: ${problems.join("; ")}`;
  return { level: "trouble", reason: "AccessNotGranted", message };
}

/** The leader. If the operator can't reach it, one of its followers, which forwards the calls. */
function memberToAsk({ input, addresses }: AccessParts["observation"]): ReplicaAddress | undefined {
  const { leader, isLeaderSilent, members = [] } = input.configuration ?? {};
  const ids = isLeaderSilent ? members.filter(({ active }) => active).map(({ id }) => id) : [leader];
  const slot = input.slots.find(({ report }) => report.kind === "member" && ids.includes(report.memberId));
  if (slot?.report.kind !== "member") return undefined;
  // The volume of another cluster keeps its own rights.
  const isOwn = slot.report.clusterId === input.status.clusterId || clusterIdsOf(input).length === 1;
  return isOwn ? addresses.get(slot.index) : undefined;
}

/** Returns the grants that the store refuses. They don't stop the other changes, or one wrong name would leave the store open. */
async function changeRights(
  { client, store, log, assertMayAct }: AccessParts,
  address: ReplicaAddress,
): Promise<readonly string[]> {
  const { backup, access } = store.spec;
  const { enabled, serviceAccounts = [] } = access!;
  const writer = { namespace: store.namespace, name: backupAccount(store), roles: ["root"] };
  const spec = {
    enabled,
    serviceAccounts: backup === undefined ? serviceAccounts : [...serviceAccounts, writer],
  };
  const replica = new ReplicaClient(address);
  const [issuer, present] = await Promise.all([client.tokenIssuer(), replica.access()]);
  const audience = audienceOf(store);
  const changes = accessChanges({ spec, issuer: { ...issuer, audience } }, present);
  const refused: string[] = [];
  for (const change of changes) {
    assertMayAct();
    try {
      await replica.changeAccess(change);
    } catch (error) {
      const grant = failedGrant(change);
      if (grant === undefined || !isLastingRefusal(error)) throw error;
      // The text identifies the problem. With the leader's address in it, each election would restart `patienceMs`.
      refused.push(`${grant}: ${withSpecFields(error.problem)}`);
    }
  }
  const made = changes.length - refused.length;
  if (made > 0) log.record("access.changed", { store: nameOf(store), changes: made });
  return refused;
}

/** Describes a refused grant by its user or role and its right. Undefined for other changes. */
function failedGrant({ case: kind, value }: AccessChange): string | undefined {
  if (kind === "grantRole") return `${value.user} can't get the role ${value.role}`;
  if (kind !== "grantKeys") return undefined;
  const key = [...new TextDecoder().decode(value.permission?.key)];
  const shown = key.length > shownKeyMaxCharacters ? [...key.slice(0, shownKeyMaxCharacters), "…"] : key;
  return `${value.role} can't get its entry in keys for ${JSON.stringify(shown.join(""))}`;
}

/** Replicas name the fields of the request, which differ from those of the spec. */
function withSpecFields(problem: string): string {
  return problem.replace(/^permission\.range_end/, "end").replace(/^permission\.key/, "prefix, key or end");
}

function isLastingRefusal(error: unknown): error is ReplicaCallError {
  const reason = error instanceof ReplicaCallError ? error.reason : undefined;
  return reason === "access-refused" || reason === "invalid-argument";
}

/** Publishes the authority in the clients' namespaces. The store's own namespace has it already. */
async function publishToClients(
  parts: AccessParts,
  authority: string | undefined,
): Promise<readonly string[]> {
  const { store } = parts;
  const accounts = store.spec.access?.serviceAccounts ?? [];
  const namespaces = new Set(accounts.map(({ namespace }) => namespace));
  namespaces.delete(store.namespace);
  if (authority === undefined) return [];
  const problems: string[] = [];
  for (const namespace of namespaces) {
    problems.push(...(await problemsOf(() => publishAuthority(parts, namespace, authority).then(() => []))));
  }
  return problems;
}

/** The problems that `act` returns, or its expected error. */
async function problemsOf(act: () => Promise<readonly string[]>): Promise<readonly string[]> {
  try {
    return await act();
  } catch (error) {
    if (!isExpected(error)) throw error;
    return [error.message];
  }
}
