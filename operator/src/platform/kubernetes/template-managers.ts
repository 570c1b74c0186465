import type { V1StatefulSet } from "../../kube/objects.ts";
import type { ActContext } from "./act-context.ts";
import { fieldManager, names, templateHashLabel } from "./names.ts";

type Entry = NonNullable<NonNullable<V1StatefulSet["metadata"]>["managedFields"]>[number];

/**
 * Whether somebody else has put a copy of the operator's template in place, as `kubectl rollout undo` does. An apply
 * removes no field that has another manager, so the fields of the copy would stay in all later templates.
 */
export function hasCopiedTemplate(statefulSet: V1StatefulSet | undefined): boolean {
  return statefulSet?.metadata?.managedFields?.some(hasWrittenCopy) === true;
}

/** Removes the managers of the copy. The operator must have applied its fields, or they would have no manager and stay. */
export function dropCopyManagers(
  { client, store }: Pick<ActContext, "client" | "store">,
  statefulSet: V1StatefulSet | undefined,
): Promise<V1StatefulSet> {
  const { uid, resourceVersion, managedFields = [] } = statefulSet?.metadata ?? {};
  const ref = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    namespace: store.namespace,
    name: names.statefulSet(store),
  };
  const kept = managedFields.filter((entry) => !hasWrittenCopy(entry));
  return client.mergePatch(ref, { metadata: { uid, resourceVersion, managedFields: kept } });
}

/** Only a copy of a whole template has the hash. Those who add single fields keep them. */
function hasWrittenCopy({ manager, fieldsV1 }: Entry): boolean {
  const labels = fieldsV1?.["f:spec"]?.["f:template"]?.["f:metadata"]?.["f:labels"];
  return manager !== fieldManager && labels?.[`f:${templateHashLabel}`] !== undefined;
}
