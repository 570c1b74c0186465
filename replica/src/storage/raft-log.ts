import { assert } from "../assert.ts";
import type { Entry, HardState, InitialState, SnapshotMetadata } from "../raft/types.ts";
import { LogCache } from "./log-cache.ts";
import type { LogMedium } from "./log-medium.types.ts";
import { type LogPoint, PendingWrite } from "./log-pending.ts";
import { entryBytes } from "./log-record.ts";
import { earlier, type LogBounds, later } from "./log-state.ts";
import type { DurableLog, DurablePosition, LogAppend, StorageIdentity, StorageUsage } from "./types.ts";

/** The durable state of `store/`, which the log needs when the core starts and before it compacts. */
export interface DurableApplied {
  readonly initial: () => Omit<InitialState, "hardState">;
  /** The durable applied index, and the encoded configuration in force there. */
  readonly applied: () => {
    readonly index: bigint;
    readonly configurationIndex: bigint;
    readonly configuration: Uint8Array;
  };
}

export interface RaftLogOptions {
  readonly medium: LogMedium;
  readonly bounds: LogBounds;
  readonly identity: StorageIdentity;
  readonly cacheMaxBytes: number;
  readonly durableApplied: DurableApplied;
  /** Called with the number of entries that became durable in one commit. */
  readonly onFlushed?: ((entries: number) => void) | undefined;
  /** Called after a compaction, to record the values that must never decrease. */
  readonly onCompacted: () => Promise<void>;
}

/**
 * The log on a medium. One commit is in progress at a time; changes that arrive meanwhile share the next one. Reads
 * show only durable changes.
 */
export class RaftLog implements DurableLog {
  readonly #options: RaftLogOptions;
  #medium: LogMedium;
  readonly #cache: LogCache;
  #bounds: LogBounds;
  #identity: StorageIdentity;
  /** The values after all requested changes are durable. */
  #nextIdentity: StorageIdentity;
  #nextHardState: HardState;
  #pending = new PendingWrite();
  /** The changes in the commit in progress. */
  #underWay: PendingWrite | undefined;
  /** Reset in the same step in which the last commit ends. Otherwise a write that arrives in between would be lost. */
  #busy = false;
  #writing: Promise<void> = Promise.resolve();
  #snapshot: SnapshotMetadata | undefined;
  #compaction: { through: bigint; waiters: PendingWrite } | undefined;
  /** Runs between two commits. */
  #replacement: (() => Promise<void>) | undefined;

  constructor(options: RaftLogOptions) {
    this.#options = options;
    this.#medium = options.medium;
    this.#bounds = options.bounds;
    this.#identity = options.identity;
    this.#nextIdentity = options.identity;
    this.#nextHardState = options.bounds.hardState;
    this.#cache = new LogCache(options.cacheMaxBytes);
    this.#cache.clear(options.bounds.lastIndex + 1n);
  }

  get identity(): StorageIdentity {
    return this.#identity;
  }

  get bounds(): LogBounds {
    return this.#bounds;
  }

  /** The bounds of an empty log that begins where this one begins. */
  get emptyBounds(): LogBounds {
    const { hardState, baseIndex, baseTerm, basePosition } = this.#bounds;
    const last = { lastIndex: baseIndex, lastTerm: baseTerm, lastPosition: basePosition };
    return { hardState, baseIndex, baseTerm, basePosition, ...last };
  }

  initialState(): InitialState {
    const { appliedIndex, configuration } = this.#options.durableApplied.initial();
    const { hardState, baseIndex } = this.#bounds;
    assert(
      appliedIndex >= baseIndex,
      "the log does not reach back to the store's applied index: install a snapshot first",
    );
    // After a crash between the installation of a snapshot and the reset of the log, the commit index is behind.
    const commit = later(hardState.commit, appliedIndex);
    return { hardState: { ...hardState, commit }, configuration, appliedIndex };
  }

  firstIndex(): bigint {
    return this.#bounds.baseIndex + 1n;
  }

  lastIndex(): bigint {
    return this.#bounds.lastIndex;
  }

  term(index: bigint): bigint | undefined {
    const { baseIndex, baseTerm, lastIndex, lastTerm } = this.#bounds;
    if (index < baseIndex || index > lastIndex) return undefined;
    if (index === lastIndex) return lastTerm;
    if (index === baseIndex) return baseTerm;
    return this.#cache.at(index)?.term ?? this.#medium.mark(index).term;
  }

  entries(low: bigint, high: bigint, maxBytes: number): Entry[] {
    const { baseIndex, lastIndex } = this.#bounds;
    assert(low > baseIndex, `entries from ${low} are compacted, the log begins after ${baseIndex}`);
    assert(low < high && high <= lastIndex + 1n, `entries [${low}, ${high}) reach beyond ${lastIndex}`);
    const found: Entry[] = [];
    let bytes = 0;
    while (low < high) {
      const cached = this.#cache.at(low);
      const run = cached ? [cached] : this.#medium.read(low, high, maxBytes - bytes);
      for (const entry of run) {
        bytes += entry.data.byteLength;
        if (found.length > 0 && bytes > maxBytes) return found;
        found.push(entry);
      }
      // Another entry of this size would be read, verified and discarded.
      if (!cached && bytes + run.at(-1)!.data.byteLength > maxBytes) return found;
      low += BigInt(run.length);
    }
    return found;
  }

