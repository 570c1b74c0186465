import { DELETE_STEP_MAX_KEYS } from "../mvcc/limits.ts";

/** Limits of the runtime that are not settings. */
export const limits = {
  tickMs: 10,
  /**
   * Most missed ticks that are made up for after the process was suspended, in addition to those that the loop slept on
   * purpose. A former leader must not rush through its timeouts.
   */
  catchUpMaxTicks: 3,
  /** Most bytes of entries in one message to a follower, unless one entry is larger. A reset loses the message that is arriving. */
  appendMaxBytes: 256 * 1024,
  /** Most messages and bytes in flight to a follower. */
  inflightMaxMessages: 128,
  inflightMaxBytes: 16 * 1024 * 1024,
  /** Most bytes of entries that are proposed and not committed. */
  uncommittedMaxBytes: 64 * 1024 * 1024,
  /**
   * Further writes wait while this many bytes are proposed and not applied. The log can be faster than the store, and callers
   * whose writes have timed out send new ones.
   */
  unappliedMaxBytes: 64 * 1024 * 1024,
  /** Below that, the bytes in progress are limited to those that were completed in this time, but not to less than the minimum. */
  writeWindowMs: 1000,
  writeWindowMinBytes: 4 * 1024 * 1024,
  /** The window shrinks if batches take longer because they wait for others. A renewal must keep a lease of 5 s. */
  writeDelayMaxMs: 2500,
  /** When writes in progress take this long, renewals and small writes pass the others that wait. */
  passingAfterMs: 100,
  smallWriteMaxBytes: 4096,
  /** For each of these two lanes: the target size of a batch, and most batches and bytes in progress. */
  passingTargetBytes: 64 * 1024,
  passingBatchesMax: 32,
  passingMaxBytes: 256 * 1024,
  /** The queue of writes counts as overloaded for this long after a write has expired in its backlog. */
  overloadLastsMs: 5000,
  /** Most bytes of committed entries that are handed out at once. */
  committedMaxBytes: 4 * 1024 * 1024,
  /** Most read-index requests that wait on the leader. */
  pendingReadsMax: 10_000,
  /** Most peers whose durable positions are remembered, to detect a disk that lost data. */
  rememberedPeersMax: 64,
  /** A disk counts as refused for this long after the last refusal by a peer. Members connect every second. */
  diskRefusalMs: 10_000,
  /** The address in the configuration is updated after a member was reachable at another address for this long. */
  movedPeerMs: 5000,
  /** Most callers outside of the known configuration that are answered. */
  callersMax: 16,
  /**
   * Deadline of the read by which a member checks whether it has caught up. A longer election timeout takes its place,
   * because the read needs two round trips between members.
   */
  catchUpAskMs: 1000,
  /** How long a member that catches up or has a stalled disk waits to apply a forwarded write before it answers. */
  catchUpWriteWaitMs: 1000,
  /** Election timeouts that a change of the voters waits for its majority to catch up. */
  catchUpTimeouts: 2,
  /** The newest cluster version follows soon after the last older replica has left. Writes that need it wait for it. */
  clusterVersionWaitMs: 2000,
  clusterVersionCheckMs: 10,
  /** How long a new member may take to report which cluster versions it supports. */
  newcomerAskMs: 2000,
  /**
   * A member is not ready after this many election timeouts without a leader that it can reach, so that an election
   * does not affect readiness.
   */
  cutOffTimeouts: 3,
  /** A member is not ready when a committed entry has not arrived after this many election timeouts. */
  lagTimeouts: 5,
  /** A member reports a problem when writes have waited for this many election timeouts, and nothing was committed. */
  stalledCommitTimeouts: 5,
  /** Forwarded writes end at their deadlines. The problem outlasts a pause of this many election timeouts before the next one. */
  waitingWriteRememberedTimeouts: 10,
  /** Time between two compactions that the leader proposes. */
  compactionEveryMs: 10_000,
  /** Number of revision samples, spread over the seconds of history that are kept. */
  compactionSamplesMax: 100,
  /** Pause before a write is sent to another leader. */
  leaderRetryMs: 50,
  /** A replica that stops waits this long for calls in progress, and for watches that have a part of a revision. */
  drainMaxMs: 5000,
  /** Records of the store that are verified in one step. */
  scrubMaxRecords: 500,
  scrubMaxBytes: 512 * 1024,
  /** A step that compares records also ends after this time, because each comparison may have to wait for the disk. */
  crossCheckMaxMs: 2,
  /** On a disk with little space, the log keeps this fraction of its bytes. */
  tightLogShare: 8,
  /**
   * A leader on a full disk transfers its leadership at most this often. If all disks are full, one member must stay
   * leader and serve deletes.
   */
  fullHandOverMs: 60_000,
  /**
   * Election timeouts that a write to the leader's own disk may take before it transfers its leadership. No writer
   * waits for two.
   */
  stalledWriteTimeouts: 1.5,
  /** Members move their logs at random times within this period, so that they don't all copy at once. */
  moveLogSpreadMs: 10_000,
  /** Pause before the move of the log is retried, if the disk had no room for both copies. */
  moveLogRetryMs: 60_000,
  /** Time between two checks of log, snapshots and disk. */
  housekeepingMs: 500,
  /** The disk is checked early after this fraction of its remaining space was written to the log. */
  diskCheckShare: 1 / 8,
  /** Fewer bytes than this never cause an early check. */
  diskCheckMinBytes: 256 * 1024,
  /** One flush writes at most about this fraction of the free disk space to the store. */
  flushDiskShare: 1 / 8,
  /** Target size of a proposed entry, which many small writes share. */
  entryTargetBytes: 512 * 1024,
  /**
   * Most bytes of an entry, whatever the settings. With the fields of its message it must fit into a frame of 64 MiB, the
   * most that a member of any version accepts. A larger entry would never be replicated, and would block all later ones.
   */
  entryMaxBytes: 64 * 1024 * 1024 - 256,
  /** Most operations in one entry. */
  entryMaxOperations: 4096,
  /** Most bytes of writes that wait to be proposed. */
  proposalQueueMaxBytes: 64 * 1024 * 1024,
  /** Most log writes in progress while further entries may be proposed. */
  appendsUnderWayMax: 2,
  /** Most read-index requests in progress on one member. */
  readRequestsMax: 8,
  /** Most reads that wait for a read index or for a revision. */
  readsWaitingMax: 100_000,
  /** After reads of this many bytes, further reads wait for the next turn of the loop. */
  readTurnMaxBytes: 4 * 1024 * 1024,
  /** The same after reads have taken this time. */
  readTurnMaxMs: 20,
  /** Large reads wait while unsent responses take this share of the bytes in progress. */
  readMemoryShare: 3 / 4,
  /** Above this share, small reads wait too. The rest is for writes and leases. */
  smallReadMemoryShare: 15 / 16,
  /** A read is small if its keys and values need at most this much memory. */
  smallReadMaxBytes: 64 * 1024,
  /** Large reads wait while the first steps of waiting ranges take this share. */
  waitingRangesShare: 1 / 8,
  /** Most long range reads that run at once. A read is long if it needs more than one turn of the loop. */
  longRangesMax: 4,
  /** An entry that takes longer to apply is logged. */
  slowApplyMs: 100,
  /** Bytes of entries that are applied in one turn of the loop. */
  applyTurnMaxBytes: 1024 * 1024,
  /** No further entry is applied in a turn after this time. An entry that takes longer continues in the next turn. */
  applyTurnMaxMs: 100,
  /** Keys of a long range delete or a lease that are deleted in one turn. */
  deleteStepMaxKeys: DELETE_STEP_MAX_KEYS,
  /** Keys that one synchronous step of a range read, hash or compaction visits. */
  scanStepMaxKeys: 1000,
  /** A step of a range read, hash, backup, snapshot, scrub or compaction also ends after this time. Several of them may share a turn. */
  scanStepMaxMs: 25,
  /** Records of compacted history that one flush removes, in addition to those that make up for new writes. */
  flushMaxRemovals: 4000,
  /** That number at the start of a compaction, and on the slowest disks. */
  flushMinRemovals: 32,
  /** The time that removals may add to a flush. Writes to the log can wait as long. */
  removalExtraMs: 200,
  /** Applied changes that a flush may contain when a member begins to catch up, and on the slowest disks. */
  flushMinBytes: 1024 * 1024,
  /** The time that more changes may add to a flush. */
  flushExtraMs: 2000,
  /** Flushes that take more than this fraction of the disk deadline are made smaller. */
  flushDeadlineShare: 1 / 3,
  /** Disk space that the removal of one record may need at first, because the store copies each page that it changes. */
  removalBytes: 4096,
  /** While compacted history is being removed, the flush interval is at most this long. */
  removalFlushMaxMs: 200,
  scanStepMaxBytes: 1024 * 1024,
  /** Changes that one step of a backup reads. Other calls wait meanwhile. */
  backupStepMaxKeys: 256,
  backupStepMaxBytes: 256 * 1024,
  /** Changes that one step passes to watches, counted for each watch that receives them. */
  watchStepMaxRecords: 10_000,
  watchStepMaxBytes: 4 * 1024 * 1024,
  watchStepMaxMs: 100,
  /** A revision with more bytes is sent in several messages. */
  watchMessageMaxBytes: 1024 * 1024,
  /** Bytes of events that wait for one caller, and for all callers together. */
  watchStreamMaxBytes: 1024 * 1024,
  watchStreamsMaxBytes: 128 * 1024 * 1024,
  /** After streams have taken this many bytes of events, the others wait for the next turn of the loop. */
  watchTurnMaxBytes: 2 * 1024 * 1024,
  /** A message up to this size never waits for memory. */
  watchSmallMessageMaxBytes: 32 * 1024,
  /** Bytes by which unsent messages together may exceed their streams' shares of `watchStreamsMaxBytes`. */
  watchExcessMaxBytes: 32 * 1024 * 1024,
  /** After this time, an unsent message no longer delays others. */
  watchExcessMaxMs: 1000,
  /**
   * An interactive stream is sent a larger revision in several messages, because one revision may delete any number of
   * keys. 16 MiB are about 67,000 deleted keys, take about 40 MiB of memory, and need a tenth of a second to encode, which
   * blocks Raft. The first limit is for one stream. The second is for all streams together, though each may have one
   * revision of `watchMessageMaxBytes`.
   */
  watchRevisionMaxBytes: 16 * 1024 * 1024,
  watchRevisionsMaxBytes: 256 * 1024 * 1024,
  /**
   * This many streams at once may exceed their share of `watchRevisionsMaxBytes`. The others wait for their turn. A
   * message that is being sent counts as its fraction of `watchRevisionMaxBytes`.
   */
  watchLargeStreamsMax: 4,
  /** If none of those streams finishes its revision in this time, the others get theirs in parts. */
  watchLargeStallMaxMs: 10_000,
  /** Removed members that lag behind are kept as peers for this long. */
  leaverMaxMs: 30_000,
  /** Entries that stay in the log below the durable applied index. */
  compactionMarginEntries: 128n,
  /** Most bytes of operations in one forwarded command. */
  forwardTargetBytes: 512 * 1024,
  /** Most forwarded commands in progress to the leader. */
  forwardsUnderWayMax: 8,
  /** After this many missed heartbeats no writes are forwarded to the leader. An election takes at least five. */
  silentHeartbeats: 3,
  /**
   * A former leader may answer forwarded writes for this long. It answers when it learns that they were committed,
   * which can take more than a second on a busy machine. A leader that was silent before its replacement gets no such
   * time.
   */
  formerLeaderAnswerMs: 3000,
  /**
   * While there are leases, the cluster time is recorded at least this often. Another leader misses at most this much.
   */
  clusterTimeSavedMs: 10_000,
  /** Most leases and sessions that one entry ends. */
  expiriesMax: 256,
  /** A member without its store requests a snapshot from another peer this often. */
  recoveryAskMs: 2000,
  /** All members must be healthy for this long before a leader has its own store fetched again. */
  storeRenewalMs: 30_000,
  /**
   * A follower that fetches nothing of an offered snapshot for this long receives a new offer, and may accept another
   * one.
   */
  snapshotStalledMs: 20_000,
  /** Pause after a snapshot could not be created or fetched. */
  snapshotRetryMs: 1000,
  /** Attempts to fetch a snapshot without any progress before the leader must offer it again. */
  snapshotFetchAttemptsMax: 5,
} as const;

/** Simulations use smaller values for some of them. */
export type RuntimeLimits = {
  readonly [Name in keyof typeof limits]: (typeof limits)[Name] extends bigint ? bigint : number;
};
