import { systemClock } from "../runtime/clock.ts";
import { clustersAt, type PeerCluster } from "../runtime/clusters-at.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import { tlsOf } from "../runtime/port-tls.ts";
import { listFrom } from "../runtime/setting-types.ts";
import { openPeerTls } from "../tls/peer-tls.ts";
import { dialPeers } from "../transport/http2/dial-peers.ts";
import { peerPortCalls } from "../transport/peer-port-call.ts";

const ANSWER_MAX_MS = 5_000;

/** The cluster that a blank replica with these settings would join. Undefined if no member of one answers. */
export async function clusterToJoin(config: ReplicaConfig): Promise<PeerCluster | undefined> {
  const { peerAdvertise: peerUrl } = config;
  const others = listFrom(config.join).filter((url) => url !== peerUrl);
  if (others.length === 0) return undefined;
  const files = tlsOf(config, "peer");
  const tls = files && (await openPeerTls({ files, isRequired: files.isRequired, peerUrl }));
  try {
    const call = peerPortCalls(dialPeers(tls, systemClock, undefined), systemClock);
    return (await clustersAt(call, others, ANSWER_MAX_MS))[0];
  } finally {
    tls?.certificate.close();
  }
}
