import type { KubeClient } from "../../kube/kube-client.ts";
import type { KubernetesObject, V1PodDisruptionBudget, V1StatefulSet } from "../../kube/objects.ts";
import { names, objectKey } from "./names.ts";
import { hasOwner, type Obstacle, obstacleFrom } from "./ownership.ts";
import type { Store } from "./store.ts";

/** The store's objects other than pods and claims. Objects of others are left out. */
export interface OwnedObjects {
  readonly statefulSet: V1StatefulSet | undefined;
  readonly budget: V1PodDisruptionBudget | undefined;
  /** The rest, by kind and name. */
  readonly others: ReadonlyMap<string, KubernetesObject>;
  /** Objects of others that have the store's names. */
  readonly obstacles: readonly Obstacle[];
}

export async function readOwned(client: KubeClient, store: Store): Promise<OwnedObjects> {
  const { namespace } = store;
  const read = <T extends KubernetesObject>(apiVersion: string, kind: string, name: string) =>
    client.read<T>({ apiVersion, kind, namespace, name });
  const [statefulSet, budget, ...others] = await Promise.all([
    read<V1StatefulSet>("apps/v1", "StatefulSet", names.statefulSet(store)),
    read<V1PodDisruptionBudget>("policy/v1", "PodDisruptionBudget", names.budget(store)),
    read("v1", "ServiceAccount", names.serviceAccount(store)),
    read("v1", "Service", names.peerService(store)),
    read("v1", "Service", names.clientService(store)),
    read("networking.k8s.io/v1", "NetworkPolicy", names.networkPolicy(store)),
  ]);
  const isNeeded = ({ kind }: Obstacle) => kind !== "NetworkPolicy" || store.spec.networkPolicy.enabled;
  const own = <T extends KubernetesObject>(found: T | undefined) =>
    obstacleFrom(store, found) === undefined ? found : undefined;
  const all: readonly (KubernetesObject | undefined)[] = [statefulSet, budget, ...others];
  return {
    statefulSet: own(statefulSet),
    budget: own(budget),
    others: new Map(others.flatMap((found) => (own(found) ? [[objectKey(found!), found!]] : []))),
    obstacles: all.flatMap((found) => obstacleFrom(store, found) ?? []).filter(isNeeded),
  };
}

/** Whether an object has no owner: `--cascade=orphan` has released it, or the store has not taken it over yet. */
export function hasUnowned({ statefulSet, budget, others }: OwnedObjects): boolean {
  return [statefulSet, budget, ...others.values()].some((found) => found !== undefined && !hasOwner(found));
}
