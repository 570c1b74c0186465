import type { DiskPart, DiskWeather } from "../disk/types.ts";
import type { LinkWeather } from "../network/types.ts";
import type { OperatorWeather } from "../operator/types.ts";
import type { Counter } from "../world/coverage.ts";
import type { Violation } from "../world/world.ts";
import type { Theme } from "./themes.ts";

/** The parameters of a run, derived from its seed. Many are small, so that rare cases become frequent. */
export interface Shape {
  /** The number of initial voters, 1 to 7. */
  readonly members: number;
  /** The number of places, including those for new members. */
  readonly slots: number;
  readonly clients: number;
  readonly keys: number;
  /** The mean pause of a client between operations. */
  readonly thinkMeanMs: number;
  /** The duration of the safety phase. */
  readonly durationMs: number;
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** Settings and limits of the replica; see `cluster/`. */
  readonly limits: ShapeLimits;
  /**
   * Whether peer messages are encoded with the production codecs, which is slower. Otherwise they are sent as objects.
   */
  readonly throughCodecs: boolean;
  readonly mix: OperationMix;
  readonly network: LinkWeather;
  readonly disk: DiskWeather;
  /**
   * If present, programs are replaced while the cluster runs. The first ones support only cluster version 1 or later
   * ones.
   */
  readonly upgrade?: UpgradeShape | undefined;
  /** If present, some clients use transactions, leases, sessions and large deletes, which are checked with a model. */
  readonly services?: ServiceShape | undefined;
  /** If present, an operator creates and manages the cluster, and nobody else changes the membership. */
  readonly operator?: OperatorShape | undefined;
}

export interface ServiceShape {
  readonly txnClients: number;
  readonly leaseHolders: number;
  readonly watchers: number;
  /** The number of records that watches read and send at once. */
  readonly watchStepMaxRecords: number;
  readonly watchMaxBytes: number;
  readonly thinkMeanMs: number;
  /** As in runtime/limits.ts, or small enough to have an effect. */
  readonly deleteStepMaxKeys: number;
  readonly clusterTimeSavedMs: number;
}

export interface UpgradeShape {
  /** The newest cluster version that any program supports. After the last fault, all programs support it. */
  readonly newest: number;
}

/**
 * The resource of an operator. Its first `replicas` are the initial members. An operator's second is a tenth of a
 * simulated one.
 */
export interface OperatorShape {
  readonly replaceAfterSeconds: number;
  readonly catchUpDeadlineSeconds: number;
  readonly whenScaled: "Retain" | "Delete";
  /** Whether volumes can be attached to other nodes. */
  readonly attachable: boolean;
}

export interface ShapeLimits {
  readonly flushBytes: number;
  readonly flushIntervalMs: number;
  readonly logRetainedEntries: number;
  readonly logRetainedBytes: number;
  readonly logPinnedMaxBytes: number;
  readonly compactionMarginEntries: number;
  readonly appendMaxBytes: number;
  readonly inflightMaxMessages: number;
  readonly entryMaxOperations: number;
  readonly snapshotChunkBytes: number;
  readonly valueMaxBytes: number;
}

/** The relative frequency of operations by clients and administrators. */
export interface OperationMix {
  readonly put: number;
  readonly compareAndSet: number;
  readonly delete: number;
  readonly deleteRange: number;
  readonly get: number;
  readonly getSerializable: number;
  readonly getAtLeast: number;
  readonly getAtRevision: number;
  readonly range: number;
  readonly compact: number;
  readonly transfer: number;
  readonly changeMembership: number;
}

/**
 * A fault as data, so that a plan can be printed, reduced and repeated. Times are in simulated ms. Places are slots by
 * their index, and clients by `clientPlace(n)`.
 */
