import type {
  ClaimPolicy,
  MemberId,
  RecoveryStatus,
  ReplacementMode,
  ReplicatedStoreStatus,
} from "../api/v1alpha1/types.ts";
import type { AdviceCode, Finding } from "./outcome.ts";

/** Fields of the spec that the plan needs, with defaults. */
export interface PlanSpec {
  /** From 1 to 9. */
  readonly replicas: number;
  readonly paused: boolean;
  readonly whenScaled: ClaimPolicy;
  readonly whenDeleted: ClaimPolicy;
  readonly replacementMode: ReplacementMode;
  readonly replaceAfterSeconds: number;
  readonly catchUpDeadlineSeconds: number;
  readonly drainsMayInterruptService: boolean;
  /** A new cluster begins with a backup. */
  readonly restores?: boolean;
  /** Absent: the platform can't go on with one disk when the majority is lost. */
  readonly recover?: { readonly plan?: string; readonly raiseRevision?: number | undefined };
}

export interface PlanInput {
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** metadata.generation of the resource. */
  readonly generation: number;
  /** For the commands that findings advise. Absent outside of Kubernetes. */
  readonly namespace?: string;
  /** The resource is being deleted. */
  readonly deleting: boolean;
  /** With `deleting`: the objects of the store are to outlive the resource, as after `--cascade=orphan`. */
  readonly isOrphaning?: boolean;
  readonly spec: PlanSpec;
  readonly status: ReplicatedStoreStatus;
  /** Every slot that has a claim or a process, or that the platform keeps a process in, in any order. */
  readonly slots: readonly Slot[];
  /** From a linearizable answer; undefined: no member gave one. */
  readonly configuration: Configuration | undefined;
  readonly template: TemplateHashes;
  readonly budget: Budget | undefined;
  /** Objects of others whose names the store needs. */
  readonly obstacles?: readonly Obstacle[];
  /** Objects of the store that differ from its spec, such as `Service demo-peers`. The plan corrects them first. */
  readonly drift?: readonly string[];
  /** Recent requests to hand over leadership, oldest first. If they are forgotten, some more are made. */
  readonly handovers?: readonly Handover[];
  /** Every attempt of the latched step was refused, so none can have an effect later. */
  readonly isChangeRefused?: boolean;
  /** Random and not 0: the id for a cluster that is bootstrapped now. */
  readonly drawnClusterId: string;
  /** Problems that only the platform can see. */
  readonly findings?: readonly Finding[];
  /** The steps for a person on this platform. Absent: findings advise the steps for Kubernetes. */
  readonly advice?: Readonly<Record<AdviceCode, string>>;
}

/** An object of others that has a name which the store needs. It is never touched. */
export interface Obstacle {
  /** What can't be done without the name: run processes, find the other members, or limit evictions. */
  readonly blocks: "processes" | "bootstrap" | "budget" | "nothing";
  /** The object is being removed, so nobody has to act. */
  readonly isPassing: boolean;
  readonly message: string;
}

