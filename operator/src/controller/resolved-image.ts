import type { ReplicatedStoreStatus, ResolvedImage } from "../api/v1alpha1/types.ts";
import type { PresentImage } from "../platform/kubernetes/present-template.ts";

/** The operator's settings for images. */
export interface ImageSource {
  /** `registry.example/rstore-replica`, without a tag. */
  readonly repository: string;
  /** For stores without `version` and `image`. */
  readonly defaultVersion: string;
}

/**
 * Resolves the image when `version` or `image` changes. Otherwise a store keeps its image, so that a new operator restarts
 * nothing (E15). A store that has no cluster and runs nothing follows the operator's settings, because a wrong repository
 * may be the cause.
 */
export function resolvedImage(
  spec: { readonly image?: string | undefined; readonly version?: string | undefined },
  { image: latched, clusterId }: Pick<ReplicatedStoreStatus, "image" | "clusterId">,
  { repository, defaultVersion }: ImageSource,
  present: PresentImage,
): ResolvedImage {
  const requested = spec.image ?? (spec.version === undefined ? "" : `version ${spec.version}`);
  const isInUse = clusterId !== undefined || present.isInUse;
  if (isInUse && latched?.requested === requested) return latched;
  // The status was lost. The default version would be an upgrade that nobody has requested.
  const kept = isInUse && latched === undefined && requested === "" ? present.image : undefined;
  return {
    requested,
    resolved: spec.image ?? kept ?? `${repository}:${spec.version ?? defaultVersion}`,
  };
}
