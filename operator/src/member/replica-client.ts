import { Agent } from "node:http";
import { Agent as SecureAgent } from "node:https";
import { type ConnectionOptions, checkServerIdentity } from "node:tls";
import type { DescService } from "@bufbuild/protobuf";
import { type Client, Code, ConnectError, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { probeTls, type TlsProbe } from "@rstore/proto/http2/probe-tls";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import { ClusterService, type ListMembersResponse, MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import { MaintenanceService, type StatusResponse } from "@rstore/proto/rstore/v1/maintenance";
import { type GetIdentityResponse, MembershipService } from "@rstore/proto/rstore/v1/membership";
import type { AccessChange, PresentAccess } from "./access-changes.ts";
import { replicaCallError } from "./replica-error.ts";

/** Addresses as they were observed. A DNS name may lead to another replica by now. */
export interface ReplicaAddress {
  readonly clientUrl: string;
  readonly peerUrl: string;
  /** Undefined: the replica has no TLS. */
  readonly tls?: CallerTls | undefined;
  /** The client port refuses plain connections. The peer port answers the same questions. */
  readonly isClientPortClosed?: boolean;
  /** The election timeout of the store. A long one gives the replica more time to answer. */
  readonly electionTimeoutMs?: number;
}

/** The certificate of an administrator, and the authority of the store, in PEM format. */
export interface CallerTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** False: the peer port may not speak TLS yet. */
  readonly isRequired: boolean;
  /** The host in the replica's certificate, if the URLs contain an address that is not. */
  readonly host?: string | undefined;
  /** A member's certificate, for questions to a replica that refuses the administrator's. It permits no changes. */
  readonly fallback?: { readonly cert: string; readonly key: string };
}

export interface TargetMember {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly kind: "voter" | "learner";
}

/**
 * A question takes up to four round trips with its new connection, so it may take one election timeout, within these
 * limits. The upper limit keeps a reconcile that asks several silent replicas in turn shorter than the life of its plan.
 */
const askTimeoutMinMs = 2000;
const askTimeoutMaxMs = 5000;
/** Enough to commit two configurations on a slow disk. */
const changeTimeoutMs = 30_000;
const actTimeoutMs = 10_000;

/**
 * Calls to one replica. Each call opens its own connection: calls are rare, and other replicas may get the address.
 */
export class ReplicaClient {
  readonly #address: ReplicaAddress;
  readonly #askTimeoutMs: number;
  #probe: Promise<TlsProbe> | undefined;

  constructor(address: ReplicaAddress) {
    this.#address = address;
    this.#askTimeoutMs = Math.min(askTimeoutMaxMs, Math.max(askTimeoutMinMs, address.electionTimeoutMs ?? 0));
  }

  /** The identity on the replica's disk. */
  identity(): Promise<GetIdentityResponse> {
    return this.#ask("GetIdentity", async (replica) =>
      (await replica.#membership(this.#askTimeoutMs)).getIdentity({}),
    );
  }

  status(): Promise<StatusResponse> {
    return this.#ask("Status", async (replica) => (await replica.#client(MaintenanceService)).status({}));
  }

  /** Linearizable. The leader adds the progress of each member. */
  listMembers(): Promise<ListMembersResponse> {
    const consistency = Consistency.LINEARIZABLE;
    return this.#ask("ListMembers", async (replica) => {
      try {
        return await (await replica.#client(ClusterService)).listMembers({ consistency });
      } catch (error) {
        // The peer port of 0.1.0 does not answer this. Its client port never has TLS.
        if (ConnectError.from(error).code !== Code.Unimplemented) throw error;
        return replica.#clientPort(ClusterService).listMembers({ consistency });
      }
    });
  }

  /** Idempotent for the same ids. */
  async bootstrap(clusterId: bigint, memberId: bigint): Promise<void> {
    await this.#call("Bootstrap", async () =>
      (await this.#membership(actTimeoutMs)).bootstrap({ clusterId, memberId }),
    );
  }

  /** For the leader. Resolves when the target is committed and no longer joint. */
  async changeMembership(expectedConfigurationIndex: bigint, target: readonly TargetMember[]): Promise<void> {
    const members = target.map((member) => ({
      ...member,
      kind: member.kind === "voter" ? MemberKind.VOTER : MemberKind.LEARNER,
    }));
    await this.#call("ChangeMembership", async () =>
      (await this.#membership(changeTimeoutMs)).changeMembership({ expectedConfigurationIndex, members }),
    );
  }

  /** For the leader. */
  async transferLeadership(targetId: bigint): Promise<void> {
    await this.#call("TransferLeadership", async () =>
      (await this.#membership(actTimeoutMs)).transferLeadership({ targetId }),
    );
  }

  async reset(clusterId: bigint, memberId: bigint, removedIndex: bigint): Promise<void> {
    await this.#call("Reset", async () =>
      (await this.#membership(actTimeoutMs)).reset({ clusterId, memberId, removedIndex }),
    );
  }

  /** Users, roles and issuers of tokens. The peer port requires no user for it. */
  access(): Promise<PresentAccess> {
    return this.#call("reading the users and roles", async () =>
      (await this.#peer(AccessService, actTimeoutMs)).getAccess({}),
    );
  }

  async changeAccess(change: AccessChange): Promise<void> {
    await this.#call("changing the users and roles", async () =>
      (await this.#peer(AccessService, actTimeoutMs)).changeAccess({ change }),
    );
  }

  /** Whether calls to the peer port use TLS. */
  async isSecure(): Promise<boolean> {
    const { peerUrl, tls } = this.#address;
    if (tls === undefined || tls.isRequired) return tls !== undefined;
    this.#probe ??= probeTls(secureUrl(peerUrl), optionsFrom(tls), this.#askTimeoutMs);
    return (await this.#probe) === "secure";
  }

  #membership(timeoutMs: number): Promise<Client<typeof MembershipService>> {
    return this.#peer(MembershipService, timeoutMs);
  }

  async #peer<S extends DescService>(service: S, timeoutMs: number): Promise<Client<S>> {
    const { peerUrl, tls } = this.#address;
    const url = (await this.isSecure()) ? secureUrl(peerUrl) : peerUrl;
    return connect(service, url, { tls, timeoutMs });
  }

  async #client<S extends DescService>(service: S): Promise<Client<S>> {
    return this.#address.isClientPortClosed === true
      ? this.#peer(service, this.#askTimeoutMs)
      : this.#clientPort(service);
  }

  #clientPort<S extends DescService>(service: S): Client<S> {
    const { clientUrl, tls } = this.#address;
    return connect(service, clientUrl, { tls, timeoutMs: this.#askTimeoutMs });
  }

  /** A question that members may ask too. A refused certificate can look like any broken connection. */
  #ask<T>(method: string, question: (replica: ReplicaClient) => Promise<T>): Promise<T> {
    const { tls } = this.#address;
    return this.#call(method, async () => {
      try {
        return await question(this);
      } catch (error) {
        if (tls?.fallback === undefined || ConnectError.from(error).code === Code.DeadlineExceeded)
          throw error;
        return question(new ReplicaClient({ ...this.#address, tls: { ...tls, ...tls.fallback } }));
      }
    });
  }

  async #call<T>(method: string, call: () => Promise<T>): Promise<T> {
    try {
      return await call();
    } catch (error) {
      const { peerUrl, tls } = this.#address;
      const what = `${method} of ${peerUrl}`;
      const failure = replicaCallError(error, what);
      // A replica that gives a reason has accepted the certificate.
      if (tls?.fallback === undefined || failure.reason !== undefined) throw failure;
      throw replicaCallError(error, `${what}, which may not trust the new authority yet`);
    }
  }
}

