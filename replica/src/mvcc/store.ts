import { assert } from "../assert.ts";
import type { KvReader } from "../storage/kv-backend.types.ts";
import { NO_BYTES } from "./bytes.ts";
import type {
  ChangeRefusal,
  ChangeRefused,
  CompactApplied,
  DeleteApplied,
  DeleteChange,
  PutApplied,
  PutChange,
} from "./changes.ts";
import type { CompactionBudget } from "./compaction.ts";
import { CompactionProgress } from "./compaction-progress.ts";
import { CrossCheck } from "./cross-check.ts";
import { firstKeys, type LiveKey, previousValues } from "./deleted-keys.ts";
import { DetachedKeys } from "./detached-keys.ts";
import type { EventVisitor } from "./event-run.ts";
import { RollingHash, xxh32 } from "./hash.ts";
import { chainAfter, DELETED, KeyState, type Life, type Revision } from "./history.ts";
import { HistoryHash } from "./history-hash.ts";
import { HistoryRecords, keyValueOf } from "./history-records.ts";
import { LeaseKeys } from "./lease-keys.ts";
import { DELETE_MAX_KEYS, STATE_CACHE_MAX_BYTES } from "./limits.ts";
import { decodeHistoryMeta, EMPTY_HISTORY, encodeHistoryMeta, HISTORY_META_KEY } from "./meta.ts";
import type { FrozenBatch, Overlay } from "./overlay.ts";
import { readRange, scanEnd } from "./range.ts";
import { decodeEvent, decodeState, type EventRecord } from "./records.ts";
import type { KeySlot } from "./slot-cache.ts";
import { StateFilter } from "./state-filter.ts";
import type { StepTimer } from "./step-budget.ts";
import type { KeyRange, KeyValue, RangeQuery, RangeStep, RevisionRefusal } from "./types.ts";

/** Revisions are numbers internally. With a million changes per second they last 285 years. */
const REVISION_MAX = Number.MAX_SAFE_INTEGER;

/** A change with the revision that it had in another store. */
export interface AdoptedChange extends Revision, Life {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface StoreOptions {
  readonly cacheMaxBytes?: number;
}

/**
 * Keys and their history at revisions, like etcd's mvcc store. There is one counter for the whole store. Every change
 * has the next *main* revision, and its keys have sub revisions from 0 on. An empty store has revision 1.
 *
 * Everything is synchronous. Changes go to the overlay, and `freeze` returns the batch to commit.
 */
export class Store {
  readonly leaseKeys: LeaseKeys;
  readonly crossCheck: CrossCheck;
  readonly #records: HistoryRecords;
  readonly #hash: RollingHash;
  #revision: number;
  #liveKeys: number;
  readonly #compaction: CompactionProgress;
  /** The next revision within an unfinished change. */
  #open: Revision | undefined;
  /** Whether the open revision takes several turns. Reads then don't see its changes. */
  #isOpenHidden: boolean;
  readonly #detached = new DetachedKeys((sub) => this.#records.event(this.#open!.main, sub).key);

  /** Whether a change that was adopted has replaced an earlier one. */
  #hasReplaced = false;

  /** Whether the revision was raised or compacted since the last batch. Neither writes anything to the overlay. */
  #hasNewCounters = false;

  /** Continues from the state of `backend`, of which it reads one record. Throws UnknownFormatError. */
  constructor(backend: KvReader, options: StoreOptions = {}) {
    const record = backend.get("meta", HISTORY_META_KEY);
    const meta = record === undefined ? EMPTY_HISTORY : decodeHistoryMeta(record);
    this.#records = new HistoryRecords(backend, options.cacheMaxBytes ?? STATE_CACHE_MAX_BYTES);
    this.#hash = new RollingHash(meta.hash);
    this.#revision = meta.revision;
    this.#liveKeys = meta.liveKeys;
    this.#compaction = new CompactionProgress(meta);
    this.#open = meta.open;
    this.#isOpenHidden = meta.open !== undefined;
    this.leaseKeys = new LeaseKeys(this.overlay, this.#detached);
    this.crossCheck = new CrossCheck(this.#records, () => ({
      revision: this.#open?.main ?? this.#revision,
      compacted: this.#compaction.through,
      liveKeys: this.#liveKeys,
    }));
  }

