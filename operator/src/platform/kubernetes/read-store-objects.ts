import type { ReplicatedStore } from "../../api/v1alpha1/types.ts";
import type { KubeClient } from "../../kube/kube-client.ts";
import { isKubeError } from "../../kube/kube-error.ts";
import type { V1PersistentVolumeClaim, V1Pod, V1StorageClass } from "../../kube/objects.ts";
import { findStrayPods } from "./find-stray-pods.ts";
import { labelSelectorOf, selectorLabels, slotOf } from "./names.ts";
import { bySlot, ownClaims, readClaims } from "./read-claims.ts";
import { type OwnedObjects, readOwned } from "./read-owned.ts";
import type { Store } from "./store.ts";
import { planVolumeGrowth, type VolumeGrowth } from "./volume-growth.ts";

/** All objects of a store, read from the API server and not from a cache. */
export interface StoreObjects extends OwnedObjects {
  readonly resource: ReplicatedStore;
  /** By slot. */
  readonly pods: ReadonlyMap<number, V1Pod>;
  readonly claims: ReadonlyMap<number, V1PersistentVolumeClaim>;
  /** The storage class in spec, if it does not exist and claims wait for it. */
  readonly missingClass: string | undefined;
  readonly growth: VolumeGrowth;
}

export async function readStoreObjects(
  client: KubeClient,
  store: Store,
  resource: ReplicatedStore,
): Promise<StoreObjects> {
  const { namespace } = store;
  const labelSelector = labelSelectorOf(selectorLabels(store));
  // Read the budget before the pods. It lists an eviction only until the deletion of the pod begins (E18).
  const owned = await readOwned(client, store);
  const readPods = client
    .list<V1Pod>({ apiVersion: "v1", kind: "Pod" }, { namespace, labelSelector })
    .then(({ items }) => bySlot(store, items, slotOf));
  const [pods, namedClaims] = await Promise.all([
    readPods,
    readClaims(client, store, readPods, resource.status?.clusterId !== undefined),
  ]);
  const claims = ownClaims(namedClaims, owned.obstacles);
  const [missingClass, growth, strayPods] = await Promise.all([
    missingStorageClass(client, store, claims),
    readGrowth(client, store, { pods, claims }),
    findStrayPods(client, store, { statefulSet: owned.statefulSet, pods }),
  ]);
  const obstacles = [...owned.obstacles, ...strayPods];
  return { ...owned, obstacles, resource, pods, claims, missingClass, growth };
}

/** undefined: the class exists, can't be read, or no claim waits for it. */
async function missingStorageClass(
  client: KubeClient,
  { spec }: Store,
  claims: ReadonlyMap<number, V1PersistentVolumeClaim>,
): Promise<string | undefined> {
  const name = spec.storage.storageClassName;
  const isAwaited = [...claims.values()].some(({ status }) => status?.phase !== "Bound");
  if (name === undefined || name === "" || !isAwaited) return undefined;
  return (await readStorageClass(client, name)) === undefined ? name : undefined;
}

/** Reads the storage class only when a volume has to grow. */
export async function readGrowth(
  client: KubeClient,
  store: Store,
  objects: Pick<StoreObjects, "pods" | "claims">,
): Promise<VolumeGrowth> {
  const growth = planVolumeGrowth(store, objects);
  const claim = objects.claims.get(growth.next ?? growth.waiting ?? -1);
  if (claim === undefined) return growth;
  const name = claim.spec?.storageClassName;
  if (!name) return planVolumeGrowth(store, objects, "volumes without a storage class can't grow");
  const storageClass = await readStorageClass(client, name);
  if (storageClass === "unknown" || storageClass?.allowVolumeExpansion === true) return growth;
  const problem = storageClass === undefined ? "does not exist" : "has no allowVolumeExpansion";
  return planVolumeGrowth(store, objects, `storage class ${name} ${problem}`);
}

/** undefined: the class does not exist. */
async function readStorageClass(
  client: KubeClient,
  name: string,
): Promise<V1StorageClass | "unknown" | undefined> {
  try {
    return await client.read<V1StorageClass>({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", name });
  } catch (error) {
    if (isKubeError(error, "forbidden")) return "unknown";
    throw error;
  }
}
