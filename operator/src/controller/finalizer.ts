import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { KubeClient } from "../kube/kube-client.ts";
import { isKubeError } from "../kube/kube-error.ts";
import type { Store } from "../platform/kubernetes/store.ts";
import { refOf } from "./resource-ref.ts";

export const finalizer = "rstore.dev/delete-claims";

/** Keeps the finalizer only while a deletion has to delete claims. undefined: the resource was changed. */
export async function keepFinalizer(
  client: KubeClient,
  store: Store,
  resource: ReplicatedStore,
): Promise<ReplicatedStore | undefined> {
  const isHeld = hasFinalizer(resource);
  const mayBeHeld = store.spec.storage.whenDeleted === "Delete";
  if (!isHeld && !mayBeHeld) return resource;
  const isEnding = await isNamespaceEnding(client, store.namespace);
  const isDeleted = resource.metadata.deletionTimestamp !== undefined;
  const isWanted = !isEnding && (isDeleted ? isHeld : mayBeHeld);
  if (isWanted === isHeld) return resource;
  const patch = isWanted ? withFinalizer(resource) : withoutFinalizer(resource);
  await client.mergePatch(refOf(store.namespace, store.name), patch);
  return undefined;
}

/** A store that waits for another finalizer may be gone at any moment, and is not patched. */
export async function removeFinalizer(
  client: KubeClient,
  { namespace, name }: Store,
  resource: ReplicatedStore,
): Promise<void> {
  if (!hasFinalizer(resource)) return;
  await client.mergePatch(refOf(namespace, name), withoutFinalizer(resource));
}

export function hasFinalizer({ metadata }: ReplicatedStore): boolean {
  return metadata.finalizers?.includes(finalizer) ?? false;
}

/** A merge patch replaces the whole list, so it requires the version that was read. */
function withFinalizer({ metadata }: ReplicatedStore): object {
  const { resourceVersion, finalizers = [] } = metadata;
  return { metadata: { resourceVersion, finalizers: [...finalizers, finalizer] } };
}

function withoutFinalizer({ metadata }: ReplicatedStore): object {
  const { resourceVersion, finalizers = [] } = metadata;
  return { metadata: { resourceVersion, finalizers: finalizers.filter((name) => name !== finalizer) } };
}

/**
 * Whether the namespace is being deleted. Its claims go with it, and so may the rights of the operator or the operator itself:
 * a finalizer could keep the namespace forever.
 */
async function isNamespaceEnding(client: KubeClient, name: string): Promise<boolean> {
  try {
    const namespace = await client.read({ apiVersion: "v1", kind: "Namespace", name });
    return namespace?.metadata?.deletionTimestamp !== undefined;
  } catch (error) {
    if (isKubeError(error, "forbidden")) return false;
    throw error;
  }
}
