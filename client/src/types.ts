import type { RstoreError } from "./errors.ts";

/** Text is encoded as UTF-8. */
export type Bytes = string | Uint8Array;

/** Types that calls accept as bytes. */
export type BytesLike = Bytes | ArrayBuffer | DataView;

/**
 * A linearizable read returns every write that was acknowledged before the call. A serializable read returns the
 * answering member's own state, which may be stale. Serializable reads are distributed over all members.
 */
export type Consistency = "linearizable" | "serializable";

/** The client reads this object for each new connection. To renew a certificate, assign `cert` and `key` together. */
export interface TlsOptions {
  readonly ca?: string | Uint8Array;
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  /** The password of an encrypted `key`. */
  readonly passphrase?: string;
  /** The host name in the certificates of the replicas, if the endpoints have another one. No IP address. */
  readonly servername?: string;
}

/** Identifies the user, for stores with access control. A client certificate (`tls`) can take its place. */
export type Auth =
  | { readonly user: string; readonly password: string | (() => string | Promise<string>) }
  /** A token of a Kubernetes service account. A function can read it from the mounted file, which changes. */
  | { readonly token: string | (() => string | Promise<string>) };

export interface CallOptions {
  /** The timeout of the call, including its retries. The client's timeoutMs by default. */
  readonly timeoutMs?: number;
  /**
   * Identifies the call in the logs of the replicas. Such a call is sent in a request of its own. At most 64 letters,
   * digits and ._:/+=@- are allowed. By default each request gets a generated id, which errors contain.
   */
  readonly requestId?: string;
  /** Cancels the call. A write that was already sent ends with outcome "unknown". */
  readonly signal?: AbortSignal;
}

export interface ReadOptions extends CallOptions {
  /** linearizable by default. */
  readonly consistency?: Consistency;
  /** Read the state at this revision instead of the newest. */
  readonly revision?: bigint;
  /**
   * Wait until the member has reached this revision. With it, a serializable read returns the client's own earlier
   * writes.
   */
  readonly minRevision?: bigint;
}

export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The revision at which the key was created. A key that was deleted and put again is a new key. */
  readonly createRevision: bigint;
  /** The revision of the last change. */
  readonly modRevision: bigint;
  /** The number of changes since the key was created; 1 for a new key. */
  readonly version: bigint;
  /** The lease to which the key is attached, if any. */
  readonly lease?: bigint;
}

/** The replica that answered, and its state. */
export interface AnswerHeader {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** 0n if the answering member knows no leader. */
  readonly leaderId: bigint;
  readonly term: bigint;
  /** The store's revision at the time of the answer. */
  readonly revision: bigint;
}

/** A lease, or its id. */
export type LeaseLike = bigint | { readonly id: bigint };

export interface PutOptions extends CallOptions {
  /** Delete the key when this lease ends. Without this option, the key is detached from its present lease. */
  readonly lease?: LeaseLike;
  /** Return the previous key-value. */
  readonly previous?: boolean;
  /** Compare-and-set: put only if the key has this mod revision. 0n: only if the key does not exist. */
  readonly expectedModRevision?: bigint;
}

export interface PutResult {
  readonly header: AnswerHeader;
  /** The revision of this change. */
  readonly revision: bigint;
  readonly previous: KeyValue | undefined;
}

export interface GetResult {
  readonly header: AnswerHeader;
  /** Undefined if the key does not exist. */
  readonly keyValue: KeyValue | undefined;
}

/** All keys, the keys with a prefix, or the keys from `key` up to but not including `rangeEnd`. */
export interface KeySelection {
  /** The first key; the start of the store by default. */
  readonly key?: BytesLike;
  /** The key after the last one; the end of the store by default. */
  readonly rangeEnd?: BytesLike;
  /** Used instead of key and rangeEnd. */
  readonly prefix?: BytesLike;
}

