import type { Fingerprint } from "@rstore/proto/backup/sections";
import type { Reason } from "@rstore/proto/words/reasons";
import type { ReadAction } from "../access/needs.ts";
import type { Issuer } from "../apply/access-change.ts";
import type { Role as AccessRole, User } from "../apply/access-records.ts";
import type { Invitation, MemberRecord } from "../apply/member-records.ts";
import type {
  RangeOperation,
  TxnOperation,
  WriteOperation,
  WriteRefusal,
  WriteResult,
} from "../apply/operation.ts";
import type { TxnPlan } from "../apply/txn.ts";
import type { KeyRange, KeyValue, RangeQuery, RangeStep } from "../mvcc/types.ts";
import type { MemberId, Role } from "../raft/types.ts";
import type { WatchTarget } from "../watch/watch.ts";
import type { WatchNote, WatchOutput } from "../watch/watch-call.ts";
import type { RequestContext } from "./request-context.ts";

export type { Invitation, MemberRecord, Reason };

/** Whether a failed write may have been applied. See rstore.v1.Outcome. */
export type Outcome = "unspecified" | "not-applied" | "unknown";

export interface ReplicaErrorDetail {
  readonly leaderId?: MemberId;
  readonly leaderClientUrl?: string;
  readonly leaderPeerUrl?: string;
  /** The limit or field that caused the error. */
  readonly subject?: string;
  /** The name in a valid certificate or token that belongs to no user. For the audit log. */
  readonly unknownUser?: string;
  readonly limit?: number;
  readonly revision?: bigint;
  readonly index?: bigint;
}

/** The only error class of the replica's API. `message` tells a person what to do. */
export class ReplicaError extends Error {
  readonly reason: Reason;
  readonly outcome: Outcome;
  readonly detail: ReplicaErrorDetail;

