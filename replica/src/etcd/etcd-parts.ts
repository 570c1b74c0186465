import type { Logger } from "../log.ts";
import type { Metrics } from "../metrics.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import type { Logins, ReplicaApi, RpcLimits } from "../runtime/replica-api.ts";
import type { ReplicaMemory } from "./list-memory.ts";

export interface EtcdParts {
  readonly api: ReplicaApi;
  readonly config: Pick<ReplicaConfig, "dataDir" | "reserveBytes">;
  /** Returns true if the disk or the quota is full. */
  readonly isFull: () => boolean;
  /** Unlimited by default. */
  readonly memory?: ReplicaMemory;
  readonly limits: RpcLimits;
  /** Undefined if the store has no users. */
  readonly logins?: Logins | undefined;
  readonly metrics: Metrics;
  readonly log?: Logger | undefined;
}
