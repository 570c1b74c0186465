import { type Client, createClient, type Interceptor, type Transport } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import type { AccessChange, Permission } from "@rstore/replica/internal/apply/access-change";
import type { WriteOperation, WriteResult } from "@rstore/replica/internal/apply/operation";
import { createEtcdApi } from "@rstore/replica/internal/etcd/etcd-api";
import { Audit } from "@rstore/replica/internal/guard/audit";
import { GuardedReplica } from "@rstore/replica/internal/guard/guarded-replica";
import { Identities } from "@rstore/replica/internal/guard/identities";
import type { Logger } from "@rstore/replica/internal/log";
import { Metrics } from "@rstore/replica/internal/metrics";
import { createBackupApi } from "@rstore/replica/internal/rpc/backup-service";
import { createClientServer } from "@rstore/replica/internal/rpc/client-server";
import { testLimits } from "@rstore/replica/internal/rpc/fake-replica";
import { replicaOf } from "@rstore/replica/internal/rpc/member-harness";
import { openLoneMember, soon } from "@rstore/replica/internal/runtime/lone-member-harness";
import { eventually } from "../cluster/eventually.ts";

/** A real member with its client port, and an administrator who doesn't need that port. */
export interface SecuredStore {
  readonly url: string;
  readonly access: Client<typeof AccessService>;
  /** Writes on behalf of the replica itself. */
  write(operation: WriteOperation): Promise<WriteResult>;
  change(change: AccessChange): Promise<WriteResult>;
  /** Adds a user, and returns its token. */
  login(user: string): Promise<string>;
  /** The values of all keys, read without the client port. */
  contents(): Promise<ReadonlyMap<string, string>>;
  permissionsOf(role: string): readonly Permission[];
  close(): Promise<void>;
}

/** The replica's own writes are permitted whatever the rules are. */
const caller = { user: "", permissionsRevision: 0 };

export async function openSecuredStore(log?: Logger): Promise<SecuredStore> {
  const lone = await openLoneMember({ support: { clusterVersionSupported: 3 } });
  await eventually("cluster version 3", () => lone.member.clusterVersion.applied === 3);
  const replica = replicaOf(lone);
  const audit = log && new Audit(log, "keys");
  const logins = new Identities(replica, audit);
  const api = new GuardedReplica(replica, logins, audit);
  const metrics = new Metrics({ processMetrics: false });
  const limits = testLimits;
  const config = { dataDir: lone.lifecycle.directory.path, reserveBytes: 0 };
  const server = await createClientServer({
    api,
    logins,
    apis: [
      createBackupApi(api, { limits }),
      createEtcdApi({ api, logins, config, limits, metrics, isFull: () => false }),
    ],
    limits,
    metrics,
    listen: { host: "127.0.0.1", port: 0 },
  });
  const url = `http://127.0.0.1:${server.address.port}`;
  const access = createClient(AccessService, createGrpcTransport({ baseUrl: url }));
  const write = async (operation: WriteOperation): Promise<WriteResult> => {
    const options = { deadlineMs: soon(), forward: false };
    const [outcome] = await replica.write([{ ...operation, caller }], options);
    if (outcome!.type === "failed") throw outcome.error;
    return outcome as WriteResult;
  };
  const change = (one: AccessChange): Promise<WriteResult> => write({ type: "access", change: one });
  return {
    url,
    access,
    write,
    change,
    async login(user) {
      await change({ action: "add-user", user, password: await logins.hashPassword("secret") });
      return (await access.login({ user, password: "secret" })).token;
    },
    async contents() {
      const all = { start: new Uint8Array(0), end: new Uint8Array(0), limit: 0, revision: undefined };
      const request = { ...all, reverse: false, keysOnly: false, countOnly: false };
      const { keyValues } = await replica.range(request, { deadlineMs: soon() });
      return new Map(
        keyValues.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]),
      );
    },
    permissionsOf: (role) => replica.access.role(role)?.permissions ?? [],
    async close() {
      await server.close(0);
      await lone.close();
    },
  };
}

/** Switches access control on, with an administrator. */
export async function secure(store: SecuredStore): Promise<string> {
  const change: AccessChange = { action: "enable", tokenKey: Buffer.alloc(32, 7) };
  await store.change({ action: "add-user", user: "root", password: "" });
  await store.change({ action: "grant-role", user: "root", role: "root" });
  await store.change(change);
  const token = await store.login("admin");
  await store.change({ action: "grant-role", user: "admin", role: "root" });
  return token;
}

/** The path that most calls take, and the one of unusual calls. */
export type Way = "grpc" | "json";

export function transportOf(url: string, way: Way, token: string | undefined): Transport {
  const authorize: Interceptor = (next) => (request) => {
    if (token !== undefined) request.header.set("authorization", `Bearer ${token}`);
    return next(request);
  };
  const options = { baseUrl: url, interceptors: [authorize] };
  return way === "grpc"
    ? createGrpcTransport(options)
    : createConnectTransport({ ...options, httpVersion: "1.1", useBinaryFormat: false });
}