  /** The revision of the newest change. */
  get revision(): bigint {
    return BigInt(this.#revision);
  }

  /** Reads below this revision are refused. 0n if nothing was compacted. */
  get compactedRevision(): bigint {
    return BigInt(this.#compaction.through);
  }

  /** The number of existing keys. */
  get totalKeys(): number {
    return this.#liveKeys;
  }

  /** The hash of everything that was applied. It is equal on members that applied the same entries (B14). */
  get rollingHash(): bigint {
    return this.#hash.value;
  }

  get overlay(): Overlay {
    return this.#records.overlay;
  }

  /** Whether anything has changed since the last batch was frozen. */
  get isChanged(): boolean {
    return this.#hasNewCounters || this.overlay.activeBytes > 0;
  }

  /** Adds a log entry to the rolling hash. `data` is for an entry that changes no keys. */
  mixEntry(index: bigint, term: bigint, data: Uint8Array = NO_BYTES): void {
    this.#hash.mixPosition(Number(index), Number(term & 0xffff_ffffn));
    this.mixData(data);
  }

  /** Adds replicated state other than keys to the rolling hash. */
  mixData(data: Uint8Array): void {
    if (data.length > 0) this.#hash.mix(xxh32(data, 0, data.length, 0));
  }

  /** All changes until `closeRevision` share one revision. Reads see them at once, unless the revision is hidden. */
  openRevision(): void {
    if (this.#open === undefined) {
      assert(this.#revision < REVISION_MAX, "revisions are exhausted");
      this.#open = { main: this.#revision + 1, sub: 0 };
    }
    this.#isOpenHidden = false;
  }

  /**
   * The open revision continues in another turn, possibly after a restart. Until then reads see none of its changes.
   */
  hideOpenRevision(): void {
    this.#isOpenHidden = true;
  }

  /** Returns the revision of the changes since `openRevision`, or the store's revision if there were none. */
  closeRevision(): bigint {
    assert(this.#open !== undefined, "only an open revision is closed");
    if (this.#open.sub > 0) this.#revision = this.#open.main;
    this.#open = undefined;
    this.#detached.clear();
    return this.revision;
  }

  /** The next change has a revision above this one. */
  raiseRevision(revision: bigint): void {
    assert(revision <= BigInt(REVISION_MAX), "revisions are exhausted");
    this.#revision = Math.max(this.#revision, Number(revision));
    this.#hasNewCounters = true;
  }

  /**
   * Takes over a change of another store with its revision. The changes of a full copy come first, in the order of their
   * revisions, and then all later ones. Compaction then has to begin only at the first change that replaced another.
   * @param isNew the key has no earlier change, so none is looked up
   */
  adopt({ main, sub, key, value, ...life }: AdoptedChange, isNew = false): void {
    const slot = isNew ? undefined : this.#records.slot(key);
    const before = slot?.state;
    const wasLive = before !== undefined && !before.deleted;
    const isDeleted = life.version === 0;
    if (isDeleted && !wasLive) return;
    // `#append` changes the present state.
    const leaseBefore = before?.lease ?? 0n;
    const state = new KeyState({ main, sub }, isDeleted ? DELETED : life, chainAfter(before));
    this.#append(slot, state, key, value);
    this.#liveKeys += (isDeleted ? 0 : 1) - (wasLive ? 1 : 0);
    this.leaseKeys.moved(key, leaseBefore, isDeleted ? 0n : life.lease);
    this.#revision = main;
    if (before !== undefined) this.#hasReplaced = true;
    if (!this.#hasReplaced) this.#compaction.skipTo({ main, sub: sub + 1 });
  }

  put(change: PutChange): PutApplied | ChangeRefused {
    const { key } = change;
    const slot = this.#records.slot(key);
    const live = slot === undefined || slot.state.version === 0 ? undefined : slot.state;
    const refusal = compare(change.expectedModRevision, live);
    if (refusal !== undefined) return refused(refusal);
    if (live === undefined && (change.keepValue || change.keepLease))
      return refused({ reason: "key-not-found" });
    const leaseBefore = live?.lease ?? 0n;
    const previous = change.previous && live !== undefined ? this.#records.keyValue(live, key) : undefined;
    const value = change.keepValue ? this.#records.event(live!.main, live!.sub).value : change.value;
    const lease = change.keepLease ? live!.lease : change.lease;
    const revision = this.#nextRevision();
    const { main } = revision;
    const life = { create: live?.create ?? main, version: (live?.version ?? 0) + 1, lease };
    const state = new KeyState(revision, life, chainAfter(this.#known(slot?.state)));
    this.#append(slot, state, key, value);
    if (live === undefined) this.#liveKeys++;
    this.leaseKeys.moved(key, leaseBefore, lease);
    return { type: "put", revision: BigInt(main), previous };
  }

  /**
   * Deletes a key or a range. If nothing matches, the revision stays. The delete is refused if it matches more than
   * `maxKeys`, or if the previous values are too large for one response.
   */
  delete(change: DeleteChange, maxKeys: number = DELETE_MAX_KEYS): DeleteApplied | ChangeRefused {
    if (change.expectedModRevision !== undefined) {
      const refusal = compare(change.expectedModRevision, this.#live(change.start));
      if (refusal !== undefined) return refused(refusal);
    }
    const victims = firstKeys(this.live(change), maxKeys + 1);
    if (victims.length > maxKeys) return refused({ reason: "too-many-keys", limit: maxKeys });
    const previous = change.previous ? previousValues(this.#records, victims) : [];
    if (previous.length < victims.length && change.previous) {
      return refused({ reason: "too-many-keys", limit: previous.length });
    }
    const isPart = this.#open !== undefined;
    if (!isPart) this.openRevision();
    for (const victim of victims) this.#bury(victim);
    const { main, sub } = this.#open!;
    const revision = !isPart ? this.closeRevision() : sub > 0 ? BigInt(main) : this.revision;
    return { type: "delete", revision, deleted: victims.length, previous };
  }

  /**
   * Deletes and returns the first keys of a range at the open revision. If there are fewer than `maxKeys` and time is left,
   * the range is now empty.
   */
  deleteFirst(range: KeyRange, maxKeys: number, isLate?: StepTimer): Uint8Array[] {
    const victims = firstKeys(this.live(range), maxKeys, isLate);
    for (const victim of victims) {
      if (victim.state.lease !== 0n) this.#detached.add(victim.state.lease, this.#open!.sub);
      this.#bury(victim);
    }
    return victims.map(({ key }) => key);
  }

  #bury({ key, state }: LiveKey): void {
    this.crossCheck.deleting(key, state);
    const { lease } = state;
    const tombstone = new KeyState(this.#nextRevision(), DELETED, chainAfter(state));
    this.#append(this.#records.slot(key), tombstone, key, NO_BYTES);
    this.#liveKeys--;
    this.leaseKeys.moved(key, lease, 0n);
  }

  /**
   * Refuses reads below `revision` from now on. {@link Store.compactStep} then removes the unreadable history. Refused
   * if the revision is already compacted or in the future. With `keepsTombstones`, the tombstones of the revision
   * itself are kept until the next compaction.
   */
  compact(revision: bigint, keepsTombstones = false): CompactApplied | ChangeRefused {
    if (revision <= this.compactedRevision) {
      return refused({ reason: "compacted", compactedRevision: this.compactedRevision });
    }
    if (revision > this.revision) return refused({ reason: "future", revision: this.revision });
    this.#compaction.begin(Number(revision), keepsTombstones);
    this.#hasNewCounters = true;
    this.#hash.mixPosition(this.#compaction.through, -1);
    return { type: "compact", revision };
  }

  /** An undefined `revision` stands for the newest. Returns undefined if the key does not exist at the revision. */
  get(key: Uint8Array, revision: bigint | undefined): KeyValue | RevisionRefusal | undefined {
    const newest = this.#records.slot(key)?.state;
    if (revision === undefined) {
      if (this.#isOpenHidden) return this.get(key, this.revision);
      return newest === undefined || newest.deleted ? undefined : this.#records.keyValue(newest, key);
    }
    const refusal = this.#refuseRead(revision);
    if (refusal !== undefined) return refusal;
    if (newest === undefined) return undefined;
    const state = this.#records.stateAt(newest, Number(revision));
    return state === undefined ? undefined : this.#records.keyValue(state, key);
  }

  /**
   * One bounded step of a range read. It may return fewer keys than requested, or none; only `next` shows whether the
   * range has ended. The store may change between steps, so pass the revision.
   */
  rangeStep(query: RangeQuery): RangeStep | RevisionRefusal {
    assert(query.maxKeys > 0 && query.maxBytes > 0, "a step of a range takes at least one key");
    const { revision } = query;
    const refusal = revision === undefined ? undefined : this.#refuseRead(revision);
    if (refusal !== undefined) return refusal;
    const isNewest =
      revision === undefined ? !this.#isOpenHidden : this.#open === undefined && revision === this.revision;
    const at = isNewest ? undefined : Number(revision ?? this.#revision);
    return readRange({ records: this.#records, revision: at }, query, this.#compaction.tombstonesFrom);
  }

  /** The existing keys of a range, including changes of the open revision. Invalid after the next write. */
  *live(range: KeyRange): Generator<LiveKey> {
    if (range.end === undefined) {
      const state = this.#live(range.start);
      if (state !== undefined) yield { key: range.start, state };
      return;
    }
    for (const [key, record] of this.overlay.scan("cur", { start: range.start, end: scanEnd(range) })) {
      yield { key, state: decodeState(record) };
    }
  }

  /** The current value of a live key. */
  keyValue({ key, state }: LiveKey): KeyValue {
    return this.#records.keyValue(state, key);
  }

  /** Every member keeps the changes of this revision and of all later ones. */
  get changesKeptFrom(): number {
    return this.#compaction.tombstonesFrom;
  }

  /** The oldest position from which this member still has every change. */
  get changesLeftFrom(): Revision {
    return this.#compaction.leftFrom;
  }

  /** Visits the changes from `from` on, in order, until `visit` returns false. Excludes an open revision. */
  visitChanges(from: Revision, visit: EventVisitor): void {
    const newest = this.#revision;
    this.overlay.visitEvents(from, (main, sub, record) => main <= newest && visit(main, sub, record));
  }

  /** Selects the changes that lead to the state at the present revision. */
  stateFilter(): StateFilter {
    // Each change of an open revision may have added a key.
    return new StateFilter(this.#records, this.#revision, this.#liveKeys - (this.#open?.sub ?? 0));
  }

  /** The key's value before a change; undefined if the key did not exist or that value is compacted. */
  before({ state, key }: EventRecord): KeyValue | undefined {
    if (state.version === 1) return undefined;
    const { previousMain, previousSub } = state;
    const record = this.overlay.event(previousMain, previousSub);
    if (record === undefined) return undefined;
    const previous = decodeEvent(previousMain, previousSub, record);
    return keyValueOf(previous.state, key, previous.value);
  }

  /** Whether compaction still has events to read. */
  get compactionPending(): boolean {
    return this.#compaction.isPending;
  }

  /**
   * Removes some compacted history. Each member has its own pace, since no result or hash depends on it. It continues
   * after a restart. Does nothing while the overlay is full. Returns whether more is left.
   */
  compactStep(budget: CompactionBudget): boolean {
    if (this.compactionPending && !this.overlay.full) this.#compaction.step(this.#records, budget);
    return this.compactionPending;
  }

  /** Starts to hash the history up to `revision`, or to the newest revision if that is undefined. */
  hash(revision: bigint | undefined): HistoryHash | RevisionRefusal {
    const refusal = revision === undefined ? undefined : this.#refuseRead(revision);
    if (refusal !== undefined) return refusal;
    const through = revision === undefined ? this.#revision : Number(revision);
    return new HistoryHash(this.#records, through, () => this.#compaction.through);
  }

  /** Returns the next batch to commit, which includes the counters. */
  freeze(): FrozenBatch {
    const meta = encodeHistoryMeta({
      revision: this.#revision,
      open: this.#open,
      liveKeys: this.#liveKeys,
      hash: this.#hash.value,
      ...this.#compaction.meta,
    });
    this.overlay.set("meta", HISTORY_META_KEY, meta);
    this.#hasNewCounters = false;
    return this.overlay.freeze();
  }

  release(): void {
    this.overlay.release();
  }

  #refuseRead(revision: bigint): RevisionRefusal | undefined {
    if (revision > this.revision) return { reason: "future", revision: this.revision };
    if (revision >= this.compactedRevision) return undefined;
    return { reason: "compacted", compactedRevision: this.compactedRevision };
  }

  #nextRevision(): Revision {
    if (this.#open === undefined) {
      assert(this.#revision < REVISION_MAX, "revisions are exhausted");
      return { main: ++this.#revision, sub: 0 };
    }
    const revision = this.#open;
    this.#open = { main: revision.main, sub: revision.sub + 1 };
    return revision;
  }

  /**
   * A compacted tombstone does not count as history, whether or not this member has removed it. So chains are equal on
   * every member.
   */
  #known(newest: KeyState | undefined): KeyState | undefined {
    return newest?.deleted && newest.main < this.#compaction.tombstonesFrom ? undefined : newest;
  }

  #live(key: Uint8Array): KeyState | undefined {
    const newest = this.#records.slot(key)?.state;
    return newest?.deleted ? undefined : newest;
  }

  #append(slot: KeySlot | undefined, state: KeyState, key: Uint8Array, value: Uint8Array): void {
    this.#hash.mixEvent(state, this.#records.append(slot, state, key, value));
  }
}

function refused(refusal: ChangeRefusal): ChangeRefused {
  return { type: "refused", refusal };
}

function compare(expected: bigint | undefined, live: KeyState | undefined): ChangeRefusal | undefined {
  if (expected === undefined) return undefined;
  const modRevision = BigInt(live?.main ?? 0);
  return expected === modRevision ? undefined : { reason: "compare-failed", modRevision };
}
