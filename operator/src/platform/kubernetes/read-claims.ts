import { VOTERS_MAX } from "@rstore/proto/words/limits";
import type { KubeClient } from "../../kube/kube-client.ts";
import type { V1PersistentVolumeClaim, V1Pod } from "../../kube/objects.ts";
import { claimRef, commonLabel, slotOfClaim } from "./names.ts";
import type { Obstacle } from "./ownership.ts";
import type { Store } from "./store.ts";

const kind = { apiVersion: "v1", kind: "PersistentVolumeClaim" };

/**
 * Reads the claims of a store, by slot. They are found by name, like a StatefulSet finds them: a claim that was
 * restored from a backup or made by hand may have no labels. One with the labels of another program counts only while a pod
 * uses it.
 * @param hasCluster false: a claim in any slot may hold the data of an earlier resource
 */
export async function readClaims(
  client: KubeClient,
  store: Store,
  pods: Promise<ReadonlyMap<number, V1Pod>>,
  hasCluster: boolean,
): Promise<ReadonlyMap<number, V1PersistentVolumeClaim>> {
  const { namespace } = store;
  const listed = await client.list<V1PersistentVolumeClaim>(kind, { namespace, labelSelector: commonLabel });
  const claims = bySlot(store, listed.items, slotOfClaim);
  const used = await pods;
  const wanted = Array(hasCluster ? store.spec.replicas : VOTERS_MAX).keys();
  const unlabelled = [...new Set([...used.keys(), ...wanted])].filter((slot) => !claims.has(slot));
  await Promise.all(
    unlabelled.map(async (slot) => {
      const claim = await client.read<V1PersistentVolumeClaim>(claimRef(store, slot));
      if (claim !== undefined && (used.has(slot) || !hasLabels(claim))) claims.set(slot, claim);
    }),
  );
  return claims;
}

/** While a StatefulSet of others has the store's name, claims without labels may be those of that StatefulSet. */
export function ownClaims(
  claims: ReadonlyMap<number, V1PersistentVolumeClaim>,
  obstacles: readonly Obstacle[],
): ReadonlyMap<number, V1PersistentVolumeClaim> {
  const isTaken = obstacles.some(({ kind, isPassing }) => kind === "StatefulSet" && !isPassing);
  return isTaken ? new Map([...claims].filter(([, claim]) => hasLabels(claim))) : claims;
}

function hasLabels({ metadata }: V1PersistentVolumeClaim): boolean {
  return Object.keys(metadata?.labels ?? {}).length > 0;
}

/** Objects by the ordinal in their name. Names that are not exactly the store's are ignored (E5). */
export function bySlot<T extends { metadata?: { name?: string } }>(
  store: Store,
  objects: readonly T[],
  slotIn: (store: Store, name: string) => number | undefined,
): Map<number, T> {
  const found = new Map<number, T>();
  for (const object of objects) {
    const slot = slotIn(store, object.metadata?.name ?? "");
    if (slot !== undefined) found.set(slot, object);
  }
  return found;
}