export type Fault =
  | { readonly kind: "crash"; readonly slot: number; readonly downMs: number }
  /** The process ends at its n-th next call to disk or network, and is restarted by its supervisor. */
  | { readonly kind: "crash-at-call"; readonly slot: number; readonly calls: number }
  | { readonly kind: "crash-all"; readonly downMs: number }
  | { readonly kind: "crash-leader"; readonly downMs: number }
  | { readonly kind: "stop"; readonly slot: number; readonly downMs: number }
  | { readonly kind: "pause"; readonly slot: number; readonly forMs: number }
  | { readonly kind: "pause-leader"; readonly forMs: number }
  | { readonly kind: "clock-rate"; readonly slot: number; readonly rate: number }
  /** Separates these places from all other slots and clients. */
  | { readonly kind: "partition"; readonly side: readonly number[]; readonly forMs: number }
  | {
      readonly kind: "one-way";
      readonly from: readonly number[];
      readonly to: readonly number[];
      readonly forMs: number;
    }
  /** The places in `a` and `b` can't reach each other. All other places can reach both. */
  | {
      readonly kind: "partial";
      readonly a: readonly number[];
      readonly b: readonly number[];
      readonly forMs: number;
    }
  | { readonly kind: "isolate-leader"; readonly forMs: number }
  | {
      readonly kind: "flap";
      readonly a: number;
      readonly b: number;
      readonly everyMs: number;
      readonly forMs: number;
    }
  /** The links of these slots are cut one by one and restored in another order (FoundationDB's swizzle-clogging). */
  | {
      readonly kind: "swizzle";
      readonly slots: readonly number[];
      readonly back: readonly number[];
      readonly stepMs: number;
    }
  | { readonly kind: "network-weather"; readonly weather: LinkWeather; readonly forMs: number }
  | {
      readonly kind: "link-weather";
      readonly from: number;
      readonly to: number;
      readonly weather: LinkWeather;
      readonly forMs: number;
    }
  | { readonly kind: "reset-connections"; readonly a: number; readonly b: number }
  | {
      readonly kind: "disk-weather";
      readonly slot: number;
      readonly weather: DiskWeather;
      readonly forMs: number;
    }
  | { readonly kind: "freeze-disk"; readonly slot: number; readonly forMs: number }
  | { readonly kind: "fail-flush"; readonly slot: number; readonly part: DiskPart }
  | { readonly kind: "fail-read"; readonly slot: number; readonly part: DiskPart }
  /** The fault affects a running process. With `downMs` the process is killed first and restarted after this time. */
  | {
      readonly kind: "flip-bit";
      readonly slot: number;
      readonly part: DiskPart;
      readonly downMs: number | null;
    }
  | { readonly kind: "fill-disk"; readonly slot: number; readonly freeBytes: number; readonly forMs: number }
  | { readonly kind: "wipe"; readonly slot: number; readonly downMs: number }
  /** The log is lost, but the rest of the disk is not. The process must refuse to start (B1, B10). */
  | { readonly kind: "lose-log"; readonly slot: number; readonly downMs: number }
  /**
   * Restores the state of the disk from `ageMs` before. With `remembered`, the process restarts twice in between, so
   * that its peers know later incarnations than the copy.
   */
  | {
      readonly kind: "old-copy";
      readonly slot: number;
      readonly ageMs: number;
      readonly downMs: number;
      readonly remembered: boolean;
    }
  /**
   * An administrator sends a bootstrap request to a member, with its own cluster id or another one. Both must change
   * nothing (B3).
   */
  | { readonly kind: "bootstrap-again"; readonly slot: number; readonly otherCluster: boolean }
  /**
   * The requested voters and learners by slot. `neverUp` are slots whose addresses are used for members that do not
   * exist.
   */
  | {
      readonly kind: "change-membership";
      readonly target: readonly number[];
      readonly learners: readonly number[];
      readonly neverUp: readonly number[];
    }
  /**
   * Affects the leader during a membership change, this number of steps after the configuration became joint or after
   * the leader has left it. The leader is killed, isolated, or isolated together with the new members.
   */
  | {
      readonly kind: "strike-change";
      readonly when: "joint" | "leaving";
      readonly steps: number;
      readonly how: "crash-leader" | "cut-leader" | "cut-newcomers";
      readonly forMs: number;
    }
  /**
   * The next leader is asked to change the membership before it has committed an entry (A1), or immediately afterwards,
   * when it has hardly had contact with other members (A6).
   */
  | { readonly kind: "hasty-change"; readonly slot: number; readonly isEarly: boolean }
  /**
   * Affects a member while it replaces its store by a snapshot. It is killed or its disk hangs. At the same time the
   * leader is asked to transfer leadership, killed or isolated (A15).
   */
  | {
      readonly kind: "strike-install";
      readonly how: "crash" | "freeze" | "transfer" | "crash-leader" | "cut-leader";
      readonly forMs: number;
    }
  /** An administrator replaces each lost member by an empty one. */
  | { readonly kind: "replace-lost" }
  | { readonly kind: "transfer"; readonly to: number }
  | UpgradeFault
  | OperatorFault;

