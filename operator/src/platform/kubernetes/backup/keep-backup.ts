import type { ReplicatedStoreStatus } from "../../../api/v1alpha1/types.ts";
import type { KubeClient } from "../../../kube/kube-client.ts";
import { KubeError } from "../../../kube/kube-error.ts";
import type { KubernetesObject, V1Deployment, V1Pod, V1PodTemplateSpec } from "../../../kube/objects.ts";
import type { Finding } from "../../../plan/outcome.ts";
import type { AppliedObjects } from "../applied-objects.ts";
import { applyOwn } from "../apply-own.ts";
import { labelSelectorOf, names } from "../names.ts";
import { replicaFromPod } from "../observe-pod.ts";
import type { OperatorPeer } from "../operator-peer.ts";
import { obstacleFrom } from "../ownership.ts";
import { readStartWarning } from "../read-warnings.ts";
import type { StatusWriter } from "../status-writer.ts";
import type { Store } from "../store.ts";
import { assertMayTakeOver } from "../take-over.ts";
import { isBeforeTls } from "../tls-mode.ts";
import { containerOf, replicaStatus, waitingDetail } from "../waiting-detail.ts";
import { askBackup, type BackupReport } from "./ask-backup.ts";
import {
  backupLabels,
  backupObjectLabels,
  buildBackupDeployment,
  buildBackupPolicy,
} from "./build-backup.ts";

/** The objects are not watched. At rest they are read at this interval. */
const CHECK_EVERY_MS = 300_000;

/** `BackupLate` is reported after this time and two intervals without a backup, or when backups fail for this time. */
const PATIENCE_MS = 900_000;

/**
 * `BackupLate` is also reported when the pod can't run for this time, or fails to write the first backup. A move to another node
 * may take as long.
 */
const FAILURE_PATIENCE_MS = 60_000;

/**
 * `BackupLate` is also reported when a problem lasts this long although increments succeed. The problem of a failed full copy
 * lasts until the next attempt is complete, which takes 40 minutes for 8 GiB.
 */
const COPY_PATIENCE_MS = 3_600_000;

const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment" };
const policyKind = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" };

/** What is known of the backups of a store between reconciles. Losing it does no harm. */
export interface BackupMemory {
  /** Since when this operator has looked after them. */
  readonly sinceMs: number;
  checkedMs?: number;
  /** The authority that the pod was given at `checkedMs`. */
  authority?: string | undefined;
  /** The address of the pod that writes them. */
  ip?: string | undefined;
  report?: BackupReport | undefined;
  /** Why Kubernetes does not create the pod, such as a quota. */
  refusal?: string | undefined;
  /** The error of the last attempt to write the objects, if the API server failed. */
  serverFailure?: string | undefined;
  /** Why the pod can't run. Absent: it runs or is starting. */
  failure?: string | undefined;
  /** Since when there has been a `failure` without a break. */
  failingSinceMs?: number | undefined;
  /** Since when the running pod has reported a problem, or has not answered, without a break. */
  problemSinceMs?: number | undefined;
}

export interface BackupParts {
  readonly client: KubeClient;
  readonly store: Store;
  readonly operator: OperatorPeer;
  readonly applied: AppliedObjects;
  readonly status: StatusWriter;
  /** Of the replicas' pods. */
  readonly template: V1PodTemplateSpec;
  /** Certificate of the authority that clients trust; undefined: it is unknown, or there is no TLS. */
  readonly authority?: string | undefined;
  readonly isResting: boolean;
  readonly nowMs: number;
  /** Throws if another operator may lead. */
  readonly assertMayAct: () => void;
}

/**
 * Keeps the pod that writes the backups of a store, and asks it how far they reach. Returns the new memory and what a person
 * should know.
 */
export async function keepBackup(
  parts: BackupParts,
  before: BackupMemory | undefined,
): Promise<{ readonly memory: BackupMemory | undefined; readonly findings: readonly Finding[] }> {
  const { store, status, authority, nowMs, isResting } = parts;
  if (status.resource.metadata.deletionTimestamp !== undefined) return { memory: before, findings: [] };
  if (store.spec.backup === undefined) {
    const hasObjects = status.current.backup !== undefined && !store.spec.paused;
    const findings = hasObjects ? await unlessRefused(() => removeBackup(parts)) : undefined;
    return { memory: undefined, findings: findings ?? [] };
  }
  // There is nothing to back up yet.
  const { clusterId } = status.current;
  if (clusterId === undefined) return { memory: undefined, findings: [] };
  const memory = before ?? { sinceMs: nowMs };
  const isFresh =
    memory.ip !== undefined &&
    memory.authority === authority &&
    memory.checkedMs !== undefined &&
    nowMs < memory.checkedMs + CHECK_EVERY_MS;
  if (!(isResting && isFresh) && !store.spec.paused) {
    const findings = await keepObjects(parts, memory);
    if (findings !== undefined && findings.length > 0) return { memory, findings };
    if (findings !== undefined) {
      memory.checkedMs = nowMs;
      memory.authority = authority;
    }
  }
  await ask(parts, memory, clusterId);
  return { memory, findings: findLate(parts, memory) };
}

