import type { KubeClient } from "../../kube/kube-client.ts";
import type { V1Pod } from "../../kube/objects.ts";
import { names, selectorLabels } from "./names.ts";
import type { Obstacle } from "./ownership.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import type { Store } from "./store.ts";

/**
 * Finds pods that have the name of a slot and lack the store's labels. The StatefulSet releases such a pod, can't create
 * another, and reports nothing.
 */
export async function findStrayPods(
  client: KubeClient,
  store: Store,
  { statefulSet, pods }: Pick<StoreObjects, "statefulSet" | "pods">,
): Promise<readonly Obstacle[]> {
  const missing = [...Array(statefulSet?.spec?.replicas ?? 0).keys()].filter((slot) => !pods.has(slot));
  const found = await Promise.all(missing.map((slot) => findStrayPod(client, store, names.pod(store, slot))));
  return found.flatMap((obstacle) => obstacle ?? []);
}

async function findStrayPod(client: KubeClient, store: Store, name: string): Promise<Obstacle | undefined> {
  // The operator may list pods, but not get them. A field selector matches only one name, and a list without it would
  // load every pod of the namespace.
  const { items } = await client.list<V1Pod>(
    { apiVersion: "v1", kind: "Pod" },
    { namespace: store.namespace, fieldSelector: `metadata.name=${name}` },
  );
  const metadata = items.find((pod) => pod.metadata?.name === name)?.metadata;
  if (metadata === undefined || metadata.deletionTimestamp !== undefined) return undefined;
  const lacking = Object.entries(selectorLabels(store))
    .filter(([key, value]) => metadata.labels?.[key] !== value)
    .map(([key, value]) => `${key}=${value}`);
  if (lacking.length === 0) return undefined;
  const advice = `If it is a replica of this store, run \`kubectl label --namespace ${store.namespace} --overwrite pod ${name} ${lacking.join(" ")}\`. Otherwise delete it, or give this store another name`;
  const message = `the Pod ${name} lacks the labels of this store, so the operator and the Services ignore it. ${advice}`;
  return { kind: "Pod", name, isPassing: false, message };
}
