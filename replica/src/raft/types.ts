/** A member's random 64-bit id; never 0n. */
export type MemberId = bigint;

/** Stands for an unknown leader, and for a vote that was not cast. */
export const NO_MEMBER: MemberId = 0n;

export type EntryType = "normal" | "configuration";

/** An entry of the log. The `data` of a configuration entry is an encoded {@link Configuration}. */
export interface Entry {
  readonly term: bigint;
  readonly index: bigint;
  readonly type: EntryType;
  /** Empty for the entry that a new leader appends (Raft dissertation §6.4). */
  readonly data: Uint8Array;
}

/** A committed entry that is remembered after the log was compacted (ADR 28). */
export interface Landmark extends Pick<Entry, "index" | "term"> {
  /** When the entry was proposed, in milliseconds since 1970. 0 if it is not known, and 1 for a configuration. */
  readonly timeMs: number;
}

/**
 * The members of the cluster (ConfState in etcd-io/raft). A configuration is in force as soon as it is appended, and is
 * rolled back when its entry is truncated (Raft dissertation §4.1).
 */
export interface Configuration {
  /** Voters of the incoming half, which is the only half unless the configuration is joint. Ascending. */
  readonly voters: readonly MemberId[];
  /** Voters of the outgoing half; empty unless joint. Ascending. */
  readonly outgoing: readonly MemberId[];
  /** Members without a vote in either half. Ascending. */
  readonly learners: readonly MemberId[];
  /** Outgoing voters that become learners when the joint configuration is left. Ascending. */
  readonly learnersNext: readonly MemberId[];
  /** Data that the runtime keeps with a configuration (addresses, names). Opaque to the core. */
  readonly context: Uint8Array;
}

/** A configuration and the index of the entry that carries it. */
export interface IndexedConfiguration {
  readonly index: bigint;
  readonly configuration: Configuration;
}

/** The state that must be durable before messages that rely on it are sent. Never decreases. */
export interface HardState {
  readonly term: bigint;
  readonly vote: MemberId;
  readonly commit: bigint;
}

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

export interface SoftState {
  readonly leader: MemberId;
  readonly role: Role;
}

/** The last entry that a snapshot covers, and the configuration in force there. */
export interface SnapshotMetadata {
  readonly index: bigint;
  readonly term: bigint;
  readonly configuration: IndexedConfiguration;
}

interface MessageBase {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: bigint;
}

export interface PreVote extends MessageBase {
  readonly type: "PreVote";
  readonly lastLogIndex: bigint;
  readonly lastLogTerm: bigint;
  /** Leadership transfer: stickiness to a live leader does not apply (dissertation §4.2.3). */
  readonly transfer: boolean;
}
export interface PreVoteResponse extends MessageBase {
  readonly type: "PreVoteResponse";
  readonly granted: boolean;
}
export interface RequestVote extends MessageBase {
  readonly type: "RequestVote";
  readonly lastLogIndex: bigint;
  readonly lastLogTerm: bigint;
  readonly transfer: boolean;
}
export interface RequestVoteResponse extends MessageBase {
  readonly type: "RequestVoteResponse";
  readonly granted: boolean;
}
export interface AppendEntries extends MessageBase {
  readonly type: "AppendEntries";
  readonly previousIndex: bigint;
  readonly previousTerm: bigint;
  readonly entries: readonly Entry[];
  readonly commit: bigint;
  /** Added and compared by the runtime. The core ignores them. */
  readonly landmarks?: readonly Landmark[];
}
export interface AppendEntriesResponse extends MessageBase {
  readonly type: "AppendEntriesResponse";
  /** Accepted: the last index known to match. Rejected: the previousIndex that did not match. */
  readonly index: bigint;
  readonly rejected: boolean;
  /** Rejected: the position at which the leader should probe next. */
  readonly hintIndex: bigint;
  readonly hintTerm: bigint;
}
export interface Heartbeat extends MessageBase {
  readonly type: "Heartbeat";
  readonly commit: bigint;
  /** The sequence number of a read-index round in the leader's term; 0n if no round is in progress. */
  readonly readSequence: bigint;
}
export interface HeartbeatResponse extends MessageBase {
  readonly type: "HeartbeatResponse";
  readonly readSequence: bigint;
}
export interface InstallSnapshot extends MessageBase {
  readonly type: "InstallSnapshot";
  readonly snapshot: SnapshotMetadata;
}
export interface TimeoutNow extends MessageBase {
  readonly type: "TimeoutNow";
}
/** A follower requests a read index. The follower chooses `requestId`, and the leader only echoes it. */
export interface ReadIndexRequest extends MessageBase {
  readonly type: "ReadIndexRequest";
  readonly requestId: bigint;
}
export interface ReadIndexResponse extends MessageBase {
  readonly type: "ReadIndexResponse";
  readonly requestId: bigint;
  readonly index: bigint;
  /**
   * The leader could not confirm the read: no entry of its term is committed, it stepped down, or too many reads wait.
   */
  readonly rejected: boolean;
}

export type Message =
  | PreVote
  | PreVoteResponse
  | RequestVote
  | RequestVoteResponse
  | AppendEntries
  | AppendEntriesResponse
  | Heartbeat
  | HeartbeatResponse
  | InstallSnapshot
  | TimeoutNow
  | ReadIndexRequest
  | ReadIndexResponse;

