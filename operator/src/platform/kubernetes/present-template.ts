import type { V1Pod, V1PodTemplateSpec } from "../../kube/objects.ts";
import { restoreContainerName } from "./backup/restore-container.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { containerOf, replicaStatus } from "./waiting-detail.ts";

/** The workload of a store as it is now. */
export interface PresentImage {
  /** The image in the template of the pods, if there is a template. */
  readonly image?: string | undefined;
  /** Whether a pod runs a replica or a restore, or has finished its restore. */
  readonly isInUse: boolean;
}

/** While the StatefulSet is recreated, its pods have its template. */
export function presentTemplate({ statefulSet, pods }: StoreObjects): V1PodTemplateSpec | undefined {
  return statefulSet?.spec?.template ?? [...pods.values()][0];
}

export function presentImage(objects: StoreObjects): PresentImage {
  return {
    image: containerOf(presentTemplate(objects) ?? {})?.image,
    isInUse: [...objects.pods.values()].some(usesImage),
  };
}

/** No container runs for a moment between the end of the restore and the start of the replica. */
function usesImage(pod: V1Pod): boolean {
  const restore = pod.status?.initContainerStatuses?.find(({ name }) => name === restoreContainerName);
  return restore?.state?.terminated?.exitCode === 0 || replicaStatus(pod)?.state?.running !== undefined;
}
