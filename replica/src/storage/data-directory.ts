import { formatId } from "@rstore/proto/words/ids";
import { assert } from "../assert.ts";
import type { FatalError } from "../errors.ts";
import type { Configuration, Entry, IndexedConfiguration } from "../raft/types.ts";
import { writeAheadMark } from "./ahead-mark.ts";
import type { Environment } from "./environment.ts";
import { raiseDiskFailure } from "./guard-write.ts";
import { durableRename, unusable } from "./layout.ts";
import type { LogPoint } from "./log-pending.ts";
import type { BaseConfiguration } from "./log-state.ts";
import { moveLog } from "./move-log.ts";
import { type OpenContext, openEnvironment } from "./open-raft.ts";
import { forgetStarts } from "./open-store.ts";
import type { RaftLog } from "./raft-log.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";
import { LocalSnapshots } from "./snapshot-source.ts";
import { judgeLog } from "./start-rules.ts";
import { StoreBackend } from "./store-backend.ts";
import type { StoreMeta } from "./store-meta.ts";
import type { SuperblockWriter } from "./superblock.ts";
import {
  type DataDirectory,
  type ReceivedSnapshot,
  type ResetRequest,
  type StartState,
  StorageError,
  type StorageIdentity,
} from "./types.ts";

const noConfiguration: Configuration = {
  voters: [],
  outgoing: [],
  learners: [],
  learnersNext: [],
  context: new Uint8Array(),
};

export interface DirectoryParts {
  readonly context: OpenContext;
  readonly log: RaftLog;
  readonly store: StoreBackend;
  readonly superblock: SuperblockWriter;
  readonly baseConfiguration: BaseConfiguration | undefined;
  readonly aheadIndex: bigint | undefined;
  readonly unlock: () => void;
  /** Opens the directory after a reset. The lock stays held. */
  readonly reopen: (left: "kept" | "blank") => Promise<DataDirectory>;
}

/** The last applied entry of the store; index 0n for a blank store. */
export function appliedOf(meta: StoreMeta | undefined): LogPoint {
  return { index: meta?.appliedIndex ?? 0n, term: meta?.appliedTerm ?? 0n };
}

export function initialConfiguration(
  meta: StoreMeta | undefined,
  decode: (bytes: Uint8Array) => Configuration,
): IndexedConfiguration {
  if (!meta || meta.configurationIndex === 0n) return { index: 0n, configuration: noConfiguration };
  return { index: meta.configurationIndex, configuration: decode(meta.configuration) };
}

export class LocalDirectory implements DataDirectory {
  readonly snapshots: LocalSnapshots;
  readonly incoming: SnapshotReceiver;
  readonly #parts: DirectoryParts;
  #start: StartState = { kind: "ready" };
  #closed: Promise<void> | undefined;
  #moved: Promise<boolean> | undefined;
  #isClosing = false;
  /** The last installation of a snapshot. Never rejects. */
  #installed: Promise<void> = Promise.resolve();

  constructor(parts: DirectoryParts) {
    this.#parts = parts;
    const { context, store } = parts;
    this.snapshots = new LocalSnapshots(context, () => store.environment);
    this.incoming = new SnapshotReceiver(context, () => this.identity.clusterId);
  }

  get path(): string {
    return this.#parts.context.layout.directory;
  }

  get identity(): StorageIdentity {
    return this.#parts.log.identity;
  }

  get start(): StartState {
    return this.#start;
  }

  get log(): RaftLog {
    return this.#parts.log;
  }

  get store(): StoreBackend {
    return this.#parts.store;
  }

  get notes(): readonly string[] {
    return this.#parts.context.notes;
  }

  /** Applies the rules of start: makes the log fit the store. Also done after the installation of a snapshot. */
  async align(lost: string | undefined): Promise<void> {
    const { log, store, context, baseConfiguration } = this.#parts;
    const applied = appliedOf(store.meta());
    const verdict = judgeLog(applied, log.bounds, (index) => log.term(index));
    this.#start = { kind: "ready" };
    if (verdict.kind === "keep") return;
    if (verdict.kind === "discard") {
      context.notes.push(`the log is discarded and begins after the applied index ${applied.index}`);
      await log.reset(applied);
      return;
    }
    const minIndex = log.bounds.baseIndex;
    if (lost === undefined) throw storeTooOld(context, applied.index, minIndex);
    const configuration = baseConfiguration && {
      index: baseConfiguration.index,
      configuration: context.options.decodeConfiguration(baseConfiguration.configuration),
    };
    this.#start = { kind: "needsSnapshot", minIndex, configuration, reason: lost };
  }

