import type { V1StatefulSet, V1StatefulSetSpec } from "../../kube/objects.ts";
import type { ActContext } from "./act-context.ts";
import { applyOwn } from "./apply-own.ts";
import { buildStatefulSet } from "./build-objects.ts";
import { names, templateHashLabel } from "./names.ts";
import { sizeAnnotation } from "./new-volume-size.ts";
import { slotsInUse } from "./pod-owners.ts";
import { dropCopyManagers, hasCopiedTemplate } from "./template-managers.ts";

interface StatefulSetChange {
  /** The new number of slots that are kept, from the present one; absent: unchanged. */
  readonly slots?: (kept: number) => number;
  /** Hash of the template for new pods; absent: unchanged. */
  readonly template?: string;
}

export async function applyStatefulSet(context: ActContext, change: StatefulSetChange = {}): Promise<void> {
  const ref = { apiVersion: "apps/v1", kind: "StatefulSet", name: names.statefulSet(context.store) };
  const { statefulSet } = context;
  const apply = (change: StatefulSetChange): Promise<void> =>
    statefulSet.update(context, ref, (current) =>
      applyOwn<V1StatefulSet>(context, nextStatefulSet(context, current, change), current),
    );
  if (hasCopiedTemplate(statefulSet.current)) {
    await apply({});
    await statefulSet.update(context, ref, (current) => dropCopyManagers(context, current));
  }
  await apply(change);
}

/** The StatefulSet that replaces pods when they have ended; undefined: there is none. */
export function workingStatefulSet({ statefulSet }: Pick<ActContext, "statefulSet">) {
  const { current } = statefulSet;
  return current?.metadata?.deletionTimestamp === undefined ? current : undefined;
}

export function nextStatefulSet(
  { store, wanted, objects }: Pick<ActContext, "store" | "wanted" | "objects">,
  current: V1StatefulSet | undefined,
  { slots = (kept) => kept, template }: StatefulSetChange = {},
): V1StatefulSet {
  const kept = current === undefined ? slotsInUse(objects) : (current.spec?.replicas ?? 0);
  const next = buildStatefulSet(
    store,
    slots(kept),
    template === wanted.hash ? wanted.template : templateToKeep(wanted, current),
  );
  if (current === undefined) return next;
  return {
    ...next,
    metadata: { ...next.metadata, annotations: sizeOf(current) },
    spec: { ...next.spec!, ...immutableFields(current) },
  };
}

/** The size that the StatefulSet was made for, not the wanted one. */
function sizeOf({ metadata }: V1StatefulSet): Record<string, string> {
  const size = metadata?.annotations?.[sizeAnnotation];
  return size === undefined ? {} : { [sizeAnnotation]: size };
}

/** Kubernetes refuses every change of these fields, even when an earlier resource of this name wrote them. */
function immutableFields(current: V1StatefulSet): Partial<V1StatefulSetSpec> {
  if (current.spec === undefined) return {};
  const { selector, serviceName, podManagementPolicy, volumeClaimTemplates } = current.spec;
  const fields = Object.entries({ selector, serviceName, podManagementPolicy, volumeClaimTemplates });
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

/** New pods keep the present template until a rolling change sets the wanted one. */
function templateToKeep(wanted: ActContext["wanted"], current: V1StatefulSet | undefined) {
  const template = current?.spec?.template;
  if (template === undefined || template.metadata?.labels?.[templateHashLabel] === wanted.hash)
    return wanted.template;
  return template;
}