/**
 * `status.backup`. While it is set, an operator knows that there are objects to remove when `spec.backup` is gone.
 */
export function backupStatus(
  current: ReplicatedStoreStatus["backup"],
  memory: BackupMemory | undefined,
): ReplicatedStoreStatus["backup"] {
  const { newestTime, oldestTime } = memory?.report ?? {};
  if (current === undefined || newestTime === undefined) return current;
  return { newestTime, ...(oldestTime !== undefined && { oldestTime }) };
}

async function keepObjects(
  parts: BackupParts,
  memory: BackupMemory,
): Promise<readonly Finding[] | undefined> {
  const { client, store, status, operator, template, authority, assertMayAct } = parts;
  const { backup, networkPolicy } = store.spec;
  const kinds = networkPolicy.enabled ? [deploymentKind, policyKind] : [deploymentKind];
  if (status.current.backup === undefined) {
    assertMayAct();
    await status.write({ backup: {} });
  }
  return unlessRefused(async () => {
    for (const kind of kinds) {
      const found = await client.read(refOf(store, kind));
      const obstacle = obstacleFrom(store, found, backupObjectLabels(store));
      if (obstacle !== undefined) return [trouble("NameTaken", obstacle.message)];
      if (kind === deploymentKind) memory.refusal = refusalIn(found);
      const object: KubernetesObject =
        kind === deploymentKind
          ? buildBackupDeployment(store, backup!, template, authority, found)
          : buildBackupPolicy(store, operator);
      await assertMayTakeOver(client, store, found);
      assertMayAct();
      await applyOwn(parts, object, found);
    }
    if (!networkPolicy.enabled) await removeOwn(parts, policyKind);
    return [];
  }, memory);
}

function refusalIn(deployment: V1Deployment | undefined): string | undefined {
  const failed = deployment?.status?.conditions?.find(({ type }) => type === "ReplicaFailure");
  return failed?.status === "True" ? `its pod is refused: ${failed.message}` : undefined;
}

/**
 * The store itself is looked after, also if the API server refuses the objects for its backups. Returns undefined if it could
 * not answer now. The same failure twice in a row counts as a refusal.
 */
async function unlessRefused(
  act: () => Promise<readonly Finding[]>,
  memory: Pick<BackupMemory, "serverFailure"> = {},
): Promise<readonly Finding[] | undefined> {
  const before = memory.serverFailure;
  memory.serverFailure = undefined;
  try {
    return await act();
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    if (error.code === "unavailable") memory.serverFailure = error.message;
    const isLasting = error.code === "forbidden" || error.code === "invalid" || error.message === before;
    if (!isLasting) return undefined;
    return [trouble("BackupLate", `the pod for backups can't be changed: ${error.message}`)];
  }
}

async function removeBackup(parts: BackupParts): Promise<readonly Finding[]> {
  await removeOwn(parts, deploymentKind);
  await removeOwn(parts, policyKind);
  parts.assertMayAct();
  await parts.status.write({ backup: undefined });
  return [];
}

async function removeOwn(
  { client, store, assertMayAct }: BackupParts,
  kind: KubernetesObject,
): Promise<void> {
  const ref = refOf(store, kind);
  const found = await client.read(ref);
  if (found === undefined || obstacleFrom(store, found, backupObjectLabels(store)) !== undefined) return;
  assertMayAct();
  await client.delete(ref, { uid: found.metadata?.uid ?? "" });
}

function refOf(store: Store, { apiVersion = "", kind = "" }: KubernetesObject) {
  return { apiVersion, kind, namespace: store.namespace, name: names.backup(store) };
}

/**
 * Looks for the pod again unless the known address reports backups of this cluster. A pod that waits for a timeout of S3 reports
 * nothing until it ends, and again after its restart.
 */
