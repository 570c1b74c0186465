import { ByteWriter } from "../mvcc/bytes.ts";
import { decodeHistoryMeta, HISTORY_META_KEY, type HistoryMeta } from "../mvcc/meta.ts";
import { decodeEvent, decodeRevKey, decodeState, encodeRevKey, writeState } from "../mvcc/records.ts";
import type { KvReader, Table } from "../storage/kv-backend.types.ts";
import { verifiedValue } from "../storage/record-checksum.ts";
import { tables as tableNames } from "../storage/store-backend.ts";
import { appliedKey, decodeStoreMeta, type StoreMeta } from "../storage/store-meta.ts";
import type { DamagedLmdb, RawRecord, Tables } from "./damaged-lmdb.ts";
import { Gaps } from "./gaps.ts";
import { NO_REVISION, type RecordIndex } from "./record-index.ts";

const keyTables = ["rev", "cur", "idx"] as const;

export interface Counters {
  readonly applied: Pick<StoreMeta, "appliedIndex" | "appliedTerm" | "clusterId" | "configuration">;
  readonly history: HistoryMeta;
}

/** The state of the store after one of its last two transactions. */
interface Version {
  readonly tables: Tables;
  readonly counters: Counters | undefined;
}

export interface Survey {
  /** Undefined if they are lost in both transactions. */
  readonly counters: Counters | undefined;
  readonly gaps: Readonly<Record<Table, Gaps>>;
  /** The intact records of the table `meta`. */
  readonly meta: Pick<KvReader, "get">;
  /** The newest revision in any page. It may be above that of the counters. */
  readonly newestRevision: number;
}

/** The versions whose counters are readable, newest first. */
function versionsIn(file: DamagedLmdb): (Version & { readonly counters: Counters })[] {
  return file
    .transactions()
    .flatMap((tables) => {
      const counters = readCounters(file, tables);
      return counters === undefined ? [] : [{ tables, counters }];
    })
    .sort((a, b) => Number(b.counters.applied.appliedIndex - a.counters.applied.appliedIndex));
}

function readCounters(file: DamagedLmdb, tables: Tables): Counters | undefined {
  const meta = tables.get("meta");
  if (meta === undefined) return undefined;
  const [applied, history] = [appliedKey, HISTORY_META_KEY].map((key) => {
    const isWanted = (raw: RawRecord | undefined): boolean => raw?.key.equals(key) === true;
    // The second search passes a page in which a flipped bit has changed another key.
    const found = file.walk(meta).find(isWanted) ?? file.walk({ ...meta, ignoresOrder: true }).find(isWanted);
    return found && verifiedValue("meta", key, found.record);
  });
  return applied && history && { applied: decodeStoreMeta(applied), history: decodeHistoryMeta(history) };
}

/** Whether anything shows that the store was ever written. */
export function isFilled(file: DamagedLmdb): boolean {
  if (versionsIn(file).length > 0) return true;
  for (let page = 0; page < file.pages; page++) {
    if (file.recordsIn(page).some(({ key, record }) => verifiedValue("rev", key, record))) return true;
  }
  return false;
}

/** Fills the index with the intact records of the newest usable version. Yields after each record. */
export function* surveyStore(file: DamagedLmdb, index: RecordIndex): Generator<void, Survey> {
  for (const version of versionsIn(file)) {
    const surveyor = new Surveyor(file, index, version);
    yield* surveyor.readTables();
    if (!surveyor.isAheadOfCounters) return yield* surveyor.readOtherPages();
    index.clear();
  }
  // Without counters nothing shows whether a table is current, so no table is trusted.
  const surveyor = new Surveyor(file, index, { tables: new Map(), counters: undefined });
  yield* surveyor.readTables();
  return yield* surveyor.readOtherPages();
}

class Surveyor {
  /** Whether a record is above the store's revision. After `readTables`, this shows that the stored revision is outdated. */
  isAheadOfCounters = false;
  readonly #file: DamagedLmdb;
  readonly #index: RecordIndex;
  readonly #version: Version;
  readonly #gaps = { meta: new Gaps(), rev: new Gaps(), cur: new Gaps(), idx: new Gaps() };
  readonly #isRead: Uint8Array;
  readonly #writer = new ByteWriter();
  /** The first revision after this version. */
  readonly #end: Uint8Array | undefined;
  #newestRevision = 0;

  constructor(file: DamagedLmdb, index: RecordIndex, version: Version) {
    this.#file = file;
    this.#index = index;
    this.#version = version;
    this.#isRead = new Uint8Array(file.pages);
    const history = version.counters?.history;
    this.#end = history && encodeRevKey(history.revision + 1, history.open?.sub ?? 0);
  }

  *readTables(): Generator<void> {
    for (const table of tableNames) {
      const [tree, gaps] = [this.#version.tables.get(table), this.#gaps[table]];
      for (const raw of this.#file.walk(tree)) {
        if (raw !== undefined && this.#add(table, raw, true)) {
          this.#isRead[raw.page] = 1;
          gaps.addRecord(raw.key);
        } else gaps.addLoss();
        yield;
      }
      gaps.finish(tree?.records);
    }
  }

  /**
   * Reads free pages, and those below a damaged branch. A record's checksum identifies its table. An event never changes,
   * so every copy of it is valid.
   */
  *readOtherPages(): Generator<void, Survey> {
    for (let page = 0; page < this.#file.pages; page++) {
      if (this.#isRead[page]) continue;
      for (const raw of this.#file.recordsIn(page)) {
        keyTables.some((table) => this.#add(table, raw, false));
        yield;
      }
    }
    return {
      counters: this.#version.counters,
      gaps: this.#gaps,
      meta: { get: (_, key) => this.#index.get("meta", key)?.value },
      newestRevision: this.#newestRevision,
    };
  }

  /** Returns false unless this is an intact record of the table. */
  #add(table: Table, raw: RawRecord, isInTable: boolean): boolean {
    const value = verifiedValue(table, raw.key, raw.record);
    if (value === undefined) return false;
    if (table === "meta") {
      this.#index.addMeta(raw.key, value);
      return true;
    }
    const event = table === "rev" ? decodeRevKey(raw.key) : undefined;
    const { key, state } = event
      ? decodeEvent(event.main, event.sub, value)
      : { key: raw.key, state: decodeState(value) };
    const newest = encodeRevKey(state.main, state.sub);
    this.#newestRevision = Math.max(this.#newestRevision, state.main);
    if (this.#end !== undefined && Buffer.compare(newest, this.#end) >= 0) {
      this.isAheadOfCounters = true;
      return true;
    }
    if (event) this.#index.addEvent(raw);
    this.#index.addEvidence({
      key,
      newest,
      state: writeState(this.#writer, state),
      listed: !event && isInTable ? newest : NO_REVISION,
      linked: event && isInTable ? newest : NO_REVISION,
      readable: event ? newest : NO_REVISION,
    });
    return true;
  }
}
