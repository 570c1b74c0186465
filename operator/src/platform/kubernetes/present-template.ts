import type { V1Pod, V1PodTemplateSpec } from "../../kube/objects.ts";
import { restoreContainerName } from "./backup/restore-container.ts";
import { templateHashLabel } from "./names.ts";
import { isReady } from "./observe-pod.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { containerOf, replicaStatus } from "./waiting-detail.ts";

/** The workload of a store as it is now. */
export interface PresentImage {
  /** The image in the template of the pods, if there is a template. */
  readonly image?: string | undefined;
  /** Whether a pod runs a replica or a restore, or has finished its restore. */
  readonly isInUse: boolean;
  /** Whether all pods have the template, and one of them is ready. */
  readonly isRolledOut: boolean;
}

/** While the StatefulSet is recreated, the first pod is used as the template. */
export function presentTemplate({ statefulSet, pods }: StoreObjects): V1PodTemplateSpec | undefined {
  return statefulSet?.spec?.template ?? [...pods.values()][0];
}

export function presentImage(objects: StoreObjects): PresentImage {
  const template = presentTemplate(objects) ?? {};
  const pods = [...objects.pods.values()];
  return {
    image: containerOf(template)?.image,
    isInUse: pods.some(usesImage),
    isRolledOut: pods.some(isReady) && pods.every((pod) => hashOf(pod) === hashOf(template)),
  };
}

function hashOf({ metadata }: V1PodTemplateSpec): string | undefined {
  return metadata?.labels?.[templateHashLabel];
}

/** No container runs for a moment between the end of the restore and the start of the replica. */
function usesImage(pod: V1Pod): boolean {
  const restore = pod.status?.initContainerStatuses?.find(({ name }) => name === restoreContainerName);
  return restore?.state?.terminated?.exitCode === 0 || replicaStatus(pod)?.state?.running !== undefined;
}
