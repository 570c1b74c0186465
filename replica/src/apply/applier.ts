import { assert } from "../assert.ts";
import { NO_BYTES } from "../mvcc/bytes.ts";
import { DELETE_MAX_KEYS, ENTRY_DELETE_MAX_KEYS, OVERLAY_FREEZE_BYTES } from "../mvcc/limits.ts";
import type { FrozenBatch } from "../mvcc/overlay.ts";
import { type StepTime, startTimer } from "../mvcc/step-budget.ts";
import { Store } from "../mvcc/store.ts";
import type { Configuration, Entry, IndexedConfiguration, Landmark } from "../raft/types.ts";
import type { KvReader } from "../storage/kv-backend.types.ts";
import { appliedKey, decodeStoreMeta, encodeStoreMeta, type StoreMeta } from "../storage/store-meta.ts";
import { ClusterState } from "./cluster-state.ts";
import { FIRST_CLUSTER_VERSION, TRANSACTIONS_VERSION } from "./cluster-version.ts";
import { type CommandBatch, decodeCommandBatch, type StateHash } from "./command.ts";
import { Landmarks } from "./landmarks.ts";
import { clusterVersionOf } from "./member-records.ts";
import { Members } from "./members.ts";
import type { WriteOperation, WriteResult } from "./operation.ts";
import { Operations } from "./operations.ts";
import { StateHashes } from "./state-hashes.ts";
import { dropUnfinished, isSuperseded, loadUnfinished, saveUnfinished } from "./unfinished-entry.ts";
import { UnknownCommandError } from "./unknown-command.ts";

export interface ApplierOptions {
  /** The durable state, from which the applier continues. */
  readonly backend: KvReader;
  /** The cluster id of the disk. The store must have the same one. */
  readonly clusterId: bigint;
  readonly decodeConfiguration: (data: Uint8Array) => Configuration;
  /**
   * State hashes in entries up to this index, which the log held at start, are not compared: a wrong one would end this
   * member at every start, and it could never elect another leader.
   */
  readonly comparedAfter?: bigint;
  /**
   * State hashes in entries of lower terms are not compared. The wrong hash of an earlier leader stays in the log, and
   * would end every member that catches up. A real difference also shows in the next hash of the current leader.
   */
  readonly comparedFromTerm?: (() => bigint) | undefined;
  /** Memory for the cached states of recently used keys. */
  readonly cacheMaxBytes?: number;
  /** Keys that one step deletes. No result or hash depends on it. */
  readonly deleteStepMaxKeys?: number;
  /** A step ends after this time, between two operations or within a long delete. No result or hash depends on it. */
  readonly stepTime?: StepTime | undefined;
}

export interface AppliedEntry {
  readonly index: bigint;
  readonly term: bigint;
  /** One result for each operation, in order. Empty for an empty entry and for a configuration. */
  readonly results: readonly WriteResult[];
  /** The configuration that this entry contains. */
  readonly configuration: IndexedConfiguration | undefined;
}

/** A batch to commit, and the applied index that is durable with it. */
export interface AppliedBatch extends FrozenBatch {
  readonly appliedIndex: bigint;
}

const NO_RESULTS: readonly WriteResult[] = [];

/** The entry that is being applied, and the results so far. */
interface Progress {
  readonly index: bigint;
  readonly term: bigint;
  readonly operations: readonly WriteOperation[];
  readonly results: WriteResult[];
}

/**
 * Applies committed entries, in order, to the store and the members. Deterministic: equal entries give equal records,
 * results and hashes on every member. The applied index becomes durable in one transaction with the changes that it
 * covers (B8), so after a crash the applier continues exactly at the state on disk.
 *
 * The owner decides when to write: `freeze` returns a batch for KvBackend.commit, and `release` confirms that it is
 * durable.
 */
