import { assert } from "../assert.ts";
import type { KvReader, KvWrite, ScanOptions, Table } from "../storage/kv-backend.types.ts";
import { ByteWriter, compareBytes, textFromBytes } from "./bytes.ts";
import { EventRun, type EventVisitor } from "./event-run.ts";
import { KeyState, type Revision } from "./history.ts";
import { BATCH_MAX_RECORDS, OVERLAY_MAX_BYTES } from "./limits.ts";
import { MergedScan } from "./merged-scan.ts";
import { decodeRevKey, encodeRevKey, writeState } from "./records.ts";
import {
  type HeldRecord,
  type HeldValue,
  type RecordCursor,
  SortedRecords,
  type TextRange,
} from "./sorted-records.ts";

/** Estimated memory of a record in addition to its bytes: objects, views, text, array elements. */
const RECORD_OVERHEAD_BYTES = 240;
/** Estimated memory of an event in addition to its bytes. */
const EVENT_OVERHEAD_BYTES = 64;
/** Estimated memory of a state. */
const STATE_BYTES = 120;

class Generation {
  readonly id: number;
  readonly cur = new SortedRecords();
  readonly idx = new SortedRecords();
  readonly meta = new SortedRecords();
  readonly run = new EventRun();
  /** Removals of events that are older than this generation. */
  readonly rev = new SortedRecords();
  readonly #writer = new ByteWriter();
  bytes = 0;
  /** Set by `endBatch`. */
  isEnded = false;

  constructor(id: number) {
    this.id = id;
  }

  hold(table: Table, text: string, value: HeldValue | undefined): HeldRecord {
    const record: HeldRecord = { text, value, generation: this.id };
    const held = this[table].getOrAdd(record);
    if (held === record) {
      this.bytes += RECORD_OVERHEAD_BYTES + 2 * text.length + valueBytes(value);
    } else {
      this.bytes += valueBytes(value) - valueBytes(held.value);
      held.value = value;
    }
    return held;
  }

  get records(): number {
    return this.run.length + this.rev.size + this.cur.size + this.idx.size + this.meta.size;
  }

  cursors(table: Table, range: TextRange): RecordCursor[] {
    const cursors = this[table].size > 0 ? [this[table].scan(range)] : [];
    if (table === "rev" && this.run.length > 0) cursors.push(this.run.scan(range));
    return cursors;
  }

  /** Sorted by table and key. New events follow all older ones. */
  writes(): KvWrite[] {
    const writer = this.#writer;
    const writes: KvWrite[] = [];
    for (const table of ["cur", "idx", "meta", "rev"] as const) {
      this[table].forEach(({ text, value }) => {
        writer.begin(text.length);
        writer.text(text);
        writes.push({ table, key: writer.end(), value: this.encode(value) });
      });
    }
    this.run.writeTo(writes, writer);
    return writes;
  }

  encode(value: HeldValue | undefined): Uint8Array | undefined {
    if (value === undefined || value instanceof Uint8Array) return value;
    return value instanceof KeyState ? writeState(this.#writer, value) : value.encode();
  }
}

function valueBytes(value: HeldValue | undefined): number {
  if (value === undefined) return 0;
  return value instanceof Uint8Array ? value.length : STATE_BYTES;
}

/** All records that were written since the previous batch, each once, sorted by table and key. */
export interface FrozenBatch {
  readonly writes: readonly KvWrite[];
  readonly bytes: number;
}

/**
 * Applied changes that are not yet in the backend, in front of the backend. Writes go to the *active* generation.
 * `freeze` turns it into the *flushing* one, whose records the caller commits to the backend, and `release` drops it
 * when the commit is durable. Reads look in active, flushing and backend, in this order. There is at most one
 * generation of each kind.
 *
 * Records passed in are kept without a copy. Returned records must not be changed.
 */
export class Overlay implements KvReader {
  readonly #backend: KvReader;
  #active = new Generation(1);
  #flushing: Generation | undefined;

  constructor(backend: KvReader) {
    this.#backend = backend;
  }

  /** Estimated memory of both generations. */
  get bytes(): number {
    return this.#active.bytes + (this.#flushing?.bytes ?? 0);
  }

  /** Estimated memory of the next batch. */
  get activeBytes(): number {
    return this.#active.bytes;
  }

  /** Records of the next batch. */
  get activeRecords(): number {
    return this.#active.records;
  }

  /** Events that were added to the next batch. */
  get activeEvents(): number {
    return this.#active.run.length;
  }

  /** Whether the overlay is full. Then nothing may be applied until a batch was frozen and released. */
  get full(): boolean {
    const { isEnded, records } = this.#active;
    return isEnded || records >= BATCH_MAX_RECORDS || this.bytes >= OVERLAY_MAX_BYTES;
  }

