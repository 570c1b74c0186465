import { assert } from "../assert.ts";
import { FatalError } from "../errors.ts";
import type { StepBudget } from "../mvcc/step-budget.ts";
import { type Environment, keyMaxBytes, transactionMaxOperations } from "./environment.ts";
import type { KvWrite, ScanOptions, Table } from "./kv-backend.types.ts";
import type { EngineTable } from "./machine.types.ts";
import { MetaCheck } from "./meta-check.ts";
import { checksumBytes, checksumOf, verifiedValue } from "./record-checksum.ts";
import { Scrub } from "./scrub.ts";
import { appliedKey, decodeStoreMeta, type StoreMeta } from "./store-meta.ts";
import type { DurableStore, ScrubProgress, StorageUsage } from "./types.ts";

export const tables: readonly Table[] = ["meta", "rev", "cur", "idx"];

/** Records of one commit share memory blocks. Each block is twice as large as the previous one, up to a limit. */
const firstBlockBytes = 4 * 1024;
const blockMaxBytes = 256 * 1024;

export interface StoreBackendOptions {
  /**
   * Called after a scrub has read every record, and so nearly every page. Some damage only harms writes, so a commit must have
   * succeeded before.
   */
  readonly onScrubbed: () => void;
}

/** The tables of the state machine in `store/`. Every record has a checksum. */
export class StoreBackend implements DurableStore {
  readonly #options: StoreBackendOptions;
  #environment: Environment;
  #lastCommit: Promise<void> = Promise.resolve();
  #hasFreeList: Environment | undefined;
  readonly #scrub = new Scrub((table, range) => this.scanWithLookups(table, range));
  #metaCheck = new MetaCheck(this);
  /** Stays set after a commit has failed, because its writes may still appear. */
  #isCommitting = false;
  #hasCommitted = false;
  #postponedCheck: StepBudget | undefined;

  constructor(environment: Environment, options: StoreBackendOptions) {
    this.#environment = environment;
    this.#options = options;
  }

  /** Replaces the environment between two turns of the loop. The caller closes the old one. */
  swap(environment: Environment): Environment {
    const old = this.#environment;
    this.#environment = environment;
    this.#scrub.restart();
    this.#metaCheck = new MetaCheck(this);
    return old;
  }

  get environment(): Environment {
    return this.#environment;
  }

  get(table: Table, key: Uint8Array): Buffer | undefined {
    // LMDB throws for such a key, which would count as damage.
    if (key.byteLength === 0 || key.byteLength > keyMaxBytes) return undefined;
    const record = this.#stored(table, key);
    return record && this.#verify(table, key, record);
  }

