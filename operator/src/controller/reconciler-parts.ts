import type { RunAs } from "../api/v1alpha1/types.ts";
import type { EventRecorder } from "../kube/event-recorder.ts";
import type { KubeClient } from "../kube/kube-client.ts";
import type { Logger } from "../log.ts";
import type { ReplicaAddress } from "../member/replica-client.ts";
import type { PlanInput } from "../plan/observation.ts";
import type { Step } from "../plan/step.ts";
import type { OperatorPeer } from "../platform/kubernetes/operator-peer.ts";
import type { Store } from "../platform/kubernetes/store.ts";
import type { ImageSource } from "./resolved-image.ts";
import type { StoreName } from "./store-memories.ts";
import type { StoreWatches } from "./store-watches.ts";

export interface ReconcilerParts {
  readonly client: KubeClient;
  readonly events: EventRecorder;
  readonly log: Logger;
  readonly images: ImageSource;
  readonly operator: OperatorPeer;
  /** Who sets the user of pods if a store does not specify it. The default is the operator. */
  readonly runAs?: RunAs;
  /** The address of the replica whose pod has this IP; absent: the IP with the replica's own ports. */
  readonly addressOf?: (ip: string) => ReplicaAddress;
  readonly nowMs: () => number;
  /** False once another operator may lead. Then nothing is written any more (E17). */
  readonly mayAct: () => boolean;
  /** Absent: all objects are read at each reconcile. */
  readonly watches?: Pick<StoreWatches, "isCurrent" | "othersBudgets">;
  /** Called after each step, for metrics. */
  readonly stepTaken: (store: StoreName, step: Step, ok: boolean) => void;
  /** A store was observed, and its status is written. */
  readonly observed: (store: Store, input: PlanInput) => void;
  /** There is no store with this name and UID any more. */
  readonly gone: (store: StoreName, uid: string) => void;
}