  /** Makes the overlay `full` until the next batch is frozen. Returns false if this batch was ended already. */
  endBatch(): boolean {
    const { isEnded } = this.#active;
    this.#active.isEnded = true;
    return !isEnded;
  }

  /** Whether the record is in the active generation. Its value may then be changed in place. */
  isActive(record: HeldRecord): boolean {
    return record.generation === this.#active.id;
  }

  hold(table: Exclude<Table, "rev">, text: string, value: HeldValue | undefined): HeldRecord {
    return this.#active.hold(table, text, value);
  }

  set(table: Exclude<Table, "rev">, key: Uint8Array, value: Uint8Array): void {
    this.#active.hold(table, textFromBytes(key), value);
  }

  delete(table: Exclude<Table, "rev">, key: Uint8Array): void {
    this.#active.hold(table, textFromBytes(key), undefined);
  }

  /**
   * Adds the event that was last written to `writer`. Events must be added in order of revision, above all those in the
   * backend.
   */
  appendEvent(main: number, sub: number, writer: ByteWriter): void {
    this.#active.run.append(main, sub, writer);
    this.#active.bytes += EVENT_OVERHEAD_BYTES + writer.length;
  }

  deleteEvent(main: number, sub: number): void {
    const removed = this.#active.run.remove(main, sub);
    if (removed === undefined) this.#active.hold("rev", textFromBytes(encodeRevKey(main, sub)), undefined);
    else this.#active.bytes -= removed;
  }

  /** Visits the events from a revision on, in order, until `visit` returns false. Invalid after the next write. */
  visitEvents(from: Revision, visit: EventVisitor): void {
    const runs = this.#runsFrom(from);
    if (runs !== undefined) {
      runs.every((run) => run.visit(from, visit));
      return;
    }
    for (const [key, record] of this.scan("rev", {
      start: encodeRevKey(from.main, from.sub),
      end: undefined,
    })) {
      const { main, sub } = decodeRevKey(key);
      if (!visit(main, sub, record)) return;
    }
  }

  /**
   * The runs that contain all events from a revision on. Undefined if older events are in the backend, or some were
   * removed.
   */
  #runsFrom({ main, sub }: Revision): readonly EventRun[] | undefined {
    const active = this.#active;
    const flushing = this.#flushing;
    if (active.run.reachesBackTo(main, sub)) return [active.run];
    const isWhole = flushing?.run.reachesBackTo(main, sub) && active.rev.size === 0;
    return isWhole ? [flushing!.run, active.run] : undefined;
  }

  event(main: number, sub: number): Uint8Array | undefined {
    const record = this.#active.run.get(main, sub);
    return record ?? this.#olderEvent(main, sub, encodeRevKey(main, sub));
  }

  #olderEvent(main: number, sub: number, key: Uint8Array): Uint8Array | undefined {
    for (const generation of this.#generations()) {
      if (generation.rev.size > 0 && generation.rev.get(textFromBytes(key)) !== undefined) return undefined;
      const record = generation.run.get(main, sub);
      if (record !== undefined) return record;
    }
    return this.#backend.get("rev", key);
  }

  get(table: Table, key: Uint8Array): Uint8Array | undefined {
    if (table === "rev") {
      const { main, sub } = decodeRevKey(key);
      return this.event(main, sub);
    }
    const text = textFromBytes(key);
    for (const generation of this.#generations()) {
      const held = generation[table].get(text);
      if (held !== undefined) return generation.encode(held.value);
    }
    return this.#backend.get(table, key);
  }

  /** Invalid after the next write. A range whose end is before its start is empty. */
  scan(table: Table, options: ScanOptions): IterableIterator<readonly [Uint8Array, Uint8Array]> {
    const { start, end, reverse = false } = options;
    if (end !== undefined && compareBytes(start, end) >= 0) return [].values();
    const range = { start: textFromBytes(start), end: end && textFromBytes(end), reverse };
    const cursors = this.#generations().flatMap((generation) => generation.cursors(table, range));
    const below = this.#backend.scan(table, options);
    if (cursors.length === 0) return below;
    return new MergedScan({ cursors, below, reverse, encode: (value) => this.#active.encode(value) });
  }

  /** Newest first. */
  #generations(): Generation[] {
    return this.#flushing === undefined ? [this.#active] : [this.#active, this.#flushing];
  }

  freeze(): FrozenBatch {
    assert(this.#flushing === undefined, "a batch can only be frozen after the previous one was released");
    const generation = this.#active;
    this.#flushing = generation;
    this.#active = new Generation(generation.id + 1);
    return { writes: generation.writes(), bytes: generation.bytes };
  }

  /** The frozen batch is durable, and all reads of the backend include it. */
  release(): void {
    assert(this.#flushing !== undefined, "only a frozen batch can be released");
    this.#flushing = undefined;
  }
}
