import { bytesOf } from "../../api/v1alpha1/quantity.ts";
import { KubeError } from "../../kube/kube-error.ts";
import type { V1PersistentVolumeClaim, V1Pod, V1PodTemplateSpec } from "../../kube/objects.ts";
import type { Finding } from "../../plan/outcome.ts";
import type { ActContext } from "./act-context.ts";
import { claimRef, names, templateHashLabel } from "./names.ts";
import { isMadeForOtherSize } from "./new-volume-size.ts";
import { holdPods, isBeingRecreated, slotsInUse } from "./pod-owners.ts";
import { isRestartDue, restartAnnotation, restartRequest } from "./restart-request.ts";
import { conditionOf } from "./volume-growth.ts";

/** Requests the wanted size of the volume that is next. */
export async function growVolume(context: ActContext): Promise<void> {
  const { client, store, objects } = context;
  const slot = objects.growth.next;
  const claim = objects.claims.get(slot ?? -1);
  if (slot === undefined || claim === undefined) return;
  context.assertMayAct();
  const storage = String(store.spec.storage.size);
  const ref = claimRef(store, slot);
  const { uid, resourceVersion } = claim.metadata ?? {};
  const spec = { resources: { requests: { storage } } };
  const live = await client.mergePatch<V1PersistentVolumeClaim>(ref, {
    metadata: { uid, resourceVersion },
    spec,
  });
  const requested = live.spec?.resources?.requests?.storage ?? storage;
  if (bytesOf(requested) < bytesOf(storage)) {
    const message = `${ref.name} requests ${requested} instead of ${storage}: an admission webhook seems to change it`;
    throw new KubeError("invalid", message);
  }
  const note = `the volume of slot ${slot} grows to ${storage}`;
  await context.event({ type: "Normal", reason: "GrowVolume", note });
}

/**
 * Whether the StatefulSet has to be recreated for another size of new volumes, a field that Kubernetes never changes.
 * Normally this waits until all pods exist and are up to date, because nothing replaces a pod without a StatefulSet.
 *
 * It does not wait if a slot has no volume, since the old size may be the cause. That wait could last for ever: a rolling
 * change waits for this slot, and after a refused claim the StatefulSet may create no pod in a higher slot.
 */
export function isRenewalDue({
  store,
  objects,
  wanted,
}: Pick<ActContext, "store" | "objects" | "wanted">): boolean {
  if (!isMadeForOtherSize(store, objects.statefulSet)) return false;
  const isCurrent = (pod: V1Pod | undefined): boolean =>
    pod !== undefined &&
    pod.metadata?.deletionTimestamp === undefined &&
    pod.metadata?.labels?.[templateHashLabel] === wanted.hash &&
    // A restart may have been requested on the StatefulSet alone.
    !isRestartDue(objects, pod);
  const lacksVolume = (slot: number): boolean => {
    const claim = objects.claims.get(slot);
    return claim === undefined ? !objects.pods.has(slot) : claim.status?.phase === "Pending";
  };
  const slots = Array.from({ length: objects.statefulSet?.spec?.replicas ?? 0 }, (_, slot) => slot);
  if (!slots.some(lacksVolume)) return slots.every((slot) => isCurrent(objects.pods.get(slot)));
  // The new StatefulSet takes the default quota and TLS mode from an existing pod. A store without volumes has no data yet,
  // so it may get new defaults.
  return slotsInUse(objects) > 0 || slots.every(lacksVolume);
}

/** Reports the recreation of the StatefulSet. Until it has ended, new volumes don't get the size in the spec. */
export function findRenewal(parts: Pick<ActContext, "store" | "objects" | "wanted">): readonly Finding[] {
  const { store, objects } = parts;
  if (!isRenewalDue(parts) && !isBeingRecreated(store, objects)) return [];
  const message = `the StatefulSet is being recreated, so that new volumes get ${store.spec.storage.size}`;
  return [{ level: "progress", reason: "GrowingVolumes", message }];
}

/** If a renewal is due, deletes the StatefulSet without its pods. The next reconcile creates it again. */
export async function renewStatefulSet(context: ActContext): Promise<boolean> {
  if (!isRenewalDue(context)) return false;
  const { client, store, objects } = context;
  await keepRestartRequest(context);
  await holdPods(context);
  context.assertMayAct();
  const name = names.statefulSet(store);
  const ref = { apiVersion: "apps/v1", kind: "StatefulSet", namespace: store.namespace, name };
  const { uid = "", resourceVersion = "" } = objects.statefulSet?.metadata ?? {};
  await client.delete(ref, { uid, resourceVersion }, { orphans: true });
  await reportLostVariables(context);
  return true;
}

/** Copies an unfinished `kubectl rollout restart` to the resource, since the StatefulSet has the only record of it. */
async function keepRestartRequest({ client, store, objects, assertMayAct }: ActContext): Promise<void> {
  if (![...objects.pods.values()].some((pod) => isRestartDue(objects, pod))) return;
  assertMayAct();
  const { apiVersion, kind } = objects.resource;
  const { namespace, name, uid } = store;
  const annotations = { [restartAnnotation]: restartRequest(objects) };
  await client.mergePatch({ apiVersion, kind, namespace, name }, { metadata: { uid, annotations } });
}

/**
 * Running pods keep the variables of `kubectl set env`, so the loss would show only when a pod is replaced. The Event
 * has no values, since they may be secret.
 */
async function reportLostVariables(context: ActContext): Promise<void> {
  const { store, objects, wanted } = context;
  const own = variablesOf(wanted.template);
  const lost = variablesOf(objects.statefulSet?.spec?.template).filter((name) => !own.includes(name));
  if (lost.length === 0) return;
  const note = `the StatefulSet is recreated for the new volume size, without the variables that were added to it: ${lost.join(", ")}. Running pods keep them until they are replaced. Set them again with kubectl set env statefulset/${names.statefulSet(store)}`;
  await context.event({ type: "Warning", reason: "VariablesLost", note });
}

function variablesOf(template: V1PodTemplateSpec | undefined): string[] {
  return (template?.spec?.containers ?? []).flatMap(({ env = [] }) => env.map(({ name }) => name));
}

const fileSystemGraceMs = 5 * 60_000;

/**
 * Whether the pod has to be restarted for the file system of its volume to grow: some grow only when they are
 * mounted. One whose growth failed could not be mounted again.
 */
export function needsMount(pod: V1Pod, claim: V1PersistentVolumeClaim | undefined, nowMs: number): boolean {
  if (claim === undefined || conditionOf(claim, "NodeResizeError") !== undefined) return false;
  const since = conditionOf(claim, "FileSystemResizePending")?.lastTransitionTime;
  if (since === undefined || since === null) return false;
  const sinceMs = new Date(since).getTime();
  const startedMs = new Date(pod.metadata?.creationTimestamp ?? 0).getTime();
  return startedMs < sinceMs && nowMs - sinceMs > fileSystemGraceMs;
}
