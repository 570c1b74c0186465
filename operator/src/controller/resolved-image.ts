import type { ReplicatedStoreStatus, ResolvedImage } from "../api/v1alpha1/types.ts";

/** The operator's settings for images. */
export interface ImageSource {
  /** `registry.example/rstore-replica`, without a tag. */
  readonly repository: string;
  /** For stores without `version` and `image`. */
  readonly defaultVersion: string;
}

/**
 * Resolves the image when `version` or `image` changes. Otherwise a store keeps its image, so that a new operator restarts
 * nothing (E15). A store without a cluster follows the operator's settings, since a wrong repository may be why it has none.
 */
export function resolvedImage(
  spec: { readonly image?: string | undefined; readonly version?: string | undefined },
  { image: latched, clusterId }: Pick<ReplicatedStoreStatus, "image" | "clusterId">,
  { repository, defaultVersion }: ImageSource,
): ResolvedImage {
  const requested = spec.image ?? (spec.version === undefined ? "" : `version ${spec.version}`);
  if (clusterId !== undefined && latched?.requested === requested) return latched;
  return { requested, resolved: spec.image ?? `${repository}:${spec.version ?? defaultVersion}` };
}
