import type { StateHash } from "../apply/command.ts";
import type { WriteResult } from "../apply/operation.ts";
import type { Entry, ProposeResult } from "../raft/types.ts";
import { encodeWrites } from "./encode-writes.ts";
import type { RuntimeLimits } from "./limits.ts";
import { ReplicaError } from "./replica-api.ts";
import type { RequestStages } from "./request-stages.ts";
import { noMetrics, type RuntimeMetrics } from "./runtime-metrics.ts";
import {
  canBeResent,
  cutOffError,
  type QueuedWrite,
  tooLargeError,
  unknownOutcomeError,
  type WriteBatch,
  type WriteQueue,
} from "./write-queue.ts";
import { tracesOf } from "./write-trace.ts";
import { needsRoom } from "./write-unrefused.ts";
import { type WindowPlace, WriteWindow } from "./write-window.ts";

/** A proposed entry that is neither applied nor replaced yet. */
interface ProposedEntry {
  readonly term: bigint;
  readonly place: WindowPlace;
  readonly writes: readonly QueuedWrite[];
}

type Propose = (data: Uint8Array) => ProposeResult;

interface ProposalsParts {
  readonly queue: WriteQueue;
  readonly limits: RuntimeLimits;
  readonly wallMs: () => number;
  /** The cluster time; undefined if the cluster version has none. */
  readonly clusterTimeMs?: () => number | undefined;
  /** The reason to refuse puts; undefined if there is room for them. */
  readonly putRefusal?: () => ReplicaError | undefined;
  readonly comparableStateHash?: () => StateHash | undefined;
  readonly stages?: RequestStages;
  /** The clock of the deadlines. */
  readonly nowMs?: () => number;
  readonly metrics?: RuntimeMetrics;
}

/**
 * The writes that this leader has proposed. Calls that wait at the same time share an entry. A call is answered when
 * its entry is applied. If another leader's entry replaces it, it waits for the next leader. If its deadline passes in
 * between, its outcome is unknown (D9).
 */
export class Proposals {
  readonly #parts: ProposalsParts;
  readonly #queue: WriteQueue;
  /**
   * By index. There are several at one index if this member lost leadership and regained it: the older entry is no
   * longer in this log, but may be in another member's log and still be committed.
   */
  readonly #proposed = new Map<bigint, readonly ProposedEntry[]>();
  readonly #nowMs: () => number;
  readonly #metrics: RuntimeMetrics;
  readonly #window: WriteWindow;
  #comparedIndex = 0n;
  #appliedTerm = 0n;

