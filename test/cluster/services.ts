import { type Client, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { WatchService } from "@rstore/proto/rstore/v1/watch";

/** The certificate of a caller, and the authority of the servers. */
export interface CallerCertificate {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Uses a new connection for each call, so a killed replica leaves no broken connection behind. */
function transportTo(baseUrl: string, certificate?: CallerCertificate) {
  return createConnectTransport({
    baseUrl,
    httpVersion: "1.1",
    defaultTimeoutMs: 5_000,
    nodeOptions: { agent: false, ...certificate },
  });
}

export const kvAt = (clientUrl: string): Client<typeof KvService> =>
  createClient(KvService, transportTo(clientUrl));

export const leaseAt = (clientUrl: string): Client<typeof LeaseService> =>
  createClient(LeaseService, transportTo(clientUrl));

export const watchAt = (clientUrl: string): Client<typeof WatchService> =>
  createClient(WatchService, transportTo(clientUrl));

export const accessAt = (clientUrl: string): Client<typeof AccessService> =>
  createClient(AccessService, transportTo(clientUrl));

export const clusterAt = (clientUrl: string): Client<typeof ClusterService> =>
  createClient(ClusterService, transportTo(clientUrl));

export const maintenanceAt = (clientUrl: string): Client<typeof MaintenanceService> =>
  createClient(MaintenanceService, transportTo(clientUrl));

/** The service on the peer port. With a certificate it is called with TLS. */
export const membershipAt = (
  peerUrl: string,
  certificate?: CallerCertificate,
): Client<typeof MembershipService> => {
  const url = certificate === undefined ? peerUrl : peerUrl.replace("http:", "https:");
  return createClient(MembershipService, transportTo(url, certificate));
};