/** A confirmed read. It may be served once `index` is applied. */
export interface ReadState {
  readonly requestId: bigint;
  readonly index: bigint;
}

/** A read that could not be confirmed. The caller may retry. */
export interface ReadFailure {
  readonly requestId: bigint;
  readonly reason: "no-leader" | "leader-changed" | "rejected";
}

/**
 * All pending work, taken from the core at once (etcd-io/raft's Ready with asynchronous writes). The next Ready may be
 * taken before this one is durable.
 *
 * The order is part of the contract. `messages` are sent at once. `hardState`, `snapshot` and `entries` are written in
 * the order of the Readys. When they are durable, `messagesAfterAppend` are sent, and then `RawNode.appended` is called
 * with `appendToken`, so that the core counts its own log. `committedEntries` are applied in order and reported with
 * `RawNode.applied`.
 */
export interface Ready {
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  /** Installed before `entries` are appended. It replaces the log. */
  readonly snapshot: SnapshotMetadata | undefined;
  /** Appended to the log on disk, which first loses its entries from the first new index on. */
  readonly entries: readonly Entry[];
  readonly messages: readonly Message[];
  readonly messagesAfterAppend: readonly Message[];
  /** Set if something must become durable. */
  readonly appendToken: bigint | undefined;
  readonly committedEntries: readonly Entry[];
  readonly readStates: readonly ReadState[];
  readonly readFailures: readonly ReadFailure[];
}

/**
 * The durable log as the core reads it, synchronously. The contents of a Ready are visible here no later than the call
 * of `RawNode.appended` for it.
 */
export interface LogStorage {
  initialState(): InitialState;
  /** Index of the first entry; `compacted index + 1` if the log is empty. */
  firstIndex(): bigint;
  lastIndex(): bigint;
  /** Term of an entry, and of `firstIndex() - 1n`. Undefined if compacted or beyond the end. */
  term(index: bigint): bigint | undefined;
  /**
   * Entries [low, high). Returns at least one, and otherwise at most `maxBytes` of data. It may end at a large entry
   * although the next one would fit. Throws if compacted.
   */
  entries(low: bigint, high: bigint, maxBytes: number): Entry[];
  /** The snapshot for a follower that needs compacted entries; undefined if there is none. */
  snapshot(): SnapshotMetadata | undefined;
}

export interface InitialState {
  readonly hardState: HardState;
  /** The configuration in force at the applied index. Later ones are read from the log's entries. */
  readonly configuration: IndexedConfiguration;
  readonly appliedIndex: bigint;
}

export interface RaftOptions {
  readonly id: MemberId;
  /** The core only counts ticks. By convention a tick is 10 ms. */
  readonly electionTimeoutTicks: number;
  readonly heartbeatTicks: number;
  /** Returns a number in [0, 1). The core has no other source of randomness. */
  readonly random: () => number;
  /** Most bytes of entries in one AppendEntries. */
  readonly appendMaxBytes: number;
  /** Most AppendEntries messages in flight to one follower, and most bytes of entries in them. */
  readonly inflightMaxMessages: number;
  readonly inflightMaxBytes: number;
  /** Most bytes of entries that are appended and not committed. Further proposals are refused. */
  readonly uncommittedMaxBytes: number;
  readonly proposalMaxBytes: number;
  /** Most bytes of committed entries in one Ready. */
  readonly committedMaxBytes: number;
  /** Most reads that wait for a round, including those of followers. */
  readonly pendingReadsMax: number;
  /** A learner may be promoted if it lacks at most this many entries and was heard from recently. */
  readonly promoteMaxLagEntries: bigint;
  /** How long the leader sends to removed members that have not confirmed their removal. */
  readonly leaverMaxTicks: number;
}

export type ProposeRefusal =
  | { readonly reason: "not-leader"; readonly leader: MemberId }
  | { readonly reason: "transferring"; readonly target: MemberId }
  | { readonly reason: "too-large"; readonly limit: number }
  | { readonly reason: "uncommitted-full"; readonly limit: number };

export type ProposeResult =
  | { readonly ok: true; readonly term: bigint; readonly index: bigint }
  | ({ readonly ok: false } & ProposeRefusal);

/** The intended result of a membership change. */
export interface TargetConfiguration {
  readonly voters: readonly MemberId[];
  readonly learners: readonly MemberId[];
  readonly context: Uint8Array;
}

export type ChangeRefusal =
  | { readonly reason: "not-leader"; readonly leader: MemberId }
  | { readonly reason: "transferring"; readonly target: MemberId }
  | { readonly reason: "index-mismatch"; readonly index: bigint }
  | { readonly reason: "change-in-progress"; readonly index: bigint }
  | { readonly reason: "term-not-committed" }
  | { readonly reason: "learner-not-ready"; readonly member: MemberId; readonly lag: bigint }
  | { readonly reason: "no-live-quorum"; readonly dead: readonly MemberId[] }
  | { readonly reason: "invalid"; readonly message: string };

export type ChangeResult =
  | { readonly ok: true; readonly term: bigint; readonly index: bigint }
  | ({ readonly ok: false } & ChangeRefusal);