export class Applier {
  readonly store: Store;
  readonly members: Members;
  readonly state: ClusterState;
  readonly operations: Operations;
  /** Set while an entry needs several steps. */
  #progress: Progress | undefined;
  /** Whether a batch contains part of an unfinished entry. */
  #isProgressSaved: boolean;
  readonly #decodeConfiguration: (data: Uint8Array) => Configuration;
  readonly #clusterId: bigint;
  readonly #stepTime: StepTime | undefined;
  #clusterVersion: number;
  #appliedIndex: bigint;
  #appliedTerm: bigint;
  /** The configuration as encoded in its entry, which is also how it is stored. */
  #configurationData: Uint8Array;
  readonly #hashes = new StateHashes();
  readonly #landmarks: Landmarks;
  readonly #comparedAfter: bigint;
  readonly #comparedFromTerm: () => bigint;
  #frozenIndex: bigint;
  #durableIndex: bigint;

  /** Throws UnknownFormatError, or a FatalError of the backend. */
  constructor(options: ApplierOptions) {
    const { backend, clusterId, decodeConfiguration } = options;
    const record = backend.get("meta", appliedKey);
    const meta = record === undefined ? blankMeta(clusterId) : decodeStoreMeta(record);
    assert(meta.clusterId === clusterId, "the store belongs to the disk's cluster");
    const { cacheMaxBytes } = options;
    this.store = new Store(backend, cacheMaxBytes === undefined ? {} : { cacheMaxBytes });
    this.#decodeConfiguration = decodeConfiguration;
    this.#clusterId = clusterId;
    this.#stepTime = options.stepTime;
    this.#comparedAfter = options.comparedAfter ?? 0n;
    this.#comparedFromTerm = options.comparedFromTerm ?? (() => 0n);
    this.#clusterVersion = Math.max(FIRST_CLUSTER_VERSION, meta.clusterVersion);
    this.#appliedIndex = meta.appliedIndex;
    this.#appliedTerm = meta.appliedTerm;
    this.#configurationData = meta.configuration;
    this.#frozenIndex = meta.appliedIndex;
    this.#durableIndex = meta.appliedIndex;
    this.members = new Members(this.store.overlay, this.#initialConfiguration(meta));
    this.state = new ClusterState(this.store.overlay);
    this.operations = new Operations(this.store, this.state, options.deleteStepMaxKeys);
    this.#landmarks = new Landmarks(this.store.overlay);
    this.#isProgressSaved = loadUnfinished(this.store.overlay) !== undefined;
  }

  #initialConfiguration(meta: StoreMeta): IndexedConfiguration | undefined {
    if (meta.configurationIndex === 0n) return undefined;
    return { index: meta.configurationIndex, configuration: this.#decodeConfiguration(meta.configuration) };
  }

  get appliedIndex(): bigint {
    return this.#appliedIndex;
  }

  get appliedTerm(): bigint {
    return this.#appliedTerm;
  }

  /** Whether the next entry is partly applied. Store and hash then match no entry. */
  get isWithinEntry(): boolean {
    return this.#progress !== undefined || this.#isProgressSaved;
  }

  /** The highest applied index that is durable in the backend. */
  get durableAppliedIndex(): bigint {
    return this.#durableIndex;
  }

  /** A configuration raises this once every member supports the new version. It applies from the next entry on. */
  get clusterVersion(): number {
    return this.#clusterVersion;
  }

  /** The configuration in force; undefined before the first. */
  get configuration(): IndexedConfiguration | undefined {
    return this.members.configuration;
  }

  /** Members that have applied up to the same index have the same hash, unless they have diverged (B14). */
  get stateHash(): StateHash {
    return { appliedIndex: this.#appliedIndex, hash: this.store.rollingHash };
  }

  /** The newest hash that other members can compare. */
  get comparableStateHash(): StateHash | undefined {
    return this.#hashes.newest;
  }

  /** The landmarks of the latest terms, and the last applied entry. */
  get landmarks(): readonly Landmark[] {
    return [...this.#landmarks.all, { index: this.#appliedIndex, term: this.#appliedTerm, timeMs: 0 }];
  }

  get overlayBytes(): number {
    return this.store.overlay.bytes;
  }

  /** Whether there are enough changes for a batch. */
  get freezeDue(): boolean {
    return this.store.overlay.activeBytes >= OVERLAY_FREEZE_BYTES;
  }

  /** Whether the overlay is full. Then no entry may be applied before a batch is released. */
  get overlayFull(): boolean {
    return this.store.overlay.full;
  }

  /** False if the store holds half of a different entry with the same index. The given entry was then never committed. */
  canContinueWith(entry: Entry): boolean {
    return !this.#isProgressSaved || !isSuperseded(this.store.overlay, entry);
  }

  /**
   * Applies entries that follow the applied index. Throws UnknownCommandError for entries of a newer version, and
   * DivergedError if the state differs from the leader's. The process must then end, and no later batch may be
   * committed.
   */
  apply(entries: readonly Entry[]): AppliedEntry[] {
    return entries.map((entry) => {
      for (;;) {
        const applied = this.applyStep(entry);
        if (applied !== undefined) return applied;
      }
    });
  }

  /**
   * Applies the next entry or a part of it. Returns undefined if the entry is unfinished: call it again with the same
   * entry before any other. In between, batches may be frozen and the process may restart. Reads see the operations that
   * are finished.
   */
  applyStep(entry: Entry): AppliedEntry | undefined {
    const { index, term } = entry;
    assert(index === this.#appliedIndex + 1n, "entries are applied in order, each once");
    assert(term >= this.#appliedTerm, "terms do not decrease along the log");
    assert(this.canContinueWith(entry), "an unfinished entry is continued only by itself");
    let results: readonly WriteResult[] | undefined = NO_RESULTS;
    let configuration: IndexedConfiguration | undefined;
    if (this.#progress === undefined && !this.#isProgressSaved) {
      this.store.mixEntry(index, term, entry.type === "configuration" ? entry.data : NO_BYTES);
      if (this.#clusterVersion >= TRANSACTIONS_VERSION) this.#landmarks.entry(entry, this.#appliedTerm);
    }
    if (entry.type === "configuration") {
      configuration = { index, configuration: this.#decodeConfiguration(entry.data) };
      this.members.apply(configuration);
      this.#configurationData = entry.data;
      this.#clusterVersion = clusterVersionOf(configuration.configuration.context);
    } else if (entry.data.length > 0) {
      results = this.#applyCommands(entry);
      if (results === undefined) return undefined;
    }
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    if (StateHashes.isDue(index)) this.#hashes.add(this.stateHash);
    return { index, term, results, configuration };
  }

  #applyCommands(entry: Entry): readonly WriteResult[] | undefined {
    if (this.#progress !== undefined) return this.#applyFrom(this.#progress);
    const batch = decodeCommandBatch(entry.data);
    if (this.#clusterVersion < TRANSACTIONS_VERSION) return this.#applyAtOnce(entry, batch);
    const { operations, stateHash, clusterTimeMs = 0, originTimeMs } = batch;
    const progress: Progress = { index: entry.index, term: entry.term, operations, results: [] };
    if (this.#isProgressSaved) {
      const { index, results, deleted } = loadUnfinished(this.store.overlay)!;
      assert(index === entry.index, "the next entry to apply is the unfinished one");
      for (const result of results) progress.results.push(result);
      if (deleted > 0) this.operations.resume(deleted);
    } else {
      this.#compareHash(entry, stateHash);
      this.state.advance(clusterTimeMs);
      this.#landmarks.command(entry, originTimeMs);
      if (operations.length > 0) this.operations.samples.add(originTimeMs);
    }
    this.operations.begin(progress.results);
    return this.#applyFrom(progress);
  }

  /** Returns undefined if the entry is unfinished. */
  #applyFrom(progress: Progress): readonly WriteResult[] | undefined {
    const { operations, results } = progress;
    const isLate = startTimer(this.#stepTime);
    const doneBefore = results.length;
    while (results.length < operations.length) {
      const next = operations[results.length]!;
      const waits = this.operations.endsTurn(next) || (results.length > doneBefore && isLate());
      const result = waits ? undefined : this.operations.apply(next, isLate);
      if (result === undefined) {
        this.#progress = progress;
        return undefined;
      }
      results.push(result);
    }
    this.#progress = undefined;
    if (this.#isProgressSaved) dropUnfinished(this.store.overlay);
    this.#isProgressSaved = false;
    return results;
  }

  #compareHash({ index, term }: Entry, stateHash: StateHash | undefined): void {
    if (stateHash === undefined) return;
    if (index > this.#comparedAfter && term >= this.#comparedFromTerm()) this.#hashes.compare(stateHash);
  }

  /** Applies commands as replicas do before cluster version 3. */
  #applyAtOnce(entry: Entry, { operations, stateHash }: CommandBatch): readonly WriteResult[] {
    this.#compareHash(entry, stateHash);
    const results: WriteResult[] = [];
    let rangeKeysLeft = ENTRY_DELETE_MAX_KEYS;
    for (let i = 0; i < operations.length; i++) {
      const operation = operations[i]!;
      const result = this.#applyOperation(operation, rangeKeysLeft);
      if (result.type === "delete" && isRangeDelete(operation)) rangeKeysLeft -= result.deleted;
      results.push(result);
    }
    return results;
  }

  #applyOperation(operation: WriteOperation, rangeKeysLeft: number): WriteResult {
    switch (operation.type) {
      case "put":
        return this.store.put(operation);
      case "delete":
        return isRangeDelete(operation)
          ? this.store.delete(operation, Math.min(DELETE_MAX_KEYS, rangeKeysLeft))
          : this.store.delete(operation);
      case "compact":
        return this.store.compact(operation.revision);
      default:
        throw new UnknownCommandError(`${operation.type} before cluster version ${TRANSACTIONS_VERSION}`);
    }
  }

  /**
   * Returns the next batch to commit, or undefined if nothing changed. Commit it and call `release` before the next
   * one. If the commit fails, the process must end.
   */
  freeze(): AppliedBatch | undefined {
    if (this.#appliedIndex === this.#frozenIndex && !this.store.isChanged) return undefined;
    this.store.overlay.set("meta", appliedKey, encodeStoreMeta(this.#storeMeta()));
    this.state.save();
    if (this.#progress !== undefined) {
      saveUnfinished(this.store.overlay, { ...this.#progress, deleted: this.operations.deletedSoFar });
      this.#isProgressSaved = true;
    }
    const batch = this.store.freeze();
    this.#frozenIndex = this.#appliedIndex;
    return { writes: batch.writes, bytes: batch.bytes, appliedIndex: this.#appliedIndex };
  }

  /** The last batch is durable, and reads of the backend include it. */
  release(): void {
    this.store.release();
    this.#durableIndex = this.#frozenIndex;
  }

  #storeMeta(): StoreMeta {
    return {
      appliedIndex: this.#appliedIndex,
      appliedTerm: this.#appliedTerm,
      configurationIndex: this.members.configuration?.index ?? 0n,
      configuration: this.#configurationData,
      clusterId: this.#clusterId,
      clusterVersion: this.#clusterVersion,
    };
  }
}

function isRangeDelete(operation: WriteOperation): boolean {
  return operation.type === "delete" && operation.end !== undefined;
}

function blankMeta(clusterId: bigint): StoreMeta {
  return {
    appliedIndex: 0n,
    appliedTerm: 0n,
    configurationIndex: 0n,
    configuration: NO_BYTES,
    clusterId,
    clusterVersion: FIRST_CLUSTER_VERSION,
  };
}
