import { NO_BYTES } from "../mvcc/bytes.ts";
import { decodeEvent, decodeRevKey, type EventRecord } from "../mvcc/records.ts";
import type { KvReader, ScanOptions, Table } from "../storage/kv-backend.types.ts";
import { verifiedValue } from "../storage/record-checksum.ts";
import type { DamagedLmdb } from "./damaged-lmdb.ts";
import { judgeKey, type Verdict } from "./judge-key.ts";
import { type Evidence, NO_REVISION, type RecordIndex } from "./record-index.ts";
import type { Survey } from "./survey-store.ts";

export const EVERYTHING: ScanOptions = { start: NO_BYTES, end: undefined };

/** A read needs a record that may be lost. */
export class LostRecordError extends Error {}

/** The remaining records of a damaged store, as the backend of a state machine. */
export class SalvagedStore implements KvReader {
  /** While set, reads throw LostRecordError instead of skipping records, so that no entry is applied with a wrong result. */
  isStrict = true;
  readonly #survey: Survey;
  readonly #file: DamagedLmdb;
  readonly #index: RecordIndex;
  readonly #logged: KvReader | undefined;
  readonly #trustsRebuilt: boolean;
  /** Whether the number of confirmed keys equals the store's count. If so, all uncertain keys were deleted. */
  readonly #hasAllKeys: boolean;

  /** @param logged a state that was rebuilt from the log alone. It supplies events that the file has lost */
  constructor(file: DamagedLmdb, index: RecordIndex, survey: Survey, logged?: KvReader) {
    this.#logged = logged;
    this.#file = file;
    this.#index = index;
    this.#survey = survey;
    const counts = { live: 0, rebuilt: 0, deleted: 0, absent: 0, uncertain: 0 };
    for (const evidence of index.scan("keys", EVERYTHING)) counts[judgeKey(evidence, survey)]++;
    const expected = survey.counters?.history.liveKeys;
    // An event may outlive its key, if a snapshot of etcd lacked the tombstone.
    this.#trustsRebuilt = counts.live + counts.rebuilt <= (expected ?? 0);
    this.#hasAllKeys = counts.live + (this.#trustsRebuilt ? counts.rebuilt : 0) === expected;
  }

  /** The revision of a long delete of which the store has only a part. */
  get openRevision(): number | undefined {
    return this.#survey.counters?.history.open?.main;
  }

  get(table: Table, key: Uint8Array): Uint8Array | undefined {
    const value = this.#find(table, key);
    // The state machine asks only for events that must exist.
    if (value === undefined) this.#refuseIf(table === "rev" || this.#mayLack(table, key, key));
    return value;
  }

  #find(table: Table, key: Uint8Array): Uint8Array | undefined {
    if (table === "rev") return this.#event(key);
    if (table === "meta") return this.#index.get("meta", key)?.value;
    const evidence = this.#index.get("keys", key);
    return evidence && this.#stateIn(table, evidence);
  }

  *scan(table: Table, range: ScanOptions): IterableIterator<readonly [Uint8Array, Uint8Array]> {
    // Neither applying an entry nor listing the keys scans the events.
    this.#refuseIf(table === "rev" || this.#mayLack(table, range.start, range.end));
    if (table === "meta") for (const { key, value } of this.#index.scan("meta", range)) yield [key, value];
    if (table !== "cur" && table !== "idx") return;
    for (const evidence of this.#index.scan("keys", range)) {
      const state = this.#stateIn(table, evidence);
      if (state !== undefined) yield [evidence.key, state];
    }
  }

  /** Keys that may exist. The table `cur` does not include them. */
  *uncertainKeys(): Generator<Evidence> {
    if (this.#hasAllKeys) return;
    yield* this.#index.scan("keys", EVERYTHING).filter((evidence) => this.#verdict(evidence) === "uncertain");
  }

  /** The newest event of a key that is readable. */
  newestEventOf(key: Uint8Array): EventRecord | undefined {
    const evidence = this.#index.get("keys", key);
    for (const revision of evidence ? [evidence.newest, evidence.readable] : []) {
      const record = Buffer.compare(revision, NO_REVISION) === 0 ? undefined : this.#event(revision);
      if (record === undefined) continue;
      const { main, sub } = decodeRevKey(revision);
      return decodeEvent(main, sub, record);
    }
    return undefined;
  }

  /** The checksum is verified again, because a failing disk may return other bytes the second time. */
  #event(revision: Uint8Array): Uint8Array | undefined {
    const place = this.#index.get("events", revision);
    const raw = place && this.#file.recordAt(place);
    return (raw && verifiedValue("rev", revision, raw.record)) ?? this.#logged?.get("rev", revision);
  }

  #stateIn(table: "cur" | "idx", evidence: Evidence): Uint8Array | undefined {
    const verdict = this.#verdict(evidence);
    this.#refuseIf(verdict === "uncertain");
    return verdict === (table === "cur" ? "live" : "deleted") ? evidence.state : undefined;
  }

  #verdict(evidence: Evidence): Verdict {
    const verdict = judgeKey(evidence, this.#survey);
    if (verdict === "rebuilt" && this.#trustsRebuilt) return "live";
    if (verdict !== "rebuilt" && verdict !== "uncertain") return verdict;
    return this.#hasAllKeys ? "absent" : "uncertain";
  }

  /** A lost tombstone changes only the history of a key, which is not saved. */
  #mayLack(table: Table, first: Uint8Array, last: Uint8Array | undefined): boolean {
    if (table === "idx" || (table === "cur" && this.#hasAllKeys)) return false;
    return this.#survey.gaps[table].mayLackAny(first, last);
  }

  #refuseIf(isLost: boolean): void {
    if (isLost && this.isStrict) throw new LostRecordError();
  }
}