export interface RangeOptions extends ReadOptions, KeySelection {
  /** The maximum number of keys. By default, as many as fit into a response. */
  readonly limit?: number;
  /** Descending key order. */
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
}

export interface RangeResult {
  readonly header: AnswerHeader;
  readonly keyValues: readonly KeyValue[];
  /** The range contains more keys after these. */
  readonly more: boolean;
  /** The number of returned keys. With countOnly, the number of keys in the range. */
  readonly count: bigint;
  /** The revision at which the keys were read. */
  readonly revision: bigint;
}

export interface RangePagesOptions extends RangeOptions {
  /** The number of keys per page. By default, as many as fit into a response. */
  readonly pageSize?: number;
}

export interface DeleteOptions extends CallOptions {
  /** Delete all keys that begin with `key`. */
  readonly prefix?: boolean;
  /** Delete the keys from `key` up to but not including this one. */
  readonly rangeEnd?: BytesLike;
  /** Delete the keys from `key` to the end of the store. */
  readonly toEnd?: boolean;
  /** Return the deleted key-values. */
  readonly previous?: boolean;
  /** Delete a single key only if it has this mod revision. */
  readonly expectedModRevision?: bigint;
}

/** The keys with a prefix, or the keys from `key` up to `rangeEnd` or, with `toEnd`, to the end of the store. */
export interface DeletePagesOptions extends CallOptions, KeyTarget {
  /** Return the deleted key-values. */
  readonly previous?: boolean;
}

export interface DeleteResult {
  readonly header: AnswerHeader;
  /** The revision of this change. If nothing was deleted, the store's revision. */
  readonly revision: bigint;
  readonly deleted: bigint;
  readonly previous: readonly KeyValue[];
}

export type BatchOperation =
  | ({ readonly type: "put"; readonly key: BytesLike; readonly value: BytesLike } & Omit<
      PutOptions,
      keyof CallOptions
    >)
  | ({ readonly type: "get"; readonly key: BytesLike } & Omit<ReadOptions, keyof CallOptions>)
  | ({ readonly type: "delete"; readonly key: BytesLike } & Omit<DeleteOptions, keyof CallOptions>);

export type BatchResult =
  | ({ readonly type: "put" } & PutResult)
  | ({ readonly type: "get" } & GetResult)
  | ({ readonly type: "delete" } & DeleteResult)
  | { readonly type: "failed"; readonly error: RstoreError };

/** A single key, a range up to `rangeEnd` or to the end of the store, or all keys with a prefix. */
export interface KeyTarget {
  readonly key?: BytesLike;
  /** The key after the last one. */
  readonly rangeEnd?: BytesLike;
  /** From `key` to the end of the store. */
  readonly toEnd?: boolean;
  /** Used instead of the other fields. Empty: every key. */
  readonly prefix?: BytesLike;
}

interface CompareTargets {
  /** If the key does not exist, no comparison of its value holds. */
  readonly value: BytesLike;
  readonly exists: boolean;
  /** The following numbers are 0n if the key does not exist. */
  readonly modRevision: bigint;
  readonly createRevision: bigint;
  readonly version: bigint;
  readonly lease: LeaseLike;
}

/** Exactly one of the targets. */
type OneTarget = {
  [Name in keyof CompareTargets]: Pick<CompareTargets, Name> & {
    readonly [Other in Exclude<keyof CompareTargets, Name>]?: undefined;
  };
}[keyof CompareTargets];

/**
 * A condition on a key, or on every key of a range, such as `{ key: "a", modRevision: 7n }`. An empty range is treated
 * like a key that does not exist.
 */
export type Compare = KeyTarget &
  OneTarget & {
    /** The relation of the key's present value to the given one; "=" by default. */
    readonly is?: "=" | "!=" | ">" | "<";
  };