async function ask(parts: BackupParts, memory: BackupMemory, clusterId: string): Promise<void> {
  const { store, nowMs } = parts;
  const askPod = async () => (memory.ip === undefined ? undefined : askBackup(memory.ip, clusterId));
  let report = await askPod();
  let isRunning = false;
  memory.failure = undefined;
  if (report?.newestTime === undefined) {
    const pods = await listLivePods(parts);
    const ip = pods.find(({ status }) => status?.podIP)?.status?.podIP;
    if (ip !== memory.ip) {
      memory.ip = ip;
      report = await askPod();
    }
    isRunning = pods.some((pod) => replicaStatus(pod)?.state?.running !== undefined);
    if (report?.problem === undefined) {
      const failures = await Promise.all(pods.map((pod) => failureOf(parts, pod)));
      memory.failure = memory.refusal ?? failures.find((failure) => failure !== undefined);
    }
  }
  // A pod in a crash loop answers between its crashes, which does not end a failure that was reported.
  const isFailing =
    memory.failure !== undefined && (report === undefined || hasFailedLong(memory.failingSinceMs, nowMs));
  memory.failingSinceMs = isFailing ? (memory.failingSinceMs ?? nowMs) : undefined;
  // The pod answers only after it has listed the backups, which may hang.
  const isSilent = report === undefined && isRunning;
  const problem = memory.failure ?? (isSilent ? explainSilence(store) : "its pod does not answer");
  memory.report = report === undefined ? { ...memory.report, problem } : report;
  const hasProblem = isSilent || report?.problem !== undefined;
  memory.problemSinceMs = hasProblem ? (memory.problemSinceMs ?? nowMs) : undefined;
}

/** A pod that the kubelet has evicted, or ended for a shutdown of its node, stays beside its successor, with its old address. */
async function listLivePods({ client, store }: BackupParts): Promise<readonly V1Pod[]> {
  const { items } = await client.list<V1Pod>(
    { apiVersion: "v1", kind: "Pod" },
    { namespace: store.namespace, labelSelector: labelSelectorOf(backupLabels(store)) },
  );
  return items.filter(
    ({ metadata, status }) =>
      !metadata?.deletionTimestamp && status?.phase !== "Failed" && status?.phase !== "Succeeded",
  );
}

function explainSilence(store: Store): string {
  return `its pod runs, but does not answer: see \`kubectl logs --namespace ${store.namespace} deploy/${names.backup(store)}\``;
}

async function failureOf(parts: BackupParts, pod: V1Pod): Promise<string | undefined> {
  const { waiting } = replicaFromPod(pod);
  const hasCrashed = (replicaStatus(pod)?.restartCount ?? 0) > 0;
  const reason = waiting === undefined && hasCrashed ? "CrashLoop" : waiting;
  if (reason === undefined) return undefined;
  if (reason === "Starting") {
    const warning = await readStartWarning(parts, pod);
    return warning && `its pod does not start: ${warning}`;
  }
  // Other differences don't count: a webhook may rename the images of pods.
  const [image = "", wanted = ""] = [pod, parts.template].map((one) => containerOf(one)?.image);
  if (isBeforeTls(image) && !isBeforeTls(wanted)) return `its pod does not have the image ${wanted} yet`;
  return `its pod does not run: ${waitingDetail(pod, reason) ?? reason}`;
}

function hasFailedLong(failingSinceMs: number | undefined, nowMs: number): boolean {
  return failingSinceMs !== undefined && nowMs - failingSinceMs >= FAILURE_PATIENCE_MS;
}

function findLate(
  { store, status, nowMs }: BackupParts,
  { report, sinceMs, failure, failingSinceMs, problemSinceMs }: BackupMemory,
): readonly Finding[] {
  const newest = report?.newestTime ?? status.current.backup?.newestTime;
  // A new backup that can't work has to be corrected by the person who has just asked for it.
  const isRefused = newest === undefined && failure !== undefined;
  const isDown = hasFailedLong(failingSinceMs, nowMs);
  const ageMs = nowMs - (newest === undefined ? sinceMs : Date.parse(newest));
  const isLate = ageMs >= PATIENCE_MS + 2 * store.spec.backup!.everySeconds * 1000;
  const patienceMs = newest === undefined ? FAILURE_PATIENCE_MS : PATIENCE_MS;
  const isStuck = problemSinceMs !== undefined && Math.min(nowMs - problemSinceMs, ageMs) >= patienceMs;
  if (!isRefused && !isDown && !isLate && !isStuck) {
    if (problemSinceMs === undefined || nowMs - problemSinceMs < COPY_PATIENCE_MS) return [];
    const message = `increments are written, but backups have had a problem for an hour: ${report?.problem}`;
    return [trouble("BackupLate", message)];
  }
  const last = newest === undefined ? "there is no backup yet" : `the last good backup is of ${newest}`;
  const problem = report?.problem ?? (report?.newestTime === undefined ? failure : undefined);
  return [trouble("BackupLate", problem === undefined ? last : `${last}: ${problem}`)];
}

function trouble(reason: Finding["reason"], message: string): Finding {
  return { level: "trouble", reason, message };
}