  snapshot(): SnapshotMetadata | undefined {
    return this.#snapshot;
  }

  offerSnapshot(snapshot: SnapshotMetadata | undefined): void {
    this.#snapshot = snapshot;
  }

  durablePosition(): DurablePosition {
    const { hardState, lastIndex } = this.#bounds;
    return { term: hardState.term, lastIndex, commit: hardState.commit };
  }

  bytesAfter(index: bigint): number {
    const { baseIndex, lastIndex, lastPosition } = this.#bounds;
    if (index >= lastIndex) return 0;
    return Number(lastPosition - this.#position(later(index, baseIndex)));
  }

  indexLeaving(limits: { readonly entries: number; readonly bytes: number }): bigint {
    const { baseIndex, lastIndex } = this.#bounds;
    let low = later(lastIndex - BigInt(limits.entries), baseIndex);
    let high = lastIndex;
    if (this.bytesAfter(low) <= limits.bytes) return low;
    while (low < high) {
      const middle = (low + high) / 2n;
      if (this.bytesAfter(middle) > limits.bytes) low = middle + 1n;
      else high = middle;
    }
    return low;
  }

  usage(): StorageUsage {
    return this.#medium.usage();
  }

  /** Fills the cache with the newest entries, up to `maxBytes`, and thereby verifies them. */
  warm(maxBytes: number): void {
    const first = this.indexLeaving({ entries: 1_000_000, bytes: maxBytes }) + 1n;
    this.#cache.clear(first);
    const end = this.#bounds.lastIndex + 1n;
    for (let index = first; index < end;) {
      const run = this.#medium.read(index, end, maxBytes);
      for (const entry of run) this.#cache.push(entry);
      index += BigInt(run.length);
    }
  }

  #position(index: bigint): bigint {
    const { baseIndex, basePosition, lastIndex, lastPosition } = this.#bounds;
    if (index === baseIndex) return basePosition;
    return index === lastIndex ? lastPosition : this.#medium.mark(index).position;
  }

  append(append: LogAppend): Promise<void> {
    if (!append.hardState && append.entries.length === 0) return this.#settled();
    if (append.hardState) this.#goForward(append.hardState);
    return this.#enqueue((pending) => pending.append(append));
  }

  reset(point: LogPoint): Promise<void> {
    return this.#enqueue((pending) => pending.reset(point));
  }

