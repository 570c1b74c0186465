import type { FatalError } from "../errors.ts";
import type { StepBudget, StepTime } from "../mvcc/step-budget.ts";
import type {
  Configuration,
  Entry,
  HardState,
  IndexedConfiguration,
  LogStorage,
  MemberId,
  SnapshotMetadata,
} from "../raft/types.ts";
import type { KvBackend } from "./kv-backend.types.ts";
import type { Machine } from "./machine.types.ts";

/** The identity of the member on a disk. A disk belongs to one member of one cluster forever. */
export interface StorageIdentity {
  readonly memberId: MemberId;
  /** Undefined on a blank disk. A blank member never votes or campaigns (B1). */
  readonly clusterId: bigint | undefined;
  /** The number of starts on this disk, including this one. It is durable before anything is sent. */
  readonly incarnation: bigint;
  /** Index of the first configuration that contains this member, as reported by the leader (A8). */
  readonly joinedIndex: bigint | undefined;
  /** Index of the committed configuration that removed this member. If set, the member must send nothing. */
  readonly removedIndex: bigint | undefined;
}

/** Changes of the log that become durable together. */
export interface LogAppend {
  readonly hardState: HardState | undefined;
  /** Ascending without gaps. They replace the entries of the log from the first new index on. */
  readonly entries: readonly Entry[];
}

/** The durable state of this disk. Peers compare it to detect a disk that went back to an older state (B2). */
export interface DurablePosition {
  readonly term: bigint;
  readonly lastIndex: bigint;
  readonly commit: bigint;
}

export interface StorageUsage {
  /** Bytes of the pages in use, which count towards the quota. */
  readonly usedBytes: number;
  readonly fileBytes: number;
}

/** The durable log. Reads are synchronous and show exactly the durable state. */
export interface DurableLog extends LogStorage {
  /**
   * Resolves when the changes are durable, in the order of the calls. Changes that arrive during a commit share the
   * next one (group commit). A rejection is a FatalError that was also passed to `onFatal`.
   */
  append(append: LogAppend): Promise<void>;
  /**
   * Removes the entries up to and including `throughIndex`, which must not exceed the durable applied index. It does so
   * in bounded steps together with appends. Resolves when the last step is durable. A later call with a higher index
   * extends the compaction.
   */
  compact(throughIndex: bigint): Promise<void>;
  /** Empties the log, which then begins after the snapshot. The hard state is kept, but its commit index is raised. */
  reset(snapshot: { readonly index: bigint; readonly term: bigint }): Promise<void>;
  /** Sets the snapshot that `snapshot()` returns. */
  offerSnapshot(snapshot: SnapshotMetadata | undefined): void;
  durablePosition(): DurablePosition;
  /** Bytes of the entries after `index`: their data and a fixed overhead each. */
  bytesAfter(index: bigint): number;
  /** The lowest index after which there are at most this many bytes and entries. */
  indexLeaving(limits: { readonly entries: number; readonly bytes: number }): bigint;
  usage(): StorageUsage;
}

/** The durable store, as the state machine and the runtime use it. */
export interface DurableStore extends KvBackend {
  /** Verifies the next records. Throws FatalError corruptStore on damage. */
  scrubStep(budget: StepBudget): ScrubProgress;
  /**
   * Continues the search for missing and outdated records of `meta`, and returns whether a pass is complete. During a commit, the step is
   * postponed until the next commit begins. Throws FatalError corruptStore on damage.
   */
  checkMetaStep(budget: StepBudget): boolean;
  /** Reports damage that a reader has found, which ends the process. Returns the error to throw. */
  damaged(what: string): Error;
}

export interface ScrubProgress {
  readonly records: number;
  readonly bytes: number;
  /** Whether this step completed a pass over the whole store. */
  readonly passed: boolean;
}

/**
 * Whether a member may start.
 *
 * `ready`: start the core on the log. `needsSnapshot`: `store/` was lost or damaged and was set aside, and the log no
 * longer covers it. Term, vote and log are kept, but nothing can be applied. The core must not be started, so the
 * member does not vote, campaign or acknowledge. Fetch a snapshot at or above `minIndex` from any member and install
 * it. The log is kept if it contains the snapshot's last entry.
 */