export type TxnPut = {
  readonly type: "put";
  readonly key: BytesLike;
  readonly value?: BytesLike;
  readonly previous?: boolean;
  readonly lease?: LeaseLike;
  /** Keep the value of the key, which must exist, and change only its lease. Not allowed with `value`. */
  readonly keepValue?: boolean;
  /** Keep the lease of the key, which must exist. Not allowed with `lease`. */
  readonly keepLease?: boolean;
};
export type TxnGet = { readonly type: "get"; readonly key: BytesLike } & Pick<ReadOptions, "revision">;
export type TxnRange = { readonly type: "range" } & Omit<RangeOptions, keyof ReadOptions>;
export type TxnDelete = { readonly type: "delete"; readonly key: BytesLike } & Omit<
  DeleteOptions,
  keyof CallOptions | "expectedModRevision"
>;

/** An operation of a transaction. It sees the changes of earlier operations. */
export type TxnOperation = TxnPut | TxnGet | TxnRange | TxnDelete | ({ readonly type: "txn" } & Txn);

export interface Txn<
  Success extends readonly TxnOperation[] = readonly TxnOperation[],
  Failure extends readonly TxnOperation[] = readonly TxnOperation[],
> {
  /** `success` runs only if all of these hold. They see the state before the transaction. */
  readonly compares?: readonly Compare[];
  readonly success?: Success;
  readonly failure?: Failure;
}

interface TxnOperationResults {
  readonly put: { readonly type: "put"; readonly previous: KeyValue | undefined };
  readonly get: { readonly type: "get"; readonly keyValue: KeyValue | undefined };
  readonly range: { readonly type: "range" } & Pick<RangeResult, "keyValues" | "more" | "count">;
  readonly delete: { readonly type: "delete" } & Pick<DeleteResult, "deleted" | "previous">;
}

/** The result of an operation in a transaction. */
export type TxnOperationResult<Operation extends TxnOperation = TxnOperation> = Operation extends {
  readonly type: keyof TxnOperationResults;
}
  ? TxnOperationResults[Operation["type"]]
  : { readonly type: "txn" } & TxnRun;

/** The results in the order of the operations. */
type ResultsOf<Operations extends readonly TxnOperation[]> = {
  readonly [At in keyof Operations]: TxnOperationResult<Operations[At]>;
};

/** `succeeded` shows which list was run. */
export type TxnRun<
  Success extends readonly TxnOperation[] = readonly TxnOperation[],
  Failure extends readonly TxnOperation[] = readonly TxnOperation[],
> =
  | { readonly succeeded: true; readonly results: ResultsOf<Success> }
  | { readonly succeeded: false; readonly results: ResultsOf<Failure> };

export type TxnResult<
  Success extends readonly TxnOperation[] = readonly TxnOperation[],
  Failure extends readonly TxnOperation[] = readonly TxnOperation[],
> = TxnRun<Success, Failure> & {
  readonly header: AnswerHeader;
  /** The revision of all its changes. If it changed nothing, the store's revision. */
  readonly revision: bigint;
};

export interface TransactOptions {
  /** The timeout for all attempts. The client's timeoutMs by default. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** The maximum number of times that the function is called; 50 by default. */
  readonly attemptsMax?: number;
}

export interface LeaseOptions extends CallOptions {
  /**
   * The lease ends when the cluster has not heard from the client for this time. 10 s by default. A replica may raise
   * it to its minimum.
   */
  readonly ttlMs?: number;
}

export interface ScanOptions extends KeySelection {
  readonly signal?: AbortSignal;
  readonly keysOnly?: boolean;
  /** Descending key order. */
  readonly reverse?: boolean;
  /** Read the state at this revision instead of the newest. */
  readonly revision?: bigint;
}

