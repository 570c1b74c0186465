import { bytesOf } from "../../api/v1alpha1/quantity.ts";
import { quantityRanges } from "../../api/v1alpha1/spec-schema.ts";
import type { V1PodTemplateSpec } from "../../kube/objects.ts";
import { quotaBytes, quotaVariable } from "./pod-template.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import type { Store } from "./store.ts";
import { volumesInUse } from "./volume-growth.ts";

/** With this part of the volume, there is room for a second copy of the store, the log and the reserve. */
const DEFAULT_PART = 0.4;
const QUOTA_MIN_BYTES = bytesOf(quantityRanges["limits.storeQuota"].least);

type ObjectsWithQuota = Pick<StoreObjects, "pods" | "claims" | "statefulSet">;

/** The store with a quota that fits on its volumes. A higher quota waits until all volumes have grown. */
export function withRoomForQuota(store: Store, objects: ObjectsWithQuota): Store {
  const current = currentQuota(objects);
  const wanted = withDefaultQuota(store, objects, current);
  const { limits, storage, replicas } = store.spec;
  const neededBytes = bytesOf(limits.storeQuota ?? storage.size);
  const { pods, claims } = objects;
  // A claim without a pod grows later.
  const areInUse = [...claims.keys()].every((slot) => pods.has(slot) || slot >= replicas);
  const hasRoom = areInUse && volumesInUse(objects).every(({ bytes }) => bytes >= neededBytes);
  if (hasRoom || current === 0 || current >= quotaBytes(wanted.spec)) return wanted;
  return withQuota(store, current);
}

/** A store that began with half of its volume keeps its quota, which may be in use. So does a restored one. */
function withDefaultQuota(store: Store, { claims }: ObjectsWithQuota, current: number): Store {
  const { limits, storage, restoreFrom } = store.spec;
  if (limits.storeQuota !== undefined) return store;
  const highest = quotaBytes(store.spec);
  const isNew = current === 0 && claims.size === 0 && restoreFrom === undefined;
  const kept = isNew ? 0 : Math.min(current || highest, highest);
  return withQuota(store, Math.max(kept, QUOTA_MIN_BYTES, Math.floor(bytesOf(storage.size) * DEFAULT_PART)));
}

function withQuota(store: Store, bytes: number): Store {
  const { spec } = store;
  return { ...store, spec: { ...spec, limits: { ...spec.limits, storeQuota: String(bytes) } } };
}

/** 0: the store has no pods yet. */
function currentQuota({ pods, statefulSet }: ObjectsWithQuota): number {
  return Math.max(...[statefulSet?.spec?.template, ...pods.values()].map((template) => quotaIn(template)));
}

/** 0: no quota is set. */
function quotaIn(template: Pick<V1PodTemplateSpec, "spec"> | undefined): number {
  const variables = template?.spec?.containers?.flatMap(({ env = [] }) => env) ?? [];
  return Number(variables.find(({ name }) => name === quotaVariable)?.value ?? 0);
}
