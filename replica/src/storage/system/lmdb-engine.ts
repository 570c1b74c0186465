import { type Database, open, type RootDatabase, type Transaction } from "lmdb";
import { assert } from "../../assert.ts";
import type { EngineRange, EngineTable, EngineView, TableEngine } from "../machine.types.ts";
import { expectAddressSpace } from "./address-space.ts";
import { withCode } from "./copy-error.ts";
import { withLockTableInMemory } from "./lock-table.ts";

/**
 * Address space, not memory. It is so large that LMDB need not map the file again when it grows, which would leave the
 * old mappings behind.
 */
const mapBytes = 64 * 1024 ** 3;

const encodings = { keyEncoding: "binary", encoding: "binary" } as const;

/** For lookups that only test whether LMDB can read. */
const anyKey = Uint8Array.of(0);

/** MDB_PANIC from a new read transaction, and EINVAL from one that lmdb-js could not renew. */
const refusedReadCodes: ReadonlySet<unknown> = new Set([-30795, 22]);

type LmdbDatabase = Database<Buffer, Uint8Array>;

/** One LMDB environment with raw bytes and durable transactions only. */
export class LmdbEngine implements TableEngine {
  readonly #root: RootDatabase<Buffer, Uint8Array>;
  readonly #tables = new Map<string, LmdbTable>();
  #batch: Promise<boolean> | undefined;

  /** Throws errors of LMDB. Mapping trusts the file, so it must have been checked before. */
  constructor(file: string, tables: readonly string[]) {
    expectAddressSpace(mapBytes);
    const settings = {
      ...encodings,
      path: file,
      noSubdir: true,
      // With overlapping syncs, a restarted process may read commits that were never flushed, and errors are not
      // reported.
      overlappingSync: false,
      // Each explicit batch is one transaction. Nothing is committed because a turn of the event loop ended.
      eventTurnBatching: false,
      mapSize: mapBytes,
      maxDbs: 8,
      permissionsMode: 0o600,
    };
    this.#root = withLockTableInMemory(file, () => open<Buffer, Uint8Array>(settings));
    for (const name of tables) this.#tables.set(name, new LmdbTable(this.#root.openDB(name, encodings)));
  }

  table(name: string): EngineTable {
    const table = this.#tables.get(name);
    assert(table, `no table ${name}`);
    return table;
  }