  async stampCluster(clusterId: bigint): Promise<void> {
    if (this.#isStampedWith(clusterId)) return;
    await this.#parts.log.writeIdentity({ clusterId });
    await this.writeSuperblock();
  }

  async markJoined(index: bigint): Promise<void> {
    if (this.identity.joinedIndex !== undefined) return;
    await this.#parts.log.writeIdentity({ joinedIndex: index });
  }

  async bootstrap(clusterId: bigint, configuration: Uint8Array): Promise<void> {
    const { log } = this.#parts;
    if (this.#isStampedWith(clusterId)) {
      if (log.identity.joinedIndex === 1n) return;
      throw new StorageError(
        "alreadyInitialized",
        "this member was added to an existing cluster and cannot bootstrap one",
      );
    }
    if (!this.#isBlank()) {
      throw new StorageError("alreadyInitialized", "this member has already taken part in a cluster");
    }
    const entry: Entry = { index: 1n, term: 1n, type: "configuration", data: configuration };
    // In a cluster of one, its own vote is a majority, and the entry is committed once it is durable.
    const hardState = { term: 1n, vote: this.identity.memberId, commit: 1n };
    await log.writeIdentity(
      { ...this.identity, clusterId, joinedIndex: 1n },
      { hardState, entries: [entry] },
    );
    await this.writeSuperblock();
  }

  giveUpStore(why: string): void {
    this.#parts.store.environment.damaged(why);
  }

  markAhead(index: bigint): void {
    const { machine, layout } = this.#parts.context;
    writeAheadMark(machine.files, layout, this.identity, index);
  }

  aheadIndex(commitIndex: bigint): bigint | undefined {
    const marked = this.#parts.aheadIndex;
    return marked !== undefined && commitIndex <= marked ? marked : undefined;
  }

  moveLog(): Promise<boolean> {
    this.#moved ??= this.#moveLog();
    this.#moved.catch(() => {
      this.#moved = undefined;
    });
    return this.#moved;
  }

  async #moveLog(): Promise<boolean> {
    const { context, log, store, superblock } = this.#parts;
    if (superblock.format === 2) return false;
    return moveLog({
      context,
      log,
      isClosing: () => this.#isClosing,
      baseConfiguration: () => {
        const meta = store.meta();
        if (!meta || meta.configurationIndex === 0n) return this.#parts.baseConfiguration;
        return { index: meta.configurationIndex, configuration: meta.configuration };
      },
      writeSuperblock: () => {
        superblock.format = 2;
        return this.writeSuperblock();
      },
    });
  }

  async markRemoved(index: bigint): Promise<void> {
    if (this.identity.removedIndex !== undefined) return;
    await this.#parts.log.writeIdentity({ removedIndex: index });
  }

  #isStampedWith(clusterId: bigint): boolean {
    assert(clusterId !== 0n, "a cluster id of 0");
    const { clusterId: own } = this.identity;
    if (own !== undefined && own !== clusterId) throw wrongCluster(own, clusterId);
    return own !== undefined;
  }

  /** Records outside of `raft/` the values that must never decrease. */
  writeSuperblock(): Promise<void> {
    const { memberId, clusterId = 0n, incarnation } = this.identity;
    const { term, commit } = this.#parts.log.durablePosition();
    const { superblock, context } = this.#parts;
    return superblock.write({ memberId, clusterId, incarnation, term, commit }).catch((cause: Error) => {
      throw raiseDiskFailure(context.gate, "the superblock could not be written", cause);
    });
  }

  install(received: ReceivedSnapshot, swapped?: () => void): Promise<void> {
    const installed = this.#install(received, swapped);
    this.#installed = installed.catch(() => undefined);
    return installed;
  }

  async #install(received: ReceivedSnapshot, swapped: (() => void) | undefined): Promise<void> {
    const { context, log, store } = this.#parts;
    const { layout, machine } = context;
    const { files } = machine;
    const step = context.options.faults?.atStep ?? (() => {});
    this.#assertNewer(received.snapshot.index);
    await log.idle();
    await store.idle();
    step("install: begin");
    const environment = openEnvironment(context, "store", received.path);
    if (!holds(environment, received)) {
      await environment.close();
      throw new StorageError("badSnapshot", "the received file is missing or has different contents");
    }
    try {
      await durableRename(files, received.path, layout.storeFile);
    } catch (error) {
      await environment.close();
      throw raiseDiskFailure(context.gate, "the received snapshot could not be moved into place", error);
    }
    step("install: renamed");
    const old = store.swap(environment);
    swapped?.();
    // Pinned views may still use the old environment. Don't wait for them.
    old.close().catch(() => undefined);
    log.offerSnapshot(undefined);
    await this.snapshots.discard();
    await files.remove(layout.damageMark);
    // A running core has reset its own log to the snapshot. Otherwise the log is kept if it fits.
    if (this.#start.kind === "ready") await log.reset(appliedOf(store.meta()));
    else await this.align(undefined);
    step("install: aligned");
    await this.incoming.installed();
    await files.remove(layout.damagedStore);
  }

  /** Neither the store nor the log may go back to an older state. */
  #assertNewer(index: bigint): void {
    const { log, store } = this.#parts;
    const floor = [appliedOf(store.meta()).index, log.bounds.baseIndex].find((position) => index < position);
    if (floor === undefined) return;
    throw new StorageError(
      "badSnapshot",
      `a snapshot at index ${index} is older than the data here, which is at ${floor}`,
    );
  }

  async reset({ clusterId, memberId, removedIndex }: ResetRequest): Promise<DataDirectory> {
    const { clusterId: own, memberId: self, removedIndex: known } = this.identity;
    if (own !== clusterId && !this.#isBlank()) throw wrongCluster(own, clusterId);
    if (self !== memberId)
      throw new StorageError("wrongMember", `this is member ${formatId(self)}, not ${formatId(memberId)}`);
    if (known === undefined && removedIndex === undefined) {
      throw new StorageError(
        "notRemoved",
        "this member does not know that it was removed: pass the index of its removal",
      );
    }
    const left = this.#isBlank() ? "blank" : "kept";
    // From here on the reopened object owns the lock.
    this.#closed = this.#closeFiles();
    await this.#closed;
    return this.#parts.reopen(left).catch((error: unknown) => {
      // The old data is closed and partly moved. Only another start can finish the reset.
      const { reason, message } = unusable(this.path, error);
      throw this.#parts.context.gate.raise(reason, message, error);
    });
  }

  /** Whether the disk has promised nothing: it has no cluster, vote or entry. */
  #isBlank(): boolean {
    const { log } = this.#parts;
    const isUsed = log.lastIndex() > 0n || log.durablePosition().term > 0n;
    return this.identity.clusterId === undefined && !isUsed;
  }

  close(): Promise<void> {
    this.#closed ??= new Promise((resolve, reject) => {
      const logClosed = (): void => {
        // Nothing can stop LMDB. The copy only reads the store, so the process may end meanwhile.
        if (this.snapshots.isCopying) resolve();
      };
      this.#closeFiles(logClosed).finally(this.#parts.unlock).then(resolve, reject);
    });
    return this.#closed;
  }

  async #closeFiles(logClosed = (): void => {}): Promise<void> {
    const { context, log, store, superblock } = this.#parts;
    this.#isClosing = true;
    const snapshotsClosed = this.snapshots.close();
    snapshotsClosed.catch(() => undefined);
    if (!context.gate.failure) await Promise.allSettled([this.#installed, this.#moved]);
    await this.incoming.abort();
    if (!context.gate.failure) {
      await log.idle();
      await store.idle();
    }
    await log.close();
    await superblock.close();
    if (!context.gate.failure) await forgetStarts(context).catch(() => undefined);
    logClosed();
    await snapshotsClosed;
    await store.environment.close();
  }
}

/** Opening the environment creates a missing file, and an empty store must never replace the current one. */
function holds(environment: Environment, { snapshot }: ReceivedSnapshot): boolean {
  const applied = appliedOf(new StoreBackend(environment, { onScrubbed: () => undefined }).meta());
  return applied.index === snapshot.index && applied.term === snapshot.term;
}

function wrongCluster(own: bigint | undefined, asked: bigint): StorageError {
  const belongs = own === undefined ? "belongs to no cluster" : `belongs to cluster ${formatId(own)}`;
  return new StorageError("wrongCluster", `this data directory ${belongs}, not to ${formatId(asked)}`);
}

function storeTooOld({ gate }: OpenContext, applied: bigint, base: bigint): FatalError {
  const problem = `store/ ends at index ${applied}, but the log begins after ${base}: store/ may be an old copy`;
  const advice =
    "Remove store/ (not log/ or raft/) and start again; the replica then fetches the store from another member";
  return gate.raise("corruptStore", { problem, advice });
}
