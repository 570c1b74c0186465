import { crc32 } from "node:zlib";
import { FIRST_CLUSTER_VERSION } from "@rstore/replica/internal/apply/cluster-version";
import { clusterVersionOf } from "@rstore/replica/internal/apply/member-records";
import { decodeConfiguration } from "@rstore/replica/internal/raft/confchange/codec";
import type { Entry } from "@rstore/replica/internal/raft/types";
import { decodeLogRecord, entryKey } from "@rstore/replica/internal/storage/log-record";
import {
  boundsKey,
  decodeBounds,
  decodeIdentity,
  identityKey,
  type LogBounds,
} from "@rstore/replica/internal/storage/log-state";
import { appliedKey, decodeStoreMeta, type StoreMeta } from "@rstore/replica/internal/storage/store-meta";
import type { StorageIdentity } from "@rstore/replica/internal/storage/types";
import { type DiskState, dataDirectory } from "./disk-state.ts";
import { DurableSegments } from "./durable-segments.ts";
import { type FolderTree, type Node, SimFolder } from "./folder-tree.ts";
import { SimFile } from "./sim-file.ts";
import type { TableSet } from "./table-set.ts";
import type { DurableLogState } from "./types.ts";

/** Records of StoreBackend begin with a crc32 of table, key and value. */
const checksumBytes = 4;

interface Cached<T> {
  readonly file: SimFile;
  readonly tables: TableSet | undefined;
  readonly version: number | undefined;
  readonly value: T;
}

/**
 * Reads the data that a start after a crash would find, using the production codecs. The result is cached until the
 * data changes.
 */
export class DurableView {
  readonly #state: DiskState;
  readonly #nodes = new Map<string, Node | undefined>();
  #nodesOf: FolderTree | undefined;
  #nodesVersion = 0;
  readonly #segments = new DurableSegments();
  #log: Cached<DurableLogState | undefined> | undefined;
  #applied: Cached<bigint | undefined> | undefined;
  #lastIdentity: StorageIdentity | undefined;
  #lastBounds: LogBounds | undefined;
  #lastState: DurableLogState | undefined;

  constructor(state: DiskState) {
    this.#state = state;
  }

  log(): DurableLogState | undefined {
    const file = this.#file("raft/data.mdb");
    if (file === undefined) return this.#logOfSegments();
    if (!isCurrent(this.#log, file)) this.#log = cache(file, readLog);
    return this.#log.value;
  }

  /** While `raft/` exists, it contains everything that is in `log/`. */
  #logOfSegments(): DurableLogState | undefined {
    const folder = this.#segmentFolder();
    const replay = folder && this.#segments.replay(folder, this.#nodesVersion);
    if (!replay?.identity) return undefined;
    if (this.#lastBounds !== replay.bounds || this.#lastIdentity !== replay.identity) {
      this.#lastBounds = replay.bounds;
      this.#lastIdentity = replay.identity;
      this.#lastState = stateOf(replay.identity, replay.bounds);
    }
    return this.#lastState;
  }

  #segmentFolder(): SimFolder | undefined {
    const folder = this.#node("log");
    return folder instanceof SimFolder ? folder : undefined;
  }

  /** The next process reads everything again. */
  forget(): void {
    this.#segments.forget();
  }

  entry(index: bigint): Entry | undefined {
    const key = entryKey(index);
    const file = this.#file("raft/data.mdb");
    const folder = file ? undefined : this.#segmentFolder();
    if (folder) return this.#segments.entry(folder, this.#nodesVersion, index);
    const record = file?.durableTables()?.table("log")?.get(key);
    const decoded = record && decodeLogRecord(key, record);
    return typeof decoded === "object" ? decoded.entry : undefined;
  }