export interface WatchOptions {
  /** Ends the watch. The loop then throws an error with the reason "canceled", whose `cause` is `signal.reason`. */
  readonly signal?: AbortSignal;
  /** First return the present keys as puts. Not allowed with startRevision. */
  readonly current?: boolean;
  /**
   * The first revision to return. By default, the watch starts with the changes that are new to its replica. If that
   * replica lags, they include writes that were acknowledged before.
   */
  readonly startRevision?: bigint;
  /** Return the key-value before each change, if it is not compacted. */
  readonly previous?: boolean;
  /** Return only puts, or only deletes. */
  readonly only?: "puts" | "deletes";
}

/** A change of a key. */
export interface WatchEvent {
  readonly type: "put" | "delete";
  readonly key: Uint8Array;
  /** Empty if the key was deleted. */
  readonly value: Uint8Array;
  /** The revision of the change. */
  readonly revision: bigint;
  /** The key-value after the change; undefined if it was deleted. */
  readonly keyValue: KeyValue | undefined;
  /** The key-value before the change, with the option `previous`. */
  readonly previous: KeyValue | undefined;
}

/** A group of events from a watch. */
export interface WatchChanges {
  /** The revision of the last event. For a state, the revision at which it was read. */
  readonly revision: bigint;
  readonly events: readonly WatchEvent[];
  /** The events are keys as they were at `revision`, not changes. */
  readonly isState: boolean;
  /** More events of this revision follow. */
  readonly partial: boolean;
}

export type MemberKind = "voter" | "learner" | "outgoing";

export interface Member {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly kind: MemberKind;
  /** The log index of the configuration that added the member. */
  readonly joinedIndex: bigint;
  /** The leader's data on the member's log. Undefined if the answering member is not the leader. */
  readonly progress: MemberProgress | undefined;
}

export interface MemberProgress {
  readonly matchIndex: bigint;
  /** The leader has heard from the member recently. */
  readonly active: boolean;
  /** probe, replicate or snapshot. */
  readonly state: string;
  /** True if the member lacks entries that were committed some election timeouts ago. */
  readonly lagging?: true;
}

export interface MemberList {
  readonly header: AnswerHeader;
  readonly members: readonly Member[];
  readonly configurationIndex: bigint;
  /** A change is in progress, so two configurations are in force. */
  readonly joint: boolean;
  /** The configuration in force is committed. */
  readonly committed: boolean;
}

export type Role =
  "uninitialized" | "follower" | "pre-candidate" | "candidate" | "leader" | "learner" | "removed" | "unknown";

export interface ReplicaStatus {
  readonly header: AnswerHeader;
  readonly version: string;
  readonly name: string;
  readonly role: Role;
  readonly leaderClientUrl: string;
  readonly firstIndex: bigint;
  readonly lastIndex: bigint;
  readonly commitIndex: bigint;
  readonly appliedIndex: bigint;
  /** Entries up to this index are on disk in the store. */
  readonly durableAppliedIndex: bigint;
  readonly configurationIndex: bigint;
  readonly joint: boolean;
  readonly compactedRevision: bigint;
  readonly totalKeys: bigint;
  readonly storeBytesUsed: bigint;
  readonly storeBytesQuota: bigint;
  readonly logBytesUsed: bigint;
  readonly diskBytesAvailable: bigint;
  /**
   * The cluster version in force, which determines the available features. 0: the replica is not a member, or it is
   * older than cluster versions.
   */
  readonly clusterVersion: number;
  /** The newest cluster version that this replica supports. 0: it is older than cluster versions. */
  readonly clusterVersionSupported: number;
  /** The members that prevent the next cluster version, with their reasons. Empty if there are none. */
  readonly clusterVersionHeldBackBy: readonly string[];
  /** The ids of the other voters to which this member has no connection. Empty if the replica is older than this field. */
  readonly disconnectedVoters: readonly bigint[];
  /** Why the replica refuses writes or is not ready. Empty if it is healthy. */
  readonly problems: readonly string[];
}

export interface HashResult {
  readonly header: AnswerHeader;
  readonly hash: bigint;
  readonly revision: bigint;
  readonly compactedRevision: bigint;
  readonly appliedIndex: bigint;
}