  /** Writes a changed identity, in the same transaction as `append` if given. */
  writeIdentity(change: Partial<StorageIdentity>, append?: LogAppend): Promise<void> {
    if (append?.hardState) this.#goForward(append.hardState);
    const identity = { ...this.#nextIdentity, ...change };
    this.#nextIdentity = identity;
    return this.#enqueue((pending) => {
      pending.identity = identity;
      if (append) pending.append(append);
    });
  }

  /**
   * Term and commit index never decrease, and a member votes once in a term (B1). A core that violates this is broken.
   */
  #goForward(next: HardState): void {
    const { term, vote, commit } = this.#nextHardState;
    assert(next.term >= term, `the term goes back from ${term} to ${next.term}`);
    assert(next.commit >= commit, `the commit index goes back from ${commit} to ${next.commit}`);
    assert(next.term > term || vote === 0n || next.vote === vote, `a second vote in term ${term}`);
    this.#nextHardState = next;
  }

  #enqueue(change: (pending: PendingWrite) => void): Promise<void> {
    const { failure } = this.#medium;
    if (failure) return Promise.reject(failure);
    change(this.#pending);
    const done = this.#pending.settled();
    this.#startWriting();
    return done;
  }

  /** Resolves when all changes requested so far are durable, without a commit of its own. */
  #settled(): Promise<void> {
    const { failure } = this.#medium;
    if (failure) return Promise.reject(failure);
    const newest = this.#pending.empty ? this.#underWay : this.#pending;
    return newest?.settled() ?? Promise.resolve();
  }

  compact(throughIndex: bigint): Promise<void> {
    const { applied } = this.#options.durableApplied;
    const { index, configurationIndex, configuration } = applied();
    assert(
      throughIndex <= index,
      `compaction through ${throughIndex} goes beyond ${index}, which is applied`,
    );
    // A leader may apply entries that are durable on a majority before its own write of them is complete.
    const through = earlier(throughIndex, this.#bounds.lastIndex);
    if (through <= this.#bounds.baseIndex) return Promise.resolve();
    this.#compaction ??= { through, waiters: new PendingWrite() };
    const compaction = this.#compaction;
    compaction.through = later(compaction.through, through);
    this.#pending.baseConfiguration = { index: configurationIndex, configuration };
    const done = compaction.waiters.settled();
    this.#startWriting();
    return done;
  }

  /**
   * Switches to the medium that `replace` returns, which must have the same contents. No commit runs meanwhile; reads
   * continue.
   */
  replaceMedium(replace: () => Promise<LogMedium>): Promise<void> {
    assert(this.#replacement === undefined, "two media for one log");
    return new Promise((resolve, reject) => {
      this.#replacement = async () => {
        const old = this.#medium;
        try {
          this.#medium = await replace();
          await old.close();
          resolve();
        } catch (error) {
          reject(error);
        }
      };
      this.#startWriting();
    });
  }

  async #replace(replacement: () => Promise<void>): Promise<void> {
    await replacement();
    this.#replacement = undefined;
  }

  #startWriting(): void {
    if (this.#busy) return;
    this.#busy = true;
    this.#writing = this.#write();
  }

  /** Resolves when no commit is in progress. Used for closing. */
  async idle(): Promise<void> {
    while (this.#busy) await this.#writing;
  }

  close(): Promise<void> {
    return this.#medium.close();
  }

  async #write(): Promise<void> {
    while (!this.#pending.empty || this.#compaction || this.#replacement) {
      if (this.#replacement) await this.#replace(this.#replacement);
      if (this.#pending.empty && !this.#compaction) continue;
      const pending = this.#pending;
      const compaction = this.#compaction;
      this.#pending = new PendingWrite();
      this.#underWay = pending;
      try {
        const next = this.#nextBounds(pending);
        const change = { pending, before: this.#bounds, next };
        await this.#medium.commit(change);
        this.#medium.adopt(change);
        this.#show(pending, next);
        if (pending.entries.length > 0) this.#options.onFlushed?.(pending.entries.length);
      } catch (error) {
        this.#underWay = undefined;
        this.#abandon([pending, this.#pending, ...(compaction ? [compaction.waiters] : [])], error);
        break;
      }
      if (compaction && this.#bounds.baseIndex >= compaction.through) this.#endCompaction(compaction.waiters);
      this.#underWay = undefined;
      pending.settle();
    }
    this.#busy = false;
  }

  #endCompaction(waiters: PendingWrite): void {
    this.#compaction = undefined;
    this.#options.onCompacted().then(
      () => waiters.settle(),
      (error: unknown) => waiters.settle(error),
    );
  }

  #abandon(writes: readonly PendingWrite[], error: unknown): void {
    this.#pending = new PendingWrite();
    this.#compaction = undefined;
    for (const write of writes) write.settle(error);
  }

  #nextBounds(pending: PendingWrite): LogBounds {
    let next = this.#bounds;
    if (pending.resetTo) {
      const { index, term } = pending.resetTo;
      const position = next.lastPosition;
      next = {
        hardState: next.hardState,
        baseIndex: index,
        baseTerm: term,
        basePosition: position,
        lastIndex: index,
        lastTerm: term,
        lastPosition: position,
      };
    }
    const first = pending.entries[0];
    if (first) {
      const { baseIndex, lastIndex } = next;
      assert(first.index > baseIndex && first.index <= lastIndex + 1n, `a gap before index ${first.index}`);
      let position = pending.resetTo ? next.basePosition : this.#position(first.index - 1n);
      for (const entry of pending.entries) position += BigInt(entryBytes(entry));
      const last = pending.entries.at(-1)!;
      next = { ...next, lastIndex: last.index, lastTerm: last.term, lastPosition: position };
    }
    next = { ...next, hardState: hardStateAfter(pending, next) };
    return this.#compactedBounds(pending, next);
  }

  #compactedBounds(pending: PendingWrite, next: LogBounds): LogBounds {
    const wanted = this.#compaction?.through;
    if (wanted === undefined || pending.resetTo) return next;
    // Entries that this commit replaces are removed by the next one.
    const first = pending.entries[0];
    const through = first ? earlier(wanted, first.index - 1n) : wanted;
    if (through <= next.baseIndex) return next;
    const step = next.baseIndex + BigInt(this.#medium.compactionStepEntries);
    const baseIndex = earlier(step, through);
    const { term, position } = this.#medium.mark(baseIndex);
    return { ...next, baseIndex, baseTerm: term, basePosition: position };
  }

  /** The commit is durable, so reads show it from now on. */
  #show(pending: PendingWrite, next: LogBounds): void {
    this.#bounds = next;
    if (pending.identity) this.#identity = pending.identity;
    if (pending.resetTo) this.#cache.clear(pending.resetTo.index + 1n);
    const first = pending.entries[0];
    if (first) this.#cache.truncateFrom(first.index);
    for (const entry of pending.entries) this.#cache.push(entry);
    this.#cache.dropThrough(next.baseIndex);
  }
}

function hardStateAfter({ hardState: asked }: PendingWrite, next: LogBounds): HardState {
  const hardState = asked ?? next.hardState;
  // All entries that a snapshot covers are committed.
  return { ...hardState, commit: later(hardState.commit, next.baseIndex) };
}
