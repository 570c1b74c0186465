import { group, kind as storeKind } from "../../api/v1alpha1/custom-resource-definition.ts";
import type { KubernetesObject } from "../../kube/objects.ts";
import { objectLabels } from "./names.ts";
import type { Store } from "./store.ts";

/** An object of others that has a name which the store needs. It is never changed. */
export interface Obstacle {
  readonly kind: string;
  readonly name: string;
  readonly message: string;
  /** The object is being removed, so nobody has to act. */
  readonly isPassing: boolean;
}

/**
 * Whether the object is owned by the store, by UID. An object without an owner counts as the store's if it has the
 * operator's labels: a deletion with `--cascade=orphan` leaves such objects behind.
 */
export function isOwn(
  store: Pick<Store, "name" | "uid">,
  { metadata }: KubernetesObject,
  ownLabels = objectLabels(store),
): boolean {
  const owners = metadata?.ownerReferences ?? [];
  if (owners.length > 0)
    return owners.some(({ uid, controller }) => controller === true && uid === store.uid);
  const labels = metadata?.labels ?? {};
  return Object.entries(ownLabels).every(([key, value]) => labels[key] === value);
}

/** False for an object that was left by `--cascade=orphan`, or restored with its namespace. */
export function hasOwner({ metadata }: KubernetesObject): boolean {
  return (metadata?.ownerReferences ?? []).length > 0;
}

/**
 * undefined: the name is free, or the object is the store's own.
 * @param ownLabels those that the operator gives to this object
 */
export function obstacleFrom(
  store: Store,
  found: KubernetesObject | undefined,
  ownLabels = objectLabels(store),
): Obstacle | undefined {
  if (found === undefined || isOwn(store, found, ownLabels)) return undefined;
  const { kind = "object", metadata } = found;
  const name = metadata?.name ?? "";
  const what = `the ${kind} ${name}`;
  const owner = metadata?.ownerReferences?.find(({ controller }) => controller === true);
  const isFormer =
    owner?.kind === storeKind && owner.apiVersion.startsWith(`${group}/`) && owner.name === store.name;
  if (isFormer || metadata?.deletionTimestamp !== undefined) {
    const whose = isFormer ? "of an earlier resource with this name" : "of another owner";
    return { kind, name, isPassing: true, message: `waiting until ${what} ${whose} is gone` };
  }
  const whose =
    owner === undefined ? "does not belong to this store" : `belongs to ${owner.kind} ${owner.name}`;
  const advice = "delete it if it is not needed, or give this store another name";
  return { kind, name, isPassing: false, message: `${what} ${whose} and is not changed: ${advice}` };
}