  constructor(parts: ProposalsParts) {
    this.#parts = parts;
    const { queue, limits } = parts;
    this.#queue = queue;
    this.#window = new WriteWindow({
      queue,
      limits,
      targetBytes: limits.entryTargetBytes,
      batchesMax: Number.POSITIVE_INFINITY,
    });
    this.#nowMs = parts.nowMs ?? (() => 0);
    this.#metrics = parts.metrics ?? noMetrics;
  }

  /** The number of calls that wait to be proposed, and of entries that wait to be applied. */
  get pending(): number {
    return this.#queue.waiting + this.#proposed.size;
  }

  /** Proposes the waiting writes in as few entries as possible. If there is no room, the rest waits. */
  proposeWaiting(propose: Propose): void {
    for (;;) {
      const batch = this.#window.next(this.#nowMs());
      if (batch === undefined || !this.#propose(batch, propose)) return;
      this.#queue.take(batch);
    }
  }

  /** Writes may have waited here since another member led, and were not checked then (B11). */
  #withRoom(writes: readonly QueuedWrite[]): readonly QueuedWrite[] {
    const refusal = this.#parts.putRefusal?.();
    if (refusal === undefined) return writes;
    const isRefused = ({ operations }: QueuedWrite): boolean => operations.every(needsRoom);
    for (const write of writes) if (isRefused(write)) this.#queue.failed(write, refusal);
    return writes.filter((write) => !isRefused(write));
  }

  /** Returns false if the writes must wait. */
  #propose(batch: WriteBatch, propose: Propose): boolean {
    const waiting = this.#withRoom(batch.writes);
    if (waiting.length === 0) return true;
    const stateHash = this.#nextStateHash();
    const { wallMs, clusterTimeMs } = this.#parts;
    const header = { originTimeMs: wallMs(), clusterTimeMs: clusterTimeMs?.(), stateHash };
    const encoded = encodeWrites(this.#queue, waiting, header);
    if (encoded === undefined) return true;
    const { writes, operations, data } = encoded;
    const result = propose(data);
    if (!result.ok) {
      if (result.reason !== "too-large") return false;
      for (const write of writes) this.#queue.failed(write, tooLargeError(result.limit));
      return true;
    }
    if (stateHash !== undefined) this.#comparedIndex = stateHash.appliedIndex;
    const before = this.#proposed.get(result.index) ?? [];
    const place = this.#window.enter(batch, this.#nowMs());
    this.#proposed.set(result.index, [...before, { term: result.term, place, writes }]);
    this.#metrics.entryOperations.observe(operations.length);
    this.#metrics.entryBytes.observe(data.length);
    for (const write of writes) write.traces = tracesOf(write.requests);
    this.#parts.stages?.proposed(result.index, result.term, writes);
    return true;
  }

  /** Each state hash is proposed once. */
  #nextStateHash(): StateHash | undefined {
    const newest = this.#parts.comparableStateHash?.();
    return newest !== undefined && newest.appliedIndex > this.#comparedIndex ? newest : undefined;
  }

  /**
   * Called when an entry was applied. Answers its callers. Writes of other entries at this index were replaced and wait
   * for the next leader.
   */
  applied(entry: Entry, results: readonly WriteResult[], startMs = 0): void {
    const proposed = this.#proposed.get(entry.index);
    if (proposed === undefined) return;
    this.#remove(entry.index);
    for (const { term, place, writes } of proposed) {
      if (term === entry.term) {
        this.#metrics.commitDuration.observe((this.#nowMs() - place.sinceMs) / 1000);
        this.#window.completed(place, this.#nowMs());
        this.#parts.stages?.applied(entry, startMs, writes);
        this.#answerAll(writes, results);
      } else for (const write of writes) this.#queue.failed(write, replacedError());
    }
    this.#parts.stages?.settled(entry.index);
  }

  #remove(index: bigint): void {
    for (const { place } of this.#proposed.get(index)!) this.#window.leave(place, this.#nowMs());
    this.#proposed.delete(index);
  }

  #answerAll(writes: readonly QueuedWrite[], results: readonly WriteResult[]): void {
    let at = 0;
    for (const write of writes) {
      const end = at + write.operations.length;
      this.#queue.answer(write, writes.length === 1 ? results : results.slice(at, end));
      at = end;
    }
  }

  /**
   * Terms never decrease along a log, so entries of older terms after the applied index can't be committed any more. Their
   * writes wait for the next leader. An idle cluster might never reach their indexes.
   */
  dropOlderTerms(appliedIndex: bigint, appliedTerm: bigint): void {
    if (appliedTerm === this.#appliedTerm) return;
    this.#appliedTerm = appliedTerm;
    for (const [index, proposed] of this.#proposed) {
      // `skipped` handles entries that a snapshot covers, and `applied` those that share their index with a newer one.
      if (index <= appliedIndex || proposed.some(({ term }) => term >= appliedTerm)) continue;
      this.#remove(index);
      for (const write of proposed.flatMap(({ writes }) => writes))
        this.#queue.failed(write, replacedError());
      this.#parts.stages?.settled(index);
    }
  }

  /** A snapshot has replaced the log up to an index, so the outcome of writes proposed there is unknown. */
  skipped(throughIndex: bigint): void {
    this.#parts.stages?.skipped(throughIndex);
    for (const [index, proposed] of this.#proposed) {
      if (index > throughIndex) continue;
      this.#remove(index);
      for (const { writes } of proposed) {
        for (const write of writes) this.#queue.failed(write, unknownOutcomeError("the member fell behind"));
      }
    }
  }

  /** Fails writes at their deadline. A member that is cut off fails a write earlier if its caller can resend it. */
  expire(nowMs: number, isCutOff = false): void {
    for (const proposed of this.#proposed.values()) {
      for (const write of proposed.flatMap(({ writes }) => writes)) {
        if (write.settled) continue;
        if (write.deadlineMs <= nowMs) {
          this.#queue.missedDeadline(nowMs);
          this.#queue.failed(write, unknownOutcomeError("the deadline passed before it was committed"));
        } else if (isCutOff && canBeResent(write)) this.#queue.failed(write, cutOffError());
      }
    }
  }

  /** The replica stops, so the outcome of proposed writes stays unknown. */
  close(): void {
    for (const { writes } of [...this.#proposed.values()].flat()) {
      for (const write of writes)
        this.#queue.failed(write, unknownOutcomeError("the replica stopped before it was committed"));
    }
    this.#proposed.clear();
  }
}

function replacedError(): ReplicaError {
  const message = "leadership was lost before the write was committed; it was not applied";
  return new ReplicaError("not-leader", message, { outcome: "not-applied" });
}