export type StartState =
  | { readonly kind: "ready" }
  | {
      readonly kind: "needsSnapshot";
      readonly minIndex: bigint;
      /** The configuration at the last compaction of the log. Its members can provide a snapshot. */
      readonly configuration: IndexedConfiguration | undefined;
      readonly reason: string;
    };

/** A snapshot that can be sent. */
export interface SnapshotDescription {
  readonly snapshotId: string;
  readonly snapshot: SnapshotMetadata;
  readonly sizeBytes: number;
  /** SHA-256 of the whole file. */
  readonly checksum: Uint8Array;
}

export interface SnapshotChunk {
  readonly offset: number;
  readonly data: Uint8Array;
  /** crc32 of `data`. */
  readonly checksum: number;
}

/** Creates compacted copies of `store/`. There is one at a time, shared by all readers. */
export interface SnapshotSource {
  /**
   * Creates a copy at the durable applied index, or waits for the one in progress. The previous copy is removed when it
   * has no readers. Throws StorageError noSpace if the disk has no room.
   */
  create(): Promise<SnapshotDescription>;
  current(): SnapshotDescription | undefined;
  /**
   * Chunks from an offset to the end; undefined if that snapshot no longer exists. If its file is damaged or missing, the
   * copy is discarded, and the iteration throws StorageError badSnapshot.
   */
  read(snapshotId: string, offset: number): AsyncIterable<SnapshotChunk> | undefined;
  /**
   * Whether LMDB could not account for all pages of the store when it was copied. Its records are intact. The copy is
   * then made record by record, which takes longer.
   */
  readonly storeLeaksPages: boolean;
  /** Removes the copy when it has no readers. A newer copy also removes it. */
  discard(): Promise<void>;
}

/** Receives one snapshot at a time and writes it beside the store. A transfer can continue after a crash. */
export interface SnapshotSink {
  /**
   * Returns the offset at which the transfer continues; 0 for a new snapshot. Removes the remains of other snapshots.
   * After a restart the received part is read again, which takes minutes if it is large. `reading` is called meanwhile
   * and may throw to end that.
   */
  begin(description: SnapshotDescription, reading?: () => void): Promise<number>;
  /** Writes the next chunk. Throws StorageError badSnapshot on a gap or a wrong checksum. */
  write(chunk: SnapshotChunk): Promise<void>;
  /** Verifies the whole file. If it does not match the description, discards it and throws StorageError badSnapshot. */
  finish(): Promise<ReceivedSnapshot>;
  abort(): Promise<void>;
  /** Removes what was received and not installed. */
  discard(): Promise<void>;
}

export interface ReceivedSnapshot {
  readonly snapshotId: string;
  readonly snapshot: SnapshotMetadata;
  readonly path: string;
}

export type StorageErrorCode =
  | "noSpace"
  | "noResources"
  | "badSnapshot"
  | "wrongCluster"
  | "wrongMember"
  | "alreadyInitialized"
  | "notRemoved"
  | "closed";

/** An error that the caller can handle. The process continues. An error that ends it is a FatalError. */
export class StorageError extends Error {
  readonly code: StorageErrorCode;

  constructor(code: StorageErrorCode, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = "StorageError";
    this.code = code;
  }
}

/** The data of one member on one disk. */
export interface DataDirectory {
  readonly path: string;
  readonly identity: StorageIdentity;
  readonly start: StartState;
  readonly log: DurableLog;
  readonly store: DurableStore;
  readonly snapshots: SnapshotSource;
  readonly incoming: SnapshotSink;
  /** Repairs that were made at start, for the log. `noted` reports later ones. */
  readonly notes: readonly string[];