  constructor(
    reason: Reason,
    message: string,
    options: { outcome?: Outcome; detail?: ReplicaErrorDetail; cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = "ReplicaError";
    this.reason = reason;
    this.outcome = options.outcome ?? "unspecified";
    this.detail = options.detail ?? {};
  }
}

/** The result of one operation: applied, refused by the state machine, or failed before it was applied. */
export type WriteOutcome = WriteResult | { readonly type: "failed"; readonly error: ReplicaError };

export interface CallOptions {
  /** On the clock of `performance.now()`, in milliseconds. */
  readonly deadlineMs: number;
  /** The time by which a read of the etcd API may exceed the deadline, once it has begun. */
  readonly extensionMs?: number;
  /** A shorter deadline for the wait of a long range behind a backlog of other ranges. */
  readonly backlogDeadlineMs?: number;
  /**
   * Long and waiting reads end when this caller disconnects. Lock and Campaign pass no caller, because they must clean up
   * after a disconnect.
   */
  readonly caller?: Pick<RequestContext, "isClosed"> | undefined;
  /** The client requests behind this call. There are several if a member forwards their writes together. */
  readonly requests?: readonly RequestContext[];
}

export interface WriteOptions extends CallOptions {
  /** Whether to forward writes to the leader. Otherwise they fail with not-leader on other members. */
  readonly forward: boolean;
}

export interface ReadOptions extends CallOptions {
  readonly consistency: "linearizable" | "serializable";
  /** Waits until this revision is applied; 0n for no wait. */
  readonly minRevision: bigint;
}

export interface PacedOptions extends Pick<CallOptions, "deadlineMs" | "caller"> {
  /** Whether operations follow the first one in promise callbacks, as in a transaction. */
  readonly isComposite?: boolean;
  /** All keys that the read may return. Called only if the read has to wait. */
  readonly ranges: () => readonly RangeOperation[];
}

/** The fields of every response header. Cheap to create. */
export interface AnswerState {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  readonly leaderId: MemberId;
  readonly leaderClientUrl: string;
  readonly term: bigint;
  readonly revision: bigint;
}

export interface RangeRequest extends KeyRange {
  /** Undefined for the newest revision. */
  readonly revision: bigint | undefined;
  /** 0: as many keys as fit into one response. */
  readonly limit: number;
  readonly reverse: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
}

export interface RangeAnswer {
  readonly keyValues: readonly KeyValue[];
  readonly count: number;
  readonly more: boolean;
  readonly revision: bigint;
}

export interface LeaseState {
  readonly ttlMs: number;
  /** The approximate time until the lease ends, unless it is renewed. */
  readonly remainingMs: number;
}

/** The users and roles in the local state. */
export interface AccessReads {
  readonly isEnabled: boolean;
  readonly revision: number;
  /** The user who reads; empty if access control is off. */
  readonly caller: string;
  user(name: string): User | undefined;
  role(name: string): AccessRole | undefined;
  users(): readonly User[];
  roles(): readonly AccessRole[];
  issuers(): readonly Issuer[];
}

/** The leases in the local state. For use within `read`. */
export interface LeaseReads {
  get(lease: bigint): LeaseState | undefined;
  /** The attached keys after `after`, ascending. */
  keys(lease: bigint, after: Uint8Array, limit: number): readonly Uint8Array[];
  /** The ids after `after`, ascending. */
  list(after: bigint, limit: number): readonly bigint[];
}

export type MemberKind = "voter" | "learner" | "outgoing";

export interface MemberListing {
  readonly members: readonly (MemberRecord & { readonly kind: MemberKind })[];
  readonly invitations: readonly Invitation[];
  readonly configurationIndex: bigint;
  readonly joint: boolean;
  readonly committed: boolean;
  readonly progress: readonly {
    readonly memberId: MemberId;
    readonly matchIndex: bigint;
    readonly active: boolean;
    readonly state: "probe" | "replicate" | "snapshot";
    readonly lagging: boolean;
  }[];
}

export interface TargetMember {
  readonly id: MemberId;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly kind: "voter" | "learner";
}

export interface Identity {
  readonly memberId: MemberId;
  /** 0n if the replica belongs to no cluster. */
  readonly clusterId: bigint;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly incarnation: bigint;
  readonly removedIndex: bigint | undefined;
}

export interface ReplicaStatus {
  readonly version: string;
  readonly role: Role | "learner" | "removed" | "uninitialized";
  readonly firstIndex: bigint;
  readonly lastIndex: bigint;
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: bigint;
  /** Since the epoch, and up to ten seconds too early. 0: no write was applied. */
  readonly lastWriteMs: number;
  readonly commitIndex: bigint;
  readonly appliedIndex: bigint;
  readonly durableAppliedIndex: bigint;
  readonly configurationIndex: bigint;
  readonly joint: boolean;
  readonly compactedRevision: bigint;
  readonly totalKeys: number;
  readonly storeBytesUsed: number;
  readonly storeBytesQuota: number;
  readonly logBytesUsed: number;
  readonly diskBytesAvailable: number;
  /** Whether puts are accepted while this member leads. */
  readonly hasRoom: boolean;
  /** Whether peers refuse the disk as an old copy (B2). */
  readonly diskRefused: boolean;
  readonly problems: readonly string[];
  /** The applied cluster version; 0 if the replica is no member. */
  readonly clusterVersion: number;
  readonly clusterVersionSupported: number;
  /** The members that prevent the next cluster version that this replica supports, with the reasons. */
  readonly clusterVersionHeldBackBy: readonly string[];
  /** The other voters to which this member has no connection. */
  readonly disconnectedVoters: readonly bigint[];
}

export interface HashAnswer {
  readonly hash: bigint;
  readonly revision: bigint;
  readonly compactedRevision: bigint;
  readonly appliedIndex: bigint;
}

export interface WatchRequestTarget extends Omit<WatchTarget, "span" | "start" | "progressFrom"> {
  readonly range: KeyRange;
  /** Undefined: changes from now on. */
  readonly start: number | undefined;
}

export interface WatchRequest {
  readonly targets: readonly WatchRequestTarget[];
  /** Undefined for the configured interval. */
  readonly progressIntervalMs: number | undefined;
  /**
   * For a caller that adds and cancels watches as it goes, in the manner of etcd:
   * - `next` also waits while there is no watch.
   * - Progress is reported for each target that asks for it, and on request, instead of for the whole stream at each
   *   interval. It names no revision before the `start` of a watch, since etcd's clients resume from the revision named.
   * - A revision comes in one `events` output. One above `watchRevisionMaxBytes` comes in `partial` outputs
   *   with nothing in between. The caller must send nothing of its own in between either: etcd's Go client would drop it
   *   or the parts.
   */
  readonly isInteractive?: boolean;
  /** `next` rejects with no-leader once this member has been without a leader for three election timeouts. */
  readonly needsLeader?: boolean;
}

/** The watches of one call. Once it is closed or `next` has rejected, it ignores all calls. */
export interface WatchStream<Note = never> {
  /** Returns the next output, or undefined if no watch is left. Rejects when the member ends. Calls must not overlap. */
  next(): Promise<WatchOutput | ([Note] extends [never] ? never : WatchNote<Note>) | undefined>;
  /** `next` returns the note after all present output, but never between the events of a revision. */
  insert(note: Note): void;
  /** Throws ReplicaError without a change if a limit is reached or the id is already in use. */
  add(target: WatchRequestTarget): void;
  /**
   * If `add` would refuse the range for lack of a user or right, waits for the newest rights. Rejects with not-ready if
   * they don't arrive in time.
   */
  awaitRights?(range: KeyRange): Promise<unknown> | undefined;
  /**
   * Ends a watch. It has no further output, not even `started`. Returns false if the watch doesn't exist or has already
   * ended.
   */
  cancel(id: number): boolean;
  /**
   * Requests one `progress` of the whole stream, which follows all events up to its revision. It is sent as soon as every
   * watch has received all changes in the store and none waits for its start. Without watches, it is never sent. One
   * `progress` answers all earlier requests.
   */
  requestProgress(): void;
  /** Ends all watches and a pending `next`. */
  close(): void;
}

/** The store had this revision at this time, by the clock of the leader. */
export interface RevisionTime {
  readonly timeMs: number;
  readonly revision: bigint;
}

/** Reads the history of this member in steps. What it still needs is not removed before `close`. */
export interface HistoryCursor {
  /** The newest revision when the cursor was opened. Later changes are not visited. */
  readonly revision: bigint;
  /**
   * Visits the next changes in the order of their revisions. Records are valid only during the visit. Returns whether
   * more may follow. Throws ReplicaError not-ready if this member can't continue.
   */
  step(visit: (main: number, sub: number, record: Uint8Array) => void): boolean;
  /** Checksums of the last changes up to a revision, as far as they are not compacted. Throws like `step`. */
  fingerprints(revision: bigint): readonly Fingerprint[];
  close(): void;
}

/**
 * The local state, for a call that may read it. It stays usable after `read` has returned, so that long reads can
 * continue at their revision.
 */
export interface StateReads {
  /** The user whose rights limit the reads. Undefined without access control. */
  readonly user?: string | undefined;
  /** Runs `read` when other reads leave enough memory, usually at once. After a wait it sees a newer state. */
  whenRoom<T>(options: PacedOptions, read: () => T | Promise<T>): T | Promise<T>;
  /** Waits until a range that holds `heldBytes` may collect more keys with `rangeStep`. The result leaves the place. */
  takeRangePlace(heldBytes: number, call: CallOptions): Promise<() => void>;
  /** For a read in steps without a place. The result waits for the turn of the next step, or for the end of the call. */
  openScan(call: CallOptions): () => Promise<void>;
  /** Synchronous. An undefined `revision` stands for the newest. Throws ReplicaError compacted or future-revision. */
  get(key: Uint8Array, revision: bigint | undefined): KeyValue | undefined;
  range(request: RangeRequest, options: CallOptions): Promise<RangeAnswer>;
  /** One bounded, synchronous step of a range read. Throws the same errors as `get`. */
  rangeStep(query: RangeQuery): RangeStep;
  /** The steps of a transaction that its compares choose in the local state. Synchronous, for use within `read`. */
  planTxn(txn: TxnOperation): TxnPlan | WriteRefusal;
  readonly leases: LeaseReads;
  /**
   * Reads the changes after a revision up to the newest one, or the whole state if `after` is 0n. Synchronous, for use
   * within `read`. Throws ReplicaError compacted.
   */
  openHistory(after: bigint): HistoryCursor;
  /** The revisions of this member at earlier times, ascending. The first one is the last at or before `since`. */
  revisionTimes(since: bigint, limit: number): readonly RevisionTime[];
  readonly access: AccessReads;
}

/** The API of a replica for the RPC layer. Every promise rejects with a {@link ReplicaError}. */
export interface ReplicaApi {
  answerState(): AnswerState;
  identity(): Identity;
  /** Throws ReplicaError not-ready during a reset. */
  status(): ReplicaStatus;
  /**
   * The reasons why the replica does not serve linearizable requests; empty if it does. A missing leader counts only
   * after three election timeouts.
   */
  readiness(): readonly string[];
  /** Whether the member has had no leader, or no connection to it, for three election timeouts. */
  isLongCutOff(): boolean;
  /** Whether the member has not caught up yet since its start. */
  isStarting(): boolean;