  batch(write: () => void): Promise<void> {
    const batch = this.#root.batch(write);
    // If a transaction is still open, lmdb-js returns its promise. This batch must be a new transaction.
    assert(batch !== this.#batch, "a transaction joined the one before it");
    this.#batch = batch;
    return batch.then(
      () => undefined,
      async (error: unknown) => {
        throw await batchCause(error);
      },
    );
  }

  refusesReads(): boolean {
    try {
      this.#root.getBinary(anyKey);
      return false;
    } catch (error) {
      return refusedReadCodes.has((error as { code?: unknown }).code);
    }
  }

  view(): EngineView {
    // Otherwise the view would lack commits from this turn of the event loop.
    this.#root.resetReadTxn();
    return new LmdbView(this.#root.useReadTransaction());
  }

  /** Counts the pages of all trees. Pages in the free list are not in use. */
  usage(): { usedBytes: number; fileBytes: number } {
    const { root, lastPageNumber } = this.#root.getStats() as RootStats;
    let pages = 2 + treePages(root);
    for (const table of this.#tables.values()) pages += treePages(table.stats());
    return { usedBytes: pages * root.pageSize, fileBytes: (lastPageNumber + 1) * root.pageSize };
  }

  async copyTo(file: string): Promise<void> {
    try {
      await this.#root.backup(file, true);
    } catch (error) {
      throw withCode(error as Error);
    }
  }

  async close(): Promise<void> {
    // After a commit lmdb-js may have queued a callback, which fails once the environment is closed.
    await new Promise((resolve) => setImmediate(resolve));
    await this.#root.close();
  }
}

class LmdbView implements EngineView {
  readonly options: { readonly transaction: Transaction };

  constructor(transaction: Transaction) {
    this.options = { transaction };
  }

  close(): void {
    this.options.transaction.done();
  }
}

class LmdbTable implements EngineTable {
  readonly #database: LmdbDatabase;

  constructor(database: LmdbDatabase) {
    this.#database = database;
  }

  get entryCount(): number {
    return this.stats().entryCount;
  }

  stats(): TreeStats {
    return this.#database.getStats() as TreeStats;
  }

  get(key: Uint8Array, view?: EngineView): Buffer | undefined {
    return (this.#database as unknown as ReadableDatabase).getBinary(key, readOptions(view));
  }

  *range(range: EngineRange, view?: EngineView): IterableIterator<readonly [Buffer, Buffer]> {
    if (range.end?.byteLength === 0) return;
    const options = { ...lmdbRange(range), ...readOptions(view) };
    let last: Buffer | undefined;
    for (const { key, value } of this.#database.getRange(options)) {
      last = key as Buffer;
      yield [last, value];
    }
    // If LMDB refuses to read, lmdb-js returns an empty range. A lookup throws.
    if (last === undefined) this.get(anyKey, view);
    if (range.limit === undefined) this.#checkEnd(range, view, last);
  }

  /** lmdb-js takes a node with an empty key, as in an erased sector, for the end of a range. So the end is also read backwards (B7). */
  #checkEnd(range: EngineRange, view: EngineView | undefined, last: Buffer | undefined): void {
    const end = this.#lastKey({ ...range, reverse: !range.reverse, limit: 1 }, view);
    const isEnd = (key: Buffer | undefined): boolean => (key && end ? key.equals(end) : key === end);
    // The second read is needed because a commit may have changed the range since the first one began.
    if (isEnd(last) || isEnd(this.#lastKey(range, view))) return;
    throw withCode(new Error("MDB_CORRUPTED: a range ends before its last record"));
  }

  #lastKey(range: EngineRange, view: EngineView | undefined): Buffer | undefined {
    let last: Uint8Array | undefined;
    for (last of this.#database.getKeys({ ...lmdbRange(range), ...readOptions(view) }));
    return last as Buffer | undefined;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    void this.#database.put(key, value as Buffer);
  }

  remove(key: Uint8Array): void {
    void this.#database.remove(key);
  }

  clear(): void {
    void this.#database.clearAsync();
  }
}

const newest = {};

function readOptions(view: EngineView | undefined): { readonly transaction?: Transaction } {
  return view === undefined ? newest : (view as LmdbView).options;
}

/**
 * lmdb-js reads from `start` to `end` in the direction of the range, treats an empty end as no end, and by default
 * excludes one of the ends.
 */
function lmdbRange({ start, end, reverse, limit }: EngineRange): object {
  const most = limit === undefined ? {} : { limit };
  if (!reverse) return { ...most, ...(start ? { start } : {}), ...(end ? { end } : {}) };
  const upper = end ? { start: end, exclusiveStart: true } : {};
  return { ...most, ...upper, end: start ?? new Uint8Array(), inclusiveEnd: true, reverse: true };
}

/** lmdb's types lack the options of `getBinary`. */
interface ReadableDatabase {
  getBinary(key: Uint8Array, options: { readonly transaction?: Transaction }): Buffer | undefined;
}

interface TreeStats {
  readonly pageSize: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
  readonly entryCount: number;
}

interface RootStats {
  readonly root: TreeStats;
  readonly lastPageNumber: number;
}

function treePages(stats: TreeStats): number {
  return stats.treeBranchPageCount + stats.treeLeafPageCount + stats.overflowPages;
}

/** lmdb-js rejects with a general error, whose `commitError` promise has the actual one. */
async function batchCause(error: unknown): Promise<unknown> {
  const beside = (error as { commitError?: Promise<unknown> }).commitError;
  if (!beside) return error;
  return beside.then(
    () => error,
    (cause: unknown) => cause,
  );
}
