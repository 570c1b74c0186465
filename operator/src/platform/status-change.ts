import type { ReplicatedStoreStatus } from "../api/v1alpha1/types.ts";
import type { StatusStep } from "../plan/step.ts";

/** New values of status fields; undefined removes a field. */
export type StatusChange = {
  readonly [K in keyof ReplicatedStoreStatus]?: ReplicatedStoreStatus[K] | undefined;
};

export function statusChange(step: StatusStep): StatusChange {
  switch (step.kind) {
    case "latch":
      return { change: step.change };
    case "clearLatch":
      return { change: undefined };
    case "recordBootstrap":
      return { bootstrap: step.bootstrap };
    case "recordClusterId":
      return { clusterId: step.clusterId };
    case "recordRestore":
      return { restore: step.restore };
    case "recordRecovery":
      return { recovery: step.recovery };
    case "endRecovery": {
      const { first } = step;
      // These fields describe the old cluster, and are cleared.
      const over = {
        recovery: undefined,
        change: undefined,
        scaleOut: undefined,
        configurationIndex: undefined,
      };
      return { clusterId: first.clusterId, bootstrap: first, ...over };
    }
    case "recordScaleOut":
      return { scaleOut: step.scaleOut };
  }
}
