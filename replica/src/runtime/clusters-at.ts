import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import type { CallPeerPort } from "../transport/peer-port-call.ts";

export interface PeerCluster {
  readonly peerUrl: string;
  readonly clusterId: bigint;
}

/** The clusters of the replicas at these URLs. Omits replicas that are blank, removed or silent. */
export async function clustersAt(
  call: CallPeerPort,
  peerUrls: readonly string[],
  timeoutMs: number,
): Promise<readonly PeerCluster[]> {
  const found = await Promise.all(
    peerUrls.map(async (peerUrl) => {
      const asked = call(peerUrl, MembershipService.method.getIdentity, {}, timeoutMs);
      const identity = await asked.catch(() => undefined);
      if (identity === undefined || identity.removed || identity.clusterId === 0n) return [];
      return [{ peerUrl, clusterId: identity.clusterId }];
    }),
  );
  return found.flat();
}