  /** The stored record with its checksum, which is not verified. */
  #stored(table: Table, key: Uint8Array): Buffer | undefined {
    try {
      return this.#environment.table(table).get(key);
    } catch (cause) {
      throw this.damaged(`a key of ${table} cannot be read`, cause);
    }
  }

  /** Errors of LMDB during reads mean damage. */
  *scan(
    table: Table,
    { start, end, reverse = false }: ScanOptions,
  ): IterableIterator<readonly [Uint8Array, Uint8Array]> {
    for (const bound of [start, end]) {
      assert((bound?.byteLength ?? 0) <= keyMaxBytes, `a range of ${table} has a bound that no key can have`);
    }
    const range = { start, reverse, ...(end === undefined ? {} : { end }) };
    const read = <T>(what: () => T): T => {
      try {
        return what();
      } catch (cause) {
        throw this.damaged(`a range of ${table} cannot be read`, cause);
      }
    };
    const records = read(() => this.#environment.table(table).range(range));
    try {
      for (let last: Buffer | undefined; ;) {
        const next = read(() => records.next());
        if (next.done) return;
        const [key, record] = next.value;
        const value = this.#verify(table, key, record);
        // After a lost write, a page may have intact records of another part of the table.
        if (last !== undefined && key.compare(last) !== (reverse ? -1 : 1))
          throw this.damaged(`the records of ${table} are out of order`);
        last = key;
        yield [key, value];
      }
    } finally {
      records.return?.();
    }
  }

  /** Also looks up each record. A scan does not compare the keys in branch pages, so it misses a flipped bit there (B7). */
  *scanWithLookups(table: Table, range: ScanOptions): Generator<readonly [Uint8Array, Uint8Array]> {
    for (const record of this.scan(table, range)) {
      if (!this.#stored(table, record[0])) throw this.damaged(`a record of ${table} is not found by its key`);
      yield record;
    }
  }

  /** The durable state record; undefined before the first commit. */
  meta(): StoreMeta | undefined {
    const value = this.get("meta", appliedKey);
    return value && decodeStoreMeta(value);
  }

  /** Resolves when the writes are durable. Commits run in the order of the calls. */
  commit(writes: Iterable<KvWrite>): Promise<void> {
    const prepared = prepare(writes);
    const done = this.#lastCommit.then(() => this.#write(prepared));
    this.#lastCommit = done.catch(() => undefined);
    return done;
  }

  async #write(prepared: KvWrite[]): Promise<void> {
    if (this.#postponedCheck) this.checkMetaStep(this.#postponedCheck);
    this.#isCommitting = true;
    const sum = this.#metaCheck.beforeCommit(metaWritesOf(prepared));
    if (sum) prepared.push(...prepare([sum]));
    const environment = this.#environment;
    await this.#beginFreeList(environment);
    const engineTables = tablesOf(environment);
    await environment.commit(() => {
      for (const { table, key, value } of prepared) {
        if (value) engineTables[table].put(key, value);
        else engineTables[table].remove(key);
      }
    });
    this.#isCommitting = false;
    this.#hasCommitted = true;
  }

  /**
   * Commits a small change before all others. LMDB crashes the process if the first commit to a file without a free list, such
   * as a received snapshot, frees hundreds of pages.
   */
  async #beginFreeList(environment: Environment): Promise<void> {
    if (this.#hasFreeList === environment) return;
    const { meta } = tablesOf(environment);
    const record = this.#stored("meta", appliedKey);
    if (record === undefined) return;
    const same = Buffer.from(record);
    await environment.commit(() => meta.put(appliedKey, same));
    this.#hasFreeList = environment;
  }

  /** Resolves when no commit is in progress. */
  idle(): Promise<void> {
    return this.#lastCommit;
  }

  usage(): StorageUsage {
    return this.#environment.usage();
  }

  scrubStep(budget: StepBudget): ScrubProgress {
    const progress = this.#scrub.step(budget);
    if (progress.passed && this.#hasCommitted) this.#options.onScrubbed();
    return progress;
  }

  checkMetaStep(budget: StepBudget): boolean {
    this.#postponedCheck = this.#isCommitting ? budget : undefined;
    return !this.#isCommitting && this.#metaCheck.step(budget);
  }

  /** The number of records that LMDB has counted, including those that damage hides. */
  count(table: Table): number {
    return this.#environment.table(table).entryCount;
  }

  #verify(table: Table, key: Uint8Array, record: Buffer): Buffer {
    const value = verifiedValue(table, key, record);
    if (value !== undefined) return value;
    throw this.damaged(`a record of ${table} does not match its checksum`);
  }

  damaged(what: string, cause?: unknown): Error {
    return cause instanceof FatalError ? cause : this.#environment.damaged(what, cause);
  }
}

type Tables = Record<Table, EngineTable>;

function tablesOf(environment: Environment): Tables {
  return Object.fromEntries(tables.map((name) => [name, environment.table(name)])) as Tables;
}

/** The prepared writes to `meta`, without their checksums. */
function metaWritesOf(prepared: readonly KvWrite[]): KvWrite[] {
  return prepared
    .filter(({ table }) => table === "meta")
    .map(({ table, key, value }) => ({ table, key, value: value?.subarray(checksumBytes) }));
}

/**
 * Copies and checks all writes before LMDB receives any: an error in the middle of a transaction would leave half of it
 * queued. The copied values begin with their checksums.
 */
function prepare(writes: Iterable<KvWrite>): KvWrite[] {
  const prepared: KvWrite[] = [];
  let block = Buffer.alloc(0);
  let blockBytes = firstBlockBytes;
  for (const { table, key, value } of writes) {
    const keyBytes = key.byteLength;
    assert(
      keyBytes > 0 && keyBytes <= keyMaxBytes,
      `a key of ${keyBytes} bytes, the limit is ${keyMaxBytes}`,
    );
    if (!value) {
      prepared.push({ table, key, value: undefined });
      continue;
    }
    const size = checksumBytes + value.byteLength;
    if (block.byteLength < size) {
      block = Buffer.allocUnsafeSlow(Math.max(blockBytes, size));
      blockBytes = Math.min(2 * blockBytes, blockMaxBytes);
    }
    const record = block.subarray(0, size);
    block = block.subarray(size);
    record.writeUInt32LE(checksumOf(table, key, value), 0);
    record.set(value, checksumBytes);
    prepared.push({ table, key, value: record });
  }
  assert(prepared.length <= transactionMaxOperations, `a commit of ${prepared.length} writes is too large`);
  return prepared;
}
