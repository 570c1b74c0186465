import * as http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { create, type DescService, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter, type ServiceImpl } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import { BackupService } from "@rstore/proto/rstore/v1/backup";
import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import {
  type BatchRequest,
  type ErrorDetail,
  ErrorDetailSchema,
  KvService,
  type Operation,
  type OperationResult,
  OperationResultSchema,
  OperationSchema,
  type Outcome,
  Reason,
  ResponseHeaderSchema,
} from "@rstore/proto/rstore/v1/kv";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { WatchService } from "@rstore/proto/rstore/v1/watch";
import { FakeStore } from "./fake-store.ts";

/** Replaces the answer of the store by a result or an error. The store answers if the hook returns undefined. */
export interface FakeHooks {
  batch?: (request: BatchRequest) => Promise<undefined> | undefined;
  operation?: (operation: Operation) => OperationResult["result"] | undefined;
  kv?: Partial<ServiceImpl<typeof KvService>>;
  access?: Partial<ServiceImpl<typeof AccessService>>;
  lease?: Partial<ServiceImpl<typeof LeaseService>>;
  cluster?: Partial<ServiceImpl<typeof ClusterService>>;
  maintenance?: Partial<ServiceImpl<typeof MaintenanceService>>;
  membership?: Partial<ServiceImpl<typeof MembershipService>>;
  watch?: ServiceImpl<typeof WatchService>["watch"];
  readBackup?: ServiceImpl<typeof BackupService>["readBackup"];
}

/** The client and peer services of a replica on one port, with a store in memory. */
export class FakeReplica {
  store: FakeStore;
  hooks: FakeHooks;
  readonly batches: BatchRequest[] = [];
  /** The passwords of logins. All are accepted. */
  readonly passwords: string[] = [];
  /** The client URL of the leader in response headers. */
  leaderClientUrl = "";
  term = 1n;
  clusterId = 0xc1n;
  #server: http2.Http2Server | undefined;
  readonly #sessions = new Set<http2.ServerHttp2Session>();
  #url = "";

  constructor(store = new FakeStore(), hooks: FakeHooks = {}) {
    this.store = store;
    this.hooks = hooks;
  }

  get url(): string {
    return this.#url;
  }

  get sessions(): ReadonlySet<http2.ServerHttp2Session> {
    return this.#sessions;
  }

  header() {
    return create(ResponseHeaderSchema, {
      clusterId: this.clusterId,
      memberId: 1n,
      leaderId: 1n,
      term: this.term,
      revision: this.store.revision,
      leaderClientUrl: this.leaderClientUrl,
    });
  }

  async start(port = 0, host = "127.0.0.1"): Promise<this> {
    const server = http2.createServer(connectNodeAdapter({ routes: (router) => this.#routes(router) }));
    server.on("session", (session) => {
      this.#sessions.add(session);
      session.on("close", () => this.#sessions.delete(session));
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(port, host, resolve);
    });
    this.#server = server;
    const name = host.includes(":") ? `[${host}]` : host;
    this.#url = `http://${name}:${(server.address() as AddressInfo).port}`;
    return this;
  }

  /** Closes the connections and the port, like a killed process. */
  async stop(): Promise<void> {
    for (const session of this.#sessions) session.destroy();
    const server = this.#server;
    this.#server = undefined;
    if (server !== undefined) await new Promise((resolve) => server.close(resolve));
  }

  #routes(router: ConnectRouter): void {
    router.service(KvService, {
      batch: async (request) => {
        this.batches.push(request);
        await this.hooks.batch?.(request);
        return { header: this.header(), results: request.operations.map((one) => this.#apply(one)) };
      },
      get: (value) => this.#single({ case: "get", value }),
      delete: (value) => this.#single({ case: "delete", value }),
      range: (request) => ({ header: this.header(), ...this.store.range(request) }),
      compact: () => ({ header: this.header() }),
      openSession: () => {
        if (!this.store.hasSessions) throw new ConnectError("older than sessions", Code.Unimplemented);
        const { id, answersMax } = this.store.openSession();
        return { header: this.header(), session: id, ttlMs: 60_000n, answersMax };
      },
      closeSession: ({ session }) => {
        this.store.sessions.delete(session);
        return { header: this.header() };
      },
      ...this.hooks.kv,
    });
    router.service(AccessService, {
      login: ({ password }) => {
        this.passwords.push(password);
        return { token: "token", ttlMs: 60_000n };
      },
      ...this.hooks.access,
    });
    const { lease, watch, readBackup } = this.hooks;
    if (lease !== undefined) router.service(LeaseService, lease);
    if (watch !== undefined) router.service(WatchService, { watch });
    if (readBackup !== undefined) router.service(BackupService, { readBackup });
    router.service(
      ClusterService,
      delegate(ClusterService, () => ({
        listMembers: () => ({ header: this.header() }),
        ...this.hooks.cluster,
      })),
    );
    router.service(
      MaintenanceService,
      delegate(MaintenanceService, () => this.hooks.maintenance),
    );
    router.service(
      MembershipService,
      delegate(MembershipService, () => this.hooks.membership),
    );
  }

  /** The answer to an operation that has a request of its own. */
  #single(operation: Operation["operation"]): object {
    const { result } = this.#apply(create(OperationSchema, { operation }));
    if (result.case !== "error") return { ...result.value, header: this.header() };
    const { code, message, detail } = result.value;
    throw errorWith(new ConnectError(message, code), detail!);
  }

  #apply(operation: Operation): OperationResult {
    const result = this.hooks.operation?.(operation) ?? this.store.apply(operation);
    return create(OperationResultSchema, { result });
  }
}

/** Reads the hook at each call, so that a test can change it. */
function delegate<T extends DescService>(
  service: T,
  hooks: () => Partial<ServiceImpl<T>> | undefined,
): Partial<ServiceImpl<T>> {
  const call = (name: string) => (request: unknown, context: unknown) => {
    const hook = hooks()?.[name as keyof ServiceImpl<T>] as
      | ((request: unknown, context: unknown) => unknown)
      | undefined;
    if (hook === undefined) throw new ConnectError(`${name} is not in this fake`, Code.Unimplemented);
    return hook(request, context);
  };
  const methods = service.methods.map(({ localName }) => [localName, call(localName)]);
  return Object.fromEntries(methods) as Partial<ServiceImpl<T>>;
}

type Detail = Partial<Omit<ErrorDetail, "$typeName" | "$unknown">>;

/** An error in the form that replicas send. */
export function wireError(reason: Reason, outcome: Outcome, detail: Detail = {}): ConnectError {
  const error = new ConnectError(`fake: ${Reason[reason]}`, Code.Unavailable);
  return errorWith(error, create(ErrorDetailSchema, { reason, outcome, ...detail }));
}

function errorWith(error: ConnectError, detail: ErrorDetail): ConnectError {
  error.details.push({ type: ErrorDetailSchema.typeName, value: toBinary(ErrorDetailSchema, detail) });
  return error;
}

/** The same error for one operation of a batch. */
export function operationError(reason: Reason, outcome: Outcome, detail: Detail = {}) {
  return {
    case: "error" as const,
    value: {
      $typeName: "rstore.v1.OperationError" as const,
      code: Code.Unavailable as number,
      message: `fake: ${Reason[reason]}`,
      detail: create(ErrorDetailSchema, { reason, outcome, ...detail }),
    },
  };
}