  /** Proposes the writes together. Returns one outcome for each operation, in order. */
  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<readonly WriteOutcome[]>;

  /**
   * Calls `now` when the local state may answer a read of this consistency, and returns its result. This is the only way
   * to read keys.
   */
  read<T>(options: ReadOptions, now: (state: StateReads) => T | Promise<T>): Promise<T>;

  /** Rejects if the caller may not do this. For calls that use none of the other methods with options. */
  permit(action: ReadAction, options: Pick<CallOptions, "requests">): Promise<void>;

  /** Watches the state of this member. */
  watch<Note = never>(
    request: WatchRequest,
    options: Pick<CallOptions, "requests">,
  ): WatchStream<Note> | Promise<WatchStream<Note>>;

  hash(revision: bigint | undefined, options: CallOptions): Promise<HashAnswer>;
  /** Resolves when this member has removed all history that is compacted. */
  historyRemoved(options: CallOptions): Promise<void>;
  listMembers(options: ReadOptions): Promise<MemberListing>;

  bootstrap(clusterId: bigint, memberId: MemberId): Promise<{ readonly configurationIndex: bigint }>;
  /** Undefined `invitations` keep the present ones. */
  changeMembership(
    expectedIndex: bigint,
    target: readonly TargetMember[],
    options: CallOptions,
    invitations?: readonly Invitation[],
  ): Promise<{ readonly configurationIndex: bigint }>;
  /** 0n selects the voter with the longest log. */
  transferLeadership(
    target: MemberId,
    options: CallOptions,
  ): Promise<{ readonly leaderId: MemberId; readonly term: bigint }>;
  /** Moves the data of a removed member aside and continues as a blank replica. */
  reset(
    clusterId: bigint,
    memberId: MemberId,
    removedIndex: bigint,
  ): Promise<{ readonly memberId: MemberId }>;
}

export interface Login {
  readonly token: string;
  readonly ttlMs: number;
}

/** The part of access control that needs chance, time and much CPU time. */
export interface Logins {
  /** Checks a password. Rejects with unauthenticated, access-refused or limit-exceeded. */
  login(user: string, password: string, options: CallOptions): Promise<Login>;
  /** The hash that is stored; empty for an empty password. Rejects with limit-exceeded. */
  hashPassword(password: string): Promise<string>;
  /** A new key that signs tokens. */
  createTokenKey(): Uint8Array;
}

/** Limits that the RPC layer enforces, from the settings. */
export interface RpcLimits {
  readonly requestMaxBytes: number;
  readonly responseMaxBytes: number;
  readonly inflightMaxRequests: number;
  readonly inflightMaxBytes: number;
  readonly connectionsMax: number;
  readonly streamsMax: number;
  readonly batchMaxOperations: number;
  readonly txnMaxOperations: number;
  /** A lease with a shorter TTL would end during an election. */
  readonly leaseMinTtlMs: number;
  /** The TTL of a session that specifies none. */
  readonly sessionTtlMs: number;
  readonly sessionMaxAnswers: number;
  readonly defaultTimeoutMs: number;
  readonly maxTimeoutMs: number;
}
