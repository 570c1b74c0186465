import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import {
  AccessService,
  type ChangeAccessRequest,
  type GetAccessResponseSchema,
} from "@rstore/proto/rstore/v1/access";
import { ClusterService, type ListMembersResponseSchema } from "@rstore/proto/rstore/v1/cluster";
import { ErrorDetailSchema, Reason } from "@rstore/proto/rstore/v1/kv";
import { MaintenanceService, type StatusResponseSchema } from "@rstore/proto/rstore/v1/maintenance";
import {
  type ChangeMembershipRequest,
  type GetIdentityResponseSchema,
  MembershipService,
} from "@rstore/proto/rstore/v1/membership";
import type { ReplicaAddress } from "../src/member/replica-client.ts";

/** Answers of a replica. It refuses a call that has none. May throw or wait. */
export interface FakeReplica {
  identity?(): MessageInitShape<typeof GetIdentityResponseSchema>;
  status?(): MessageInitShape<typeof StatusResponseSchema>;
  listMembers?(): MessageInitShape<typeof ListMembersResponseSchema>;
  changeMembership?(request: ChangeMembershipRequest): void;
  /** Served only together with `changeAccess`. Absent: access control is off, without users. */
  access?(): MessageInitShape<typeof GetAccessResponseSchema>;
  changeAccess?(request: ChangeAccessRequest): void;
}

/** A leader's refusal of a member id that was removed at this index. */
export function memberRemoved(index: bigint): Error {
  return refusal("it was removed", { reason: Reason.MEMBER_REMOVED, index });
}

export function refusal(message: string, value: MessageInitShape<typeof ErrorDetailSchema>): Error {
  return new ConnectError(message, Code.FailedPrecondition, undefined, [{ desc: ErrorDetailSchema, value }]);
}

/** Serves the operator's calls like a replica, with one port for clients and peers. */
export class FakeReplicaServer {
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(replica: FakeReplica): Promise<FakeReplicaServer> {
    const routes = (router: ConnectRouter) => {
      const { identity, status, listMembers, changeMembership, changeAccess } = replica;
      if (status !== undefined) router.service(MaintenanceService, { status: () => status() });
      if (listMembers !== undefined) router.service(ClusterService, { listMembers: () => listMembers() });
      if (changeAccess !== undefined) {
        const change = (request: ChangeAccessRequest) => {
          changeAccess(request);
          return {};
        };
        router.service(AccessService, { getAccess: () => replica.access?.() ?? {}, changeAccess: change });
      }
      router.service(MembershipService, {
        ...(identity === undefined ? {} : { getIdentity: () => identity() }),
        changeMembership: (request) => {
          changeMembership?.(request);
          return {};
        },
      });
    };
    const server = createServer(connectNodeAdapter({ routes }));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new FakeReplicaServer(server);
  }

  get address(): ReplicaAddress {
    const url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return { clientUrl: url, peerUrl: url };
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
