import { type Client, createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { Metrics } from "../metrics.ts";
import { systemClock } from "../runtime/clock.ts";
import { DiskRefusals } from "../runtime/disk-refusals.ts";
import { type RuntimeLimits, limits as runtimeLimits } from "../runtime/limits.ts";
import { loadConfig } from "../runtime/load-config.ts";
import { healthyDisk, type LoneReplica, openLoneMember } from "../runtime/lone-member-harness.ts";
import type { Member } from "../runtime/member.ts";
import { Replica } from "../runtime/replica.ts";
import type { RpcLimits } from "../runtime/replica-api.ts";
import { createClientServer } from "./client-server.ts";
import { testLimits } from "./fake-replica.ts";
import { until } from "./rpc-harness.ts";

/** For tests: the client port of a real member, which is the only one of its cluster, and its clients. */
export interface MemberHarness {
  readonly member: Member;
  readonly kv: Client<typeof KvService>;
  readonly lease: Client<typeof LeaseService>;
  readonly baseUrl: string;
  close(): Promise<void>;
}

interface MemberHarnessOptions {
  /** The version that the cluster reaches; 3 by default. */
  readonly clusterVersion?: number;
  readonly limits?: Partial<RpcLimits>;
}

export async function startMemberHarness(options: MemberHarnessOptions = {}): Promise<MemberHarness> {
  const { clusterVersion = 3 } = options;
  const lone = await openLoneMember({
    support: { clusterVersionSupported: clusterVersion },
    failed: (error) => {
      throw error;
    },
  });
  const { member } = lone;
  await until(() => member.clusterVersion.applied === clusterVersion, `cluster version ${clusterVersion}`);
  const server = await createClientServer({
    api: replicaOf(lone),
    limits: { ...testLimits, ...options.limits },
    metrics: new Metrics({ processMetrics: false }),
    listen: { host: "127.0.0.1", port: 0 },
  });
  const baseUrl = `http://127.0.0.1:${server.address.port}`;
  const transport = createGrpcTransport({ baseUrl });
  return {
    member,
    kv: createClient(KvService, transport),
    lease: createClient(LeaseService, transport),
    baseUrl,
    async close() {
      await server.close(0);
      await lone.close();
    },
  };
}

export function replicaOf({ lifecycle }: LoneReplica, limits: Partial<RuntimeLimits> = {}): Replica {
  return new Replica({
    lifecycle,
    config: loadConfig({}, {}),
    version: "0.0.0-test",
    clock: systemClock,
    disk: healthyDisk,
    limits: { ...runtimeLimits, ...limits },
    diskRefusals: new DiskRefusals(systemClock, runtimeLimits),
  });
}