/** Peer URLs begin with http: also if the port speaks TLS. */
function secureUrl(peerUrl: string): string {
  return peerUrl.replace(/^http:/, "https:");
}

interface ConnectOptions {
  readonly tls: CallerTls | undefined;
  readonly timeoutMs: number;
}

function connect<S extends DescService>(
  service: S,
  baseUrl: string,
  { tls, timeoutMs: defaultTimeoutMs }: ConnectOptions,
): Client<S> {
  const isSecure = tls !== undefined && baseUrl.startsWith("https:");
  const agent = isSecure
    ? new SecureAgent({ keepAlive: false, ...optionsFrom(tls) })
    : new Agent({ keepAlive: false });
  const transport = createConnectTransport({
    baseUrl,
    httpVersion: "1.1",
    nodeOptions: { agent },
    defaultTimeoutMs,
    useBinaryFormat: true,
  });
  return createClient(service, transport);
}

function optionsFrom({ ca, cert, key, host }: CallerTls): ConnectionOptions {
  // NODE_TLS_REJECT_UNAUTHORIZED=0 must not switch the check off.
  const options = { ca, cert, key, rejectUnauthorized: true };
  if (host === undefined) return options;
  const checksHost = (_host: string, presented: Parameters<typeof checkServerIdentity>[1]) =>
    checkServerIdentity(host, presented);
  return { ...options, servername: host, checkServerIdentity: checksHost };
}