  /** Undefined if the store is lost. */
  applied(): bigint | undefined {
    const file = this.#file("store/data.mdb");
    if (file === undefined || file.damage !== undefined) return undefined;
    if (this.#file("store/damaged") !== undefined) return undefined;
    if (!isCurrent(this.#applied, file)) this.#applied = cache(file, readApplied);
    return this.#applied.value;
  }

  clusterVersion(): number {
    // If only the process has crashed, the next one also finds a snapshot whose new name is not durable yet.
    const stores = [this.#node("store/data.mdb"), this.#state.tree.find(`${dataDirectory}/store/data.mdb`)];
    let newest = Math.max(FIRST_CLUSTER_VERSION, ...stores.map(clusterVersionOfStore));
    const { firstIndex, lastIndex } = this.log() ?? { firstIndex: 1n, lastIndex: 0n };
    for (let index = firstIndex; index <= lastIndex; index++) {
      const entry = this.entry(index);
      if (entry?.type !== "configuration") continue;
      newest = Math.max(newest, clusterVersionOf(decodeConfiguration(entry.data).context));
    }
    return newest;
  }

  #file(path: string): SimFile | undefined {
    const node = this.#node(path);
    return node instanceof SimFile ? node : undefined;
  }

  #node(path: string): Node | undefined {
    const { tree } = this.#state;
    if (tree !== this.#nodesOf || tree.durableVersion !== this.#nodesVersion) {
      this.#nodes.clear();
      this.#nodesOf = tree;
      this.#nodesVersion = tree.durableVersion;
    }
    if (!this.#nodes.has(path)) this.#nodes.set(path, tree.findDurable(`${dataDirectory}/${path}`));
    return this.#nodes.get(path);
  }
}

function isCurrent<T>(cached: Cached<T> | undefined, file: SimFile): cached is Cached<T> {
  // Tables that are not flushed yet are always decoded from bytes. This is rare, and they are small.
  if (cached === undefined || cached.file !== file || cached.tables === undefined) return false;
  const tables = file.durableTables();
  return cached.tables === tables && cached.version === tables?.version;
}

function cache<T>(file: SimFile, read: (tables: TableSet) => T): Cached<T | undefined> {
  const tables = file.durableTables();
  return { file, tables, version: tables?.version, value: tables && read(tables) };
}

const identities = new WeakMap<Buffer, ReturnType<typeof decodeIdentity>>();

/** Records in tables are replaced but never modified, and the identity rarely changes, so this result is cached. */
function identityIn(record: Buffer): ReturnType<typeof decodeIdentity> {
  let identity = identities.get(record);
  if (identity === undefined) {
    identity = decodeIdentity(record);
    identities.set(record, identity);
  }
  return identity;
}

function readLog(tables: TableSet): DurableLogState | undefined {
  const meta = tables.table("meta");
  const identityRecord = meta?.get(identityKey);
  const boundsRecord = meta?.get(boundsKey);
  if (identityRecord === undefined || boundsRecord === undefined) return undefined;
  const identity = identityIn(identityRecord);
  const bounds = decodeBounds(boundsRecord);
  if (!("value" in identity) || !("value" in bounds)) return undefined;
  return stateOf(identity.value, bounds.value);
}

function stateOf(identity: StorageIdentity, bounds: LogBounds): DurableLogState {
  const { memberId, clusterId, incarnation, removedIndex } = identity;
  const { hardState, baseIndex, lastIndex, lastTerm } = bounds;
  const { term, vote, commit } = hardState;
  const firstIndex = baseIndex + 1n;
  return {
    memberId,
    clusterId,
    incarnation,
    removedIndex,
    term,
    vote,
    commit,
    firstIndex,
    lastIndex,
    lastTerm,
  };
}

function clusterVersionOfStore(file: Node | undefined): number {
  const tables = file instanceof SimFile ? file.durableTables() : undefined;
  return (tables && readStoreMeta(tables)?.clusterVersion) ?? 0;
}

function readApplied(tables: TableSet): bigint | undefined {
  return readStoreMeta(tables)?.appliedIndex;
}

function readStoreMeta(tables: TableSet): StoreMeta | undefined {
  const record = tables.table("meta")?.get(appliedKey);
  if (record === undefined || record.byteLength < checksumBytes) return undefined;
  const value = record.subarray(checksumBytes);
  if (record.readUInt32LE(0) !== crc32(value, crc32(appliedKey, crc32("meta")))) return undefined;
  try {
    return decodeStoreMeta(value);
  } catch {
    return undefined;
  }
}
