import { DatabaseSync, type StatementSync } from "node:sqlite";
import type { ScanOptions } from "../storage/kv-backend.types.ts";
import type { Place } from "./damaged-lmdb.ts";

const ROWS_AT_ONCE = 256;
/** Below and above every key of LMDB, which has 1 to 1,978 bytes. */
const [LOWEST, HIGHEST] = [Buffer.of(0), Buffer.alloc(2048, 0xff)];

/** Everything that was found about one key. Revisions are keys of `rev`; `NO_REVISION` if there is none. */
export interface Evidence {
  readonly key: Uint8Array;
  /** The newest revision in any record, and the encoded state of the key after it. */
  readonly newest: Uint8Array;
  readonly state: Uint8Array;
  /** The revision that the table `cur` or `idx` has for the key. */
  readonly listed: Uint8Array;
  /** The newest event that the table `rev` still refers to. */
  readonly linked: Uint8Array;
  /** The newest event in any page. */
  readonly readable: Uint8Array;
}

export const NO_REVISION: Uint8Array = LOWEST;

interface Rows {
  readonly keys: Evidence;
  readonly events: Place & { readonly key: Uint8Array };
  readonly meta: { readonly key: Uint8Array; readonly value: Uint8Array };
}

/** Sorts the records of a damaged store in a temporary file, since a store may be much larger than memory. */
export class RecordIndex {
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  constructor(path: string) {
    this.#database = new DatabaseSync(path);
    this.#database.exec(`
      PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -32768;
      CREATE TABLE keys (key PRIMARY KEY, newest, state, listed, linked, readable) WITHOUT ROWID;
      CREATE TABLE events (key PRIMARY KEY, page, node) WITHOUT ROWID;
      CREATE TABLE meta (key PRIMARY KEY, value) WITHOUT ROWID;
      BEGIN`);
  }

  clear(): void {
    this.#database.exec("DELETE FROM keys; DELETE FROM events; DELETE FROM meta");
  }

  addEvidence({ key, newest, state, listed, linked, readable }: Evidence): void {
    this.#statement(`
      INSERT INTO keys VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET
        state = iif(excluded.newest > newest, excluded.state, state), newest = max(newest, excluded.newest),
        listed = max(listed, excluded.listed), linked = max(linked, excluded.linked),
        readable = max(readable, excluded.readable)`).run(key, newest, state, listed, linked, readable);
  }

  addEvent({ key, page, node }: Rows["events"]): void {
    this.#statement("INSERT OR IGNORE INTO events VALUES (?, ?, ?)").run(key, page, node);
  }

  addMeta(key: Uint8Array, value: Uint8Array): void {
    this.#statement("INSERT INTO meta VALUES (?, ?)").run(key, value);
  }

  get<T extends keyof Rows>(table: T, key: Uint8Array): Rows[T] | undefined {
    return this.#statement(`SELECT * FROM ${table} WHERE key = ?`).get(key) as Rows[T] | undefined;
  }

  /** Reads in pages, so that scans can be nested and abandoned. */
  *scan<T extends keyof Rows>(table: T, { start, end = HIGHEST, reverse }: ScanOptions): Generator<Rows[T]> {
    const select = this.#statement(
      `SELECT * FROM ${table} WHERE key >= ? AND key < ? ORDER BY key ${reverse ? "DESC" : "ASC"} LIMIT ${ROWS_AT_ONCE}`,
    );
    for (let [from, to] = [start.length === 0 ? LOWEST : start, end]; ;) {
      const rows = select.all(from, to) as unknown as Rows[T][];
      yield* rows;
      if (rows.length < ROWS_AT_ONCE) return;
      const { key } = rows.at(-1)!;
      if (reverse) to = key;
      else from = Buffer.concat([key, LOWEST]);
    }
  }

  #statement(sql: string): StatementSync {
    if (!this.#statements.has(sql)) this.#statements.set(sql, this.#database.prepare(sql));
    return this.#statements.get(sql)!;
  }

  close(): void {
    this.#database.close();
  }
}
