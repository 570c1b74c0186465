import { bytesOf, isQuantity } from "../../api/v1alpha1/quantity.ts";
import type { V1StatefulSet } from "../../kube/objects.ts";
import type { Finding } from "../../plan/outcome.ts";
import type { Store } from "./store.ts";

/**
 * `spec.storage.size` at the time when the StatefulSet was made. The size in its template may differ, see
 * `findOtherSize`.
 */
export const sizeAnnotation = "rstore.dev/volume-size";

export function sizeOfTemplate({ spec }: V1StatefulSet): string | undefined {
  return spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.storage;
}

/** Whether the StatefulSet was made for another size of volumes than spec has now. */
export function isMadeForOtherSize({ spec }: Store, statefulSet: V1StatefulSet | undefined): boolean {
  const noted = statefulSet?.metadata?.annotations?.[sizeAnnotation];
  const size = noted !== undefined && isQuantity(noted) ? noted : statefulSet && sizeOfTemplate(statefulSet);
  return size !== undefined && bytesOf(size) !== bytesOf(spec.storage.size);
}

/**
 * Reports an admission webhook that changes the size in new StatefulSets. Recreating the StatefulSet would not help.
 */
export function findOtherSize(store: Store, statefulSet: V1StatefulSet | undefined): readonly Finding[] {
  if (statefulSet === undefined || isMadeForOtherSize(store, statefulSet)) return [];
  const { size } = store.spec.storage;
  const made = sizeOfTemplate(statefulSet);
  // The API server writes 8.2G as 8200M. In floating point, the first is one byte less.
  if (made === undefined || Math.abs(bytesOf(made) - bytesOf(size)) <= 1) return [];
  const message = `new volumes get ${made}, not ${size} as in spec.storage.size: an admission webhook seems to change the volumeClaimTemplates of StatefulSet ${statefulSet.metadata?.name}`;
  return [{ level: "notice", reason: "OtherVolumeSize", message }];
}
