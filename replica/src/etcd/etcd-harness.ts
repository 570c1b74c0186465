import { type Client, createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { Cluster, KV, Lease, Maintenance, Watch } from "@rstore/proto/etcd/rpc";
import { Election } from "@rstore/proto/etcd/v3election";
import { Lock } from "@rstore/proto/etcd/v3lock";
import { Metrics } from "../metrics.ts";
import { createClientServer } from "../rpc/client-server.ts";
import { testLimits } from "../rpc/fake-replica.ts";
import { replicaOf } from "../rpc/member-harness.ts";
import type { RequestLog } from "../rpc/request-log.ts";
import { until } from "../rpc/rpc-harness.ts";
import type { RuntimeLimits } from "../runtime/limits.ts";
import { openLoneMember } from "../runtime/lone-member-harness.ts";
import type { RpcLimits } from "../runtime/replica-api.ts";
import { createEtcdApi } from "./etcd-api.ts";

/** For tests: the etcd API of a real member, which is the only one of its cluster, and its clients. */
export interface EtcdHarness {
  readonly kv: Client<typeof KV>;
  readonly watch: Client<typeof Watch>;
  readonly lease: Client<typeof Lease>;
  readonly lock: Client<typeof Lock>;
  readonly election: Client<typeof Election>;
  readonly cluster: Client<typeof Cluster>;
  readonly maintenance: Client<typeof Maintenance>;
  readonly baseUrl: string;
  /** The content of /metrics. */
  scrape(): Promise<string>;
  hasHistoryToRemove(): boolean;
  /** Sets whether the disk or the quota is full. */
  fill(isFull: boolean): void;
  /** Sets whether the member reports that it has had no leader for three election timeouts. */
  cutOff(isCutOff: boolean): void;
  /** Makes the member report that it knows no leader, and why. */
  forgetLeader(cause: "election" | "start"): void;
  /** Makes the member report a revision that is this much lower than that of its last write. */
  lag(revisions: bigint): void;
  /** Fails all further calls, as a replica without a member does. */
  refuse(error: Error): void;
  close(): Promise<void>;
}

export async function startEtcdHarness(
  options: {
    readonly limits?: Partial<RpcLimits>;
    readonly runtimeLimits?: Partial<RuntimeLimits>;
    readonly fastPath?: boolean;
    readonly requests?: RequestLog;
  } = {},
): Promise<EtcdHarness> {
  const lone = await openLoneMember({
    support: { clusterVersionSupported: 3 },
    limits: options.runtimeLimits ?? {},
    failed: (error) => {
      throw error;
    },
  });
  await until(() => lone.member.clusterVersion.applied === 3, "cluster version 3");
  let isCutOff = false;
  let noLeaderCause: "election" | "start" | undefined;
  let lagRevisions = 0n;
  const replica = replicaOf(lone);
  const answerState = replica.answerState.bind(replica);
  const api = Object.assign(replica, {
    isLongCutOff: () => isCutOff,
    isStarting: () => noLeaderCause === "start",
    answerState: () => ({
      ...answerState(),
      revision: answerState().revision - lagRevisions,
      ...(noLeaderCause !== undefined && { leaderId: 0n }),
    }),
  });
  const limits = { ...testLimits, ...options.limits };
  const metrics = new Metrics({ processMetrics: false });
  let isFull = false;
  const config = { dataDir: lone.lifecycle.directory.path, reserveBytes: 0 };
  const server = await createClientServer({
    api,
    apis: [createEtcdApi({ api, config, limits, metrics, isFull: () => isFull })],
    limits,
    metrics,
    listen: { host: "127.0.0.1", port: 0 },
    fastPath: options.fastPath ?? true,
    requests: options.requests,
  });
  const baseUrl = `http://127.0.0.1:${server.address.port}`;
  const transport = createGrpcTransport({ baseUrl });
  return {
    kv: createClient(KV, transport),
    watch: createClient(Watch, transport),
    lease: createClient(Lease, transport),
    lock: createClient(Lock, transport),
    election: createClient(Election, transport),
    cluster: createClient(Cluster, transport),
    maintenance: createClient(Maintenance, transport),
    baseUrl,
    scrape: () => metrics.render(),
    hasHistoryToRemove: () => lone.member.machine.store.compactionPending,
    fill(full) {
      isFull = full;
    },
    cutOff(cut) {
      isCutOff = cut;
    },
    forgetLeader(cause) {
      noLeaderCause = cause;
    },
    lag(revisions) {
      lagRevisions = revisions;
    },
    refuse(error) {
      lone.lifecycle.expectMember = () => {
        throw error;
      };
    },
    async close() {
      await server.close(0);
      await lone.close();
    },
  };
}
