import type { KubeClient } from "../../kube/kube-client.ts";
import type { KubernetesObject } from "../../kube/objects.ts";
import { StepOutdatedError } from "../step-outdated-error.ts";
import { ownerReference } from "./names.ts";
import { hasOwner } from "./ownership.ts";
import type { Store } from "./store.ts";

/**
 * Rejects if the object has no owner because the store was deleted with `--cascade=orphan` during this reconcile. If the
 * object got its owner back, Kubernetes would delete it. Call this after the object was read, and write only that version.
 */
export async function assertMayTakeOver(
  client: KubeClient,
  store: Store,
  found: KubernetesObject | undefined,
): Promise<void> {
  if (found === undefined || hasOwner(found) || !(await isDeleted(client, store))) return;
  throw new StepOutdatedError("the store has just been deleted, and its objects stay without an owner");
}

/** Reads the resource again. */
export async function isDeleted(client: KubeClient, store: Store): Promise<boolean> {
  const { apiVersion, kind, name, uid } = ownerReference(store);
  const metadata = (await client.read({ apiVersion, kind, namespace: store.namespace, name }))?.metadata;
  return metadata?.uid !== uid || metadata.deletionTimestamp !== undefined;
}