/** Replaces the program in a slot. The new one supports cluster versions up to `supported`. */
export interface UpgradeFault {
  readonly kind: "replace-program";
  readonly slot: number;
  readonly supported: number;
  readonly downMs: number;
  /** The process is killed. Otherwise it is asked to stop. */
  readonly kills: boolean;
}

/** Faults of an operator, its resource and its platform. */
export type OperatorFault =
  | { readonly kind: "edit-replicas"; readonly replicas: number }
  /** `bad`: no process can run with this template. */
  | { readonly kind: "edit-template"; readonly bad: boolean }
  /** A node is unreachable, with or without the end of its process. It comes back or is lost. */
  | {
      readonly kind: "lose-node";
      readonly slot: number;
      readonly fate: "back" | "gone" | "out-of-service";
      readonly stops: boolean;
      readonly forMs: number;
    }
  | { readonly kind: "delete-claim"; readonly slot: number; readonly withPod: boolean }
  | { readonly kind: "evict-pod"; readonly slot: number }
  /** Claims are kept, except for those of some slots. */
  | {
      readonly kind: "recreate-resource";
      readonly replicas: number;
      readonly without: readonly number[];
      readonly downMs: number;
    }
  /**
   * The resource goes back in time with its status, and the disks don't. `withNamespace`: the pods end, and the claims get
   * new UIDs.
   */
  | {
      readonly kind: "restore-resource";
      readonly agoMs: number;
      readonly withNamespace: boolean;
      readonly downMs: number;
    }
  /** The operator ends after this number of further calls, between two steps. */
  | { readonly kind: "crash-operator"; readonly calls: number; readonly downMs: number }
  /** Another operator takes over before this one continues. */
  | { readonly kind: "pause-operator"; readonly calls: number; readonly forMs: number }
  | { readonly kind: "operator-weather"; readonly weather: OperatorWeather; readonly forMs: number }
  | { readonly kind: "cut-operator"; readonly slots: readonly number[]; readonly forMs: number };

export type FaultKind = Fault["kind"];
export type OperatorFaultKind = OperatorFault["kind"];
/** Faults of the store itself, which are possible with and without an operator. */
export type StoreFaultKind = Exclude<FaultKind, OperatorFaultKind | UpgradeFault["kind"]>;

export interface PlannedFault {
  readonly atMs: number;
  readonly fault: Fault;
}

export interface Plan {
  readonly seed: number;
  readonly shape: Shape;
  /** Ordered by time. */
  readonly faults: readonly PlannedFault[];
}

/** Options for the choice of a plan. */
export interface DrawOptions {
  /** Undefined: chosen at random. */
  readonly theme?: Theme | undefined;
  /** The run takes only a few seconds and is never quiet. */
  readonly isShort?: boolean;
}

export interface RunResult {
  readonly plan: Plan;
  readonly violation: Violation | undefined;
  readonly traceHash: string;
  readonly simulatedMs: number;
  readonly steps: number;
  readonly coverage: readonly (readonly [Counter, number])[];
  /** Why some phases were omitted: more was destroyed than the store must survive. */
  readonly note?: string | undefined;
  /** The last lines of the transcript before a violation. */
  readonly lastEvents: readonly string[];
}

export interface RunOptions {
  /** Receives the lines of the transcript. Undefined: only the last lines are kept, for a violation. */
  readonly transcript: ((line: string) => void) | undefined;
  /** Ends the run after the safety phase. */
  readonly isSafetyOnly?: boolean;
  /** The last events are not needed, so a failed run is not repeated for them. */
  readonly isBrief?: boolean;
}

/** Runs a plan from start to end. It must be called within `fromEventLoop`. */
export type RunPlan = (plan: Plan, options: RunOptions) => RunResult;
