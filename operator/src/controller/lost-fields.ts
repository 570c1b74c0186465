import type { ReplicatedStoreStatus } from "../api/v1alpha1/types.ts";
import type { Finding } from "../plan/outcome.ts";
import type { StoreObjects } from "../platform/kubernetes/read-store-objects.ts";
import type { Store } from "../platform/kubernetes/store.ts";
import { tlsModeOf } from "../platform/kubernetes/tls-mode.ts";
import { missingFields, upgradeDefinition } from "./hidden-fields.ts";

export type LostFields = NonNullable<ReplicatedStoreStatus["lostFields"]>;

/**
 * Fields that the API server removed from the spec, because the resource was written under an older definition. The
 * rest of such a spec would switch TLS and backups off. The next edit of the spec ends the report.
 */
export function findLostFields(
  { spec }: Pick<Store, "spec">,
  { resource, statefulSet, pods }: Pick<StoreObjects, "resource" | "statefulSet" | "pods">,
): LostFields | undefined {
  const { generation = 0 } = resource.metadata;
  const recorded = resource.status?.lostFields;
  if (recorded !== undefined) return recorded.generation === generation ? recorded : undefined;
  // Every observation writes this field, and the definition of 0.1.0 lacks it.
  const isPruned = missingFields(resource, "status").some(([name]) => name === "ignoredRestart");
  if (!isPruned) return undefined;
  const running = [statefulSet?.spec?.template ?? {}, ...pods.values()];
  // These fields come back with their default, so only the pods show the loss.
  const reset = (["clients", "metrics"] as const)
    .filter((port) => spec.tls[port] === "Disabled" && running.some((pod) => tlsModeOf(pod, port) !== "off"))
    .map((port) => `spec.tls.${port}`);
  const holdsVersion = running
    .flatMap((pod) => pod.spec?.containers ?? [])
    .some(({ env = [] }) => env.some(({ name }) => name === "RSTORE_CLUSTER_VERSION_MAX"));
  // The way back to 0.1.0 always loses these. Without `tls.members` the members keep their mode.
  const harmless = ["spec.tls.members", ...(holdsVersion ? [] : ["spec.clusterVersionMax"])];
  const missing = missingFields(resource, "spec")
    .map((path) => ["spec", ...path].join("."))
    .filter((name) => !harmless.includes(name));
  const names = [...missing, ...reset];
  return names.length === 0 ? undefined : { generation, names };
}

/** @param droppedField of the status, by the last write: the older definition is still installed */
export function findOldDefinition(
  lost: LostFields | undefined,
  droppedField: string | undefined,
): readonly Finding[] {
  const reported = (message: string): readonly Finding[] => [
    { level: "trouble", reason: "OldDefinition", message },
  ];
  if (droppedField !== undefined) {
    return reported(
      `the CustomResourceDefinition is older than the operator, and ${droppedField} is lost. Newer fields of the spec may be lost, too, such as tls and backup. Upgrade it with the operator's chart, and then apply the store's manifest again: ${upgradeDefinition}`,
    );
  }
  if (lost === undefined) return [];
  return reported(
    `the store was written while an older CustomResourceDefinition was installed, and has lost ${lost.names.join(", ")}. It is paused until the next edit of its spec: apply its manifest again. To go on without these fields, set spec.paused to true and back to false`,
  );
}
