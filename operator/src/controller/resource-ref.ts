import { group, kind, version } from "../api/v1alpha1/custom-resource-definition.ts";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { ObjectRef } from "../kube/kube-client.ts";
import type { KubernetesObject } from "../kube/objects.ts";

export function refOf(namespace: string, name: string): ObjectRef {
  return { apiVersion: `${group}/${version}`, kind, namespace, name };
}

export function objectOf(resource: ReplicatedStore): KubernetesObject {
  return { apiVersion: resource.apiVersion, kind: resource.kind, metadata: resource.metadata as never };
}
