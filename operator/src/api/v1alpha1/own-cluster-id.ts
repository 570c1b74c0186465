import type { ReplicatedStoreStatus } from "./types.ts";

/** The id of this store's cluster, even if its bootstrap is not confirmed yet. */
export function ownClusterId({ clusterId, bootstrap }: ReplicatedStoreStatus): string | undefined {
  return clusterId ?? bootstrap?.clusterId;
}