  /** Binds a blank disk to a cluster durably. Idempotent. Throws wrongCluster. */
  stampCluster(clusterId: bigint): Promise<void>;
  /** Stores the index of the first configuration that contains this member. */
  markJoined(index: bigint): Promise<void>;
  /**
   * Bootstraps a cluster of this member alone, in one transaction: the cluster id, the first configuration as the entry
   * at index 1 of term 1, and the hard state with term 1, a vote for itself and commit index 1. Idempotent for the same
   * id. Throws StorageError wrongCluster or alreadyInitialized.
   */
  bootstrap(clusterId: bigint, configuration: Uint8Array): Promise<void>;
  /**
   * Ends the process through `onFatal`. The next start sets the store aside and restores the state from the log or from
   * another member, as for a damaged store.
   */
  giveUpStore(why: string): void;
  /** Records that a leader lacks the entry that this member has committed at `index`. For a process that is about to end. */
  markAhead(index: bigint): void;
  /**
   * Returns the index that an earlier process of this member gave to `markAhead`, unless `commitIndex` is higher.
   * A higher commit index shows that a later leader had the marked entry.
   */
  aheadIndex(commitIndex: bigint): bigint | undefined;
  /**
   * Moves the log from `raft/` to segments in `log/` while it is in use. Afterwards a replica that does not know
   * segments refuses the directory (unknownFormat). Returns false if the log was moved before, or if the directory is
   * closed before the end. Throws StorageError noSpace if there is no room for both; nothing has changed then, and the
   * caller may retry.
   */
  moveLog(): Promise<boolean>;
  /** Records that the committed configuration at `index` removed this member. This cannot be undone. */
  markRemoved(index: bigint): Promise<void>;
  /**
   * Replaces the store by a received snapshot and makes the log fit it, like a start after a crash. Nothing may be
   * committed meanwhile. Reads show the old store until `swapped` is called, and the new one from within that call on.
   * Pinned views stay valid.
   */
  install(received: ReceivedSnapshot, swapped?: () => void): Promise<void>;
  /**
   * Moves the data of a removed member to `removed-<member id>/` and creates a new member id. A blank disk has no data
   * to keep and accepts any cluster. Throws StorageError wrongCluster, wrongMember or notRemoved. This object is
   * closed; use the returned one.
   */
  reset(request: ResetRequest): Promise<DataDirectory>;
  /** Waits for operations in progress, then closes the files and releases the lock. */
  close(): Promise<void>;
}

export interface ResetRequest {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  /** The index of the removal, if the member does not know that it was removed. */
  readonly removedIndex: bigint | undefined;
}

/** Faults that tests inject into storage. */
export interface StorageFaults {
  /** Called before a commit. It may reject (an I/O error) or never settle (a frozen disk). */
  beforeCommit?(environment: "raft" | "store" | "copy"): Promise<void>;
  /** Called between the steps of operations that must survive a kill. May throw or end the process. */
  atStep?(step: string): void;
  statfs?(path: string): Promise<{ readonly freeBytes: number; readonly totalBytes: number }>;
}

export interface OpenOptions {
  /** The system below storage. Default: the real one. */
  readonly machine?: Machine;
  /** Cryptographically random bytes for member ids, salts and snapshot ids. */
  readonly randomBytes: (size: number) => Uint8Array;
  readonly decodeConfiguration: (bytes: Uint8Array) => Configuration;
  /**
   * Called once with the error that ends the process: a failed or late commit, or damage found by a read. Nothing may
   * be sent, acknowledged or retried afterwards.
   */
  readonly onFatal: (error: FatalError) => void;
  /**
   * Whether a damaged store stays where it is, and the directory can't be opened. By default the store is set aside, because
   * a replica gets a new one. All pages of a store that is kept are checked first.
   */
  readonly keepsDamaged?: boolean;
  /** A longer commit ends the process. Default 30,000. */
  readonly commitDeadlineMs?: number;
  /** Bytes of recent entries that are kept in memory. Default 64 MiB. */
  readonly logCacheMaxBytes?: number;
  /**
   * Whether a new directory stores the log as segments in `log/` instead of tables in `raft/`. Existing directories
   * keep their format.
   */
  readonly segmentLog?: boolean;
  /** Size of a segment, which is only exceeded for a larger write. Default 16 MiB, or less on a small disk. */
  readonly logSegmentMaxBytes?: number;
  /** Called with changes after the start that belong to the `notes` of the directory. */
  readonly noted?: (note: string) => void;
  /** Called with the number of entries that became durable in one commit. */
  readonly logFlushed?: (entries: number) => void;
  /** Bytes of a snapshot chunk. Default 256 KiB. */
  readonly snapshotChunkBytes?: number;
  /** Space that stays free beside a snapshot, because log and store grow while it is written. Default 16 MiB. */
  readonly snapshotMarginBytes?: number;
  /** How long creating a snapshot may read records before other work gets its turn. */
  readonly snapshotStepTime?: StepTime;
  /** Calls back once after a delay. The returned function cancels. Default: setTimeout. */
  readonly after?: (delayMs: number, callback: () => void) => () => void;
  readonly faults?: StorageFaults;
}
