import type { AnswerState, Identity, ReplicaStatus } from "../runtime/replica-api.ts";
import type { PeerStats } from "../transport/types.ts";

/** Reasons why a replica refuses all or some requests, or may lose its data. */
export const problemKinds = [
  "stopping",
  "resetting",
  "removed",
  "store-lost",
  "uninitialized",
  "no-leader",
  "not-caught-up",
  "disk-refused",
  "already-running",
  "quota",
  "disk-low",
  "disk-full",
  "directory-lost",
  "directory-denied",
  "certificate",
  "commit-stalled",
] as const;

export type ProblemKind = (typeof problemKinds)[number];

export const diskStates = ["ok", "low", "full"] as const;
export const progressStates = ["probe", "replicate", "snapshot"] as const;

/** The leader's view of another member's log. */
export interface FollowerReading {
  readonly memberId: bigint;
  /** Entries of the leader's log that the member has not acknowledged. */
  readonly lagEntries: number;
  readonly state: (typeof progressStates)[number];
  readonly active: boolean;
  readonly inflightBytes: number;
}

export interface WatchReading {
  readonly open: number;
  readonly max: number;
  /** Watches that wait because their callers do not read. */
  readonly waiting: number;
}

/** Undefined for a blank or removed replica. */
export interface MemberReading {
  readonly voters: number;
  readonly outgoing: number;
  readonly learners: number;
  readonly isLearner: boolean;
  /** On the leader: voters that may fail before the majority is lost; negative if there is none. */
  readonly failuresTolerated: number | undefined;
  /** On the leader: all other members. */
  readonly followers: readonly FollowerReading[];
  readonly preVotesStarted: number;
  readonly electionsStarted: number;
  readonly proposalsPending: number;
  readonly readsPending: number;
  /** How long the oldest write to the log has been in progress; 0 if there is none. */
  readonly logFlushUnderWaySeconds: number;
  /** Changes that are applied and not yet written to the store on disk. */
  readonly overlayBytes: number;
  readonly compactionPending: boolean;
  readonly leases: number;
  readonly leasesMax: number;
  readonly sessions: number;
  readonly sessionsMax: number;
  readonly snapshotsSending: number;
  readonly snapshotReceiving: boolean;
  readonly watches: WatchReading;
}

export interface DiskReading {
  readonly availableBytes: number;
  readonly sizeBytes: number;
  readonly state: (typeof diskStates)[number];
  readonly hasReserve: boolean;
  /** Free pages in the files, which are reused. */
  readonly storeFreeBytes: number;
  readonly logFreeBytes: number;
  /** The data of the entries, and a fixed overhead for each. */
  readonly logEntryBytes: number;
}

export interface PeerReading extends PeerStats {
  /** The name in the configuration; empty if it has none. */
  readonly name: string;
}

/** The state of the replica at a scrape. */
export interface ReplicaReading {
  readonly identity: Identity;
  readonly state: AnswerState;
  readonly status: ReplicaStatus;
  readonly ready: boolean;
  readonly problems: readonly ProblemKind[];
  readonly member: MemberReading | undefined;
  readonly disk: DiskReading;
  readonly peers: readonly PeerReading[];
}

/** The state of the client port at a scrape. */
export interface RpcReading {
  readonly inflightRequests: number;
  readonly inflightBytes: number;
  readonly connections: number;
  /** Streaming calls in progress. */
  readonly streams: number;
  readonly limits: {
    readonly streamsMax: number;
    readonly inflightMaxRequests: number;
    readonly inflightMaxBytes: number;
    readonly connectionsMax: number;
  };
}

/** The state of the process at a scrape. */
export interface ProcessReading {
  readonly version: string;
  /** The version of Node.js. */
  readonly node: string;
  /** The time that the event loop was not waiting. */
  readonly loopActiveSeconds: number;
  readonly heapLimitBytes: number;
  /** Undefined if it is unknown. */
  readonly memoryLimitBytes: number | undefined;
  readonly anonymousMemoryBytes: number | undefined;
  readonly certificates: readonly CertificateReading[];
}

export interface CertificateReading {
  readonly port: string;
  readonly endsMs: number;
  readonly lifeMs: number;
}
