import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import type { PeerError } from "../transport/peer-error.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";

export interface PeerCluster {
  readonly peerUrl: string;
  /** Undefined if the port accepts the connection and the call fails, as it does with a wrong certificate. */
  readonly clusterId: bigint | undefined;
  /** Set if the replica has the id of the one that asks, and advertises another address. */
  readonly isCopy?: true;
}

/** The clusters of the replicas at these URLs, the known ones first. Omits replicas that are blank, removed or silent. */
export async function clustersAt(
  call: CallPeerPort,
  peerUrls: readonly string[],
  timeoutMs: number,
  own?: { readonly memberId: bigint; readonly peerUrl: string },
): Promise<readonly PeerCluster[]> {
  const found = await Promise.all(
    peerUrls.map((peerUrl) =>
      call(peerUrl, MembershipService.method.getIdentity, {}, timeoutMs).then(
        ({ clusterId, removed, ...other }): PeerCluster[] => {
          if (removed || clusterId === 0n) return [];
          const isCopy =
            own !== undefined && other.memberId === own.memberId && other.peerUrl !== own.peerUrl;
          return [{ peerUrl, clusterId, ...(isCopy && { isCopy }) }];
        },
        (error: PeerError) => (isSilence(error) ? [] : [{ peerUrl, clusterId: undefined }]),
      ),
    ),
  );
  return found.flat().sort((a, b) => Number(a.clusterId === undefined) - Number(b.clusterId === undefined));
}

/** Errors of the network name a system call. A host with several addresses gives an AggregateError of them. */
function isSilence({ code, cause }: PeerError): boolean {
  return (
    code === "timeout" || cause instanceof AggregateError || (cause instanceof Error && "syscall" in cause)
  );
}