/** A request to the leader `from` to hand over. */
export interface Handover {
  readonly from: MemberId;
  readonly to: MemberId;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** A numbered place for a replica: its process, its volume, and what the replica reports. */
export interface Slot {
  readonly index: number;
  /**
   * The platform replaces the process in this slot when it ends. In Kubernetes: the index is below the StatefulSet's
   * replicas.
   */
  readonly kept: boolean;
  readonly claim?: Claim;
  readonly replica?: Replica;
  /** The node of the process or, without one, of the volume. */
  readonly node: NodeState;
  /** Absent where all processes run on one machine. */
  readonly nodeName?: string;
  /** Why the platform can't create or start the process, in its own words. */
  readonly warning?: string;
  readonly report: Report;
}

export interface Claim {
  readonly uid: string;
  readonly deleting: boolean;
  /** When the deletion was requested, in milliseconds since the epoch; absent: long ago, or never. */
  readonly deletedAt?: number;
  /** The data behind the claim can't come back. */
  readonly lost: boolean;
  /** The volume can be attached to another node. */
  readonly attachableElsewhere: boolean;
  /** Node labels that the volume requires and that no live node has. */
  readonly missingLabels?: string;
  /** The claim has no volume yet, and will get one without data. */
  readonly isEmpty?: boolean;
  /** The storage class that the claim names, if it does not exist. */
  readonly missingClass?: string;
}

export type WaitingReason = "ImagePull" | "CrashLoop" | "Unschedulable" | "ConfigurationError" | "Starting";

export interface Replica {
  readonly uid: string;
  /** From the readiness probe: the replica serves linearizable requests. */
  readonly ready: boolean;
  /** The sidecar or readiness gate that keeps `ready` false, although the replica's own probe succeeds. */
  readonly readinessObstacle?: string;
  readonly deleting: boolean;
  /** Hash of the template that the process was made from. */
  readonly templateHash: string;
  /** In milliseconds since the epoch; absent: long ago. */
  readonly madeAt?: number;
  /** A restart was requested after the process was made. */
  readonly isRestartDue?: boolean;
  /**
   * The process restores a backup, or recovers its disk, before its replica starts. False: another backup or disk than
   * spec and status name now. Absent: it does neither.
   */
  readonly restores?: boolean;
  /** Why the process does not run. */
  readonly waiting?: WaitingReason;
  /** The platform's message for `waiting`, or why a restore that runs has failed before. */
  readonly detail?: string;
}

/** `unknown`: the operator may not read nodes. `since` in milliseconds since the epoch. */
export type NodeState =
  | { readonly state: "ok" | "gone" | "unknown" }
  /** `isTolerated`: the process tolerates all taints of the node, so its successor can be placed there again. */
  | { readonly state: "out-of-service"; readonly isTolerated?: true }
  | { readonly state: "unreachable"; readonly since: number };

/** The last entry of a log, and about when the last write was proposed. */
export type LogEnd = Pick<RecoveryStatus["disks"][number], "lastTerm" | "lastIndex" | "lastWriteTime">;

export interface CertificateProblem {
  readonly message: string;
  /** Callers refuse the certificate that is in use. */
  readonly isRefused: boolean;
}

/** What the replica in a slot reports of its disk. */
export type Report =
  /** No answer since then, in milliseconds since the epoch. */
  | { readonly kind: "silent"; readonly since: number }
  | { readonly kind: "blank"; readonly memberId: MemberId }
  | {
      readonly kind: "member";
      readonly memberId: MemberId;
      readonly clusterId: string;
      readonly incarnation: bigint;
      /** Knows no leader now, or did not answer that question. */
      readonly leaderless: boolean;
      /**
       * Since when the replica has known no leader at every reconcile and was not ready, in milliseconds since the
       * epoch. Starts again with each process and with each operator.
       */
      readonly leaderlessSince?: number;
      /** Other members refuse the disk as an old copy. */
      readonly refused?: boolean;
      /** What is full. As a leader the replica refuses puts. */
      readonly full?: "quota" | "disk";
      /** The disk has no room for a snapshot that another member needs (`create`), or that this one needs (`receive`). */
      readonly lacksSnapshotRoom?: "create" | "receive";
      /** No file can be created. The replica ends when its log needs one. */
      readonly isOutOfInodes?: boolean;
      /** The write that is in progress has taken more than 1.5 election timeouts. */
      readonly isDiskStalled?: boolean;
      /** Writes have waited for five election timeouts, and nothing was committed. */
      readonly isCommitStalled?: boolean;
      /** The data directory is gone, or the replica may not write to it. It serves with its open files until it needs a new one. */
      readonly directory?: "lost" | "denied";
      /** The replica has started without its store, and has no vote until a peer has sent it a copy. */
      readonly isStoreLost?: boolean;
      /** The replica's message if its peers refuse it, because another process of this member is connected to them. */
      readonly otherProcess?: string;
      /** The replica's messages about the certificates that it uses, and about new files that it refuses. */
      readonly certificateProblems?: readonly CertificateProblem[];
      /** The other voters to which this member has no connection, also those that are down. */
      readonly disconnectedVoters?: readonly MemberId[];
      /** The replica answered the call for its identity, but not the call for its status. */
      readonly lacksStatus?: boolean;
      /** The index of the member's configuration, if the member knows that it is committed. */
      readonly configurationIndex?: bigint;
      /** Only if it knows no leader. Replicas before 0.2.0 don't report it. */
      readonly logEnd?: LogEnd;
    }
  | {
      readonly kind: "removed";
      readonly memberId: MemberId;
      readonly clusterId: string;
      readonly removedIndex: bigint;
    }
  /**
   * The process ended because its disk is damaged, cut off or an old copy (exit codes 71 and 73), and a restart does
   * not help. A state that differs from the leader's (80) is not reported as damage: a person decides which of the
   * two is right.
   */
  | { readonly kind: "damaged"; readonly detail: string };

export type MemberKind = "voter" | "learner" | "outgoing";

export interface ConfiguredMember {
  readonly id: MemberId;
  /** On Kubernetes the name of the member's pod, if that is known. */
  readonly name: string;
  /** From the name in the configuration; undefined: the name has another form. */
  readonly slot: number | undefined;
  /** In a joint configuration: `voter` votes in the incoming half, `outgoing` in the outgoing half only. */
  readonly kind: MemberKind;
  /** The leader has heard of the member recently. The leader itself is active. */
  readonly active: boolean;
  /** Close enough to the end of the log to become a voter. */
  readonly caughtUp: boolean;
}

export interface Configuration {
  readonly term: bigint;
  readonly index: bigint;
  readonly joint: boolean;
  readonly committed: boolean;
  readonly leader: MemberId | undefined;
  /**
   * The leader answers its followers but not the operator. The configuration comes from the followers, and `active`
   * members are those that report to follow this leader.
   */
  readonly isLeaderSilent?: boolean;
  readonly members: readonly ConfiguredMember[];
  /**
   * Ids that were removed for good, with the index of their removal. Not complete: it has at least the ids for which
   * a change was refused with `member-removed`.
   */
  readonly removed?: readonly { readonly id: MemberId; readonly index: bigint }[];
}

export interface TemplateHashes {
  /** Hash of the template that the spec asks for. */
  readonly wanted: string;
  /** Hash of the template for new processes; undefined: there was none yet. */
  readonly current: string | undefined;
}

export interface Budget {
  /** How many processes of marked voters must stay during evictions. */
  readonly minAvailable: number;
  /** Slots whose replicas are marked as voters, in ascending order. */
  readonly voters: readonly number[];
  /** An eviction was granted, and its process is not yet ending. */
  readonly isEvicting?: boolean;
}
