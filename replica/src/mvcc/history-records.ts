import { assert } from "../assert.ts";
import type { KvReader } from "../storage/kv-backend.types.ts";
import { ByteWriter, textFromBytes } from "./bytes.ts";
import { xxh32 } from "./hash.ts";
import { type KeyState, type Revision, stateAt } from "./history.ts";
import { Overlay } from "./overlay.ts";
import {
  decodeEvent,
  decodeEventState,
  decodeRevKey,
  decodeState,
  type EventRecord,
  encodeRevKey,
  writeEvent,
} from "./records.ts";
import { type KeySlot, SlotCache } from "./slot-cache.ts";
import type { KeyValue } from "./types.ts";

/** Typed access to the records of the history in the overlay, with a cache of key slots. */
export class HistoryRecords {
  readonly overlay: Overlay;
  readonly #cache: SlotCache;
  readonly #writer = new ByteWriter();

  constructor(backend: KvReader, cacheMaxBytes: number) {
    this.overlay = new Overlay(backend);
    this.#cache = new SlotCache(cacheMaxBytes);
  }

  /** The slot of a key with history, whether it exists or was deleted; undefined if there is no history. */
  slot(key: Uint8Array): KeySlot | undefined {
    const text = textFromBytes(key);
    return this.#cache.get(text) ?? this.#loadSlot(text, key);
  }

  #loadSlot(text: string, key: Uint8Array): KeySlot | undefined {
    const state = this.newestState(key);
    if (state === undefined) return undefined;
    const slot: KeySlot = { text, state, held: undefined };
    this.#cache.add(slot);
    return slot;
  }

  /** Reads past the cache, and does not add to it. */
  newestState(key: Uint8Array): KeyState | undefined {
    const record = this.overlay.get("cur", key) ?? this.overlay.get("idx", key);
    return record === undefined ? undefined : decodeState(record);
  }

  event(main: number, sub: number): EventRecord {
    return decodeEvent(main, sub, this.eventRecord(main, sub));
  }

  eventState(main: number, sub: number): KeyState {
    return decodeEventState(main, sub, this.eventRecord(main, sub));
  }

  eventRecord(main: number, sub: number): Uint8Array {
    const record = this.overlay.event(main, sub);
    assert(record !== undefined, `the event at revision ${main}.${sub} is not in the store`);
    return record;
  }

  /** The state at a revision that is not compacted, searched from the newest state. */
  stateAt(newest: KeyState, revision: number): KeyState | undefined {
    return stateAt(newest, revision, (main, sub) => this.eventState(main, sub));
  }

  /** The event records from one revision, inclusive, to another, exclusive. */
  *events(from: Revision, to: Revision): Generator<readonly [Revision, Uint8Array]> {
    const range = { start: encodeRevKey(from.main, from.sub), end: encodeRevKey(to.main, to.sub) };
    for (const [key, record] of this.overlay.scan("rev", range)) yield [decodeRevKey(key), record];
  }

  /** The key and value of a live state. */
  keyValue(state: KeyState, key: Uint8Array): KeyValue {
    return keyValueOf(state, key, this.event(state.main, state.sub).value);
  }

  /**
   * Adds the event that leads to `state`, which becomes the key's newest state. `slot` belongs to the key. Returns the
   * digest of the event.
   */
  append(slot: KeySlot | undefined, state: KeyState, key: Uint8Array, value: Uint8Array): number {
    const writer = this.#writer;
    const contentOffset = writeEvent(writer, state, key, value);
    this.overlay.appendEvent(state.main, state.sub, writer);
    if (slot === undefined) this.#addSlot(state, key);
    else this.#updateSlot(slot, state);
    const { slab, start, length } = writer;
    return xxh32(slab, start + contentOffset, start + length, 0);
  }

  #addSlot(state: KeyState, key: Uint8Array): void {
    const text = textFromBytes(key);
    this.#cache.add({ text, state, held: this.overlay.hold(tableOf(state), text, state) });
  }

  /**
   * The record in the overlay refers to the slot's state object. In the flushing generation it may therefore be newer
   * than the frozen batch. No read sees that, because the active generation has the same record.
   */
  #updateSlot(slot: KeySlot, next: KeyState): void {
    const { state, text, held } = slot;
    const before = tableOf(state);
    state.become(next);
    const table = tableOf(state);
    // A key is in at most one of the two tables.
    if (table !== before) this.overlay.hold(before, text, undefined);
    else if (held !== undefined && this.overlay.isActive(held)) return;
    slot.held = this.overlay.hold(table, text, state);
  }
}

function tableOf(state: KeyState): "cur" | "idx" {
  return state.deleted ? "idx" : "cur";
}

export function keyValueOf(state: KeyState, key: Uint8Array, value: Uint8Array): KeyValue {
  return {
    key,
    value,
    createRevision: BigInt(state.create),
    modRevision: BigInt(state.main),
    version: BigInt(state.version),
    lease: state.lease,
  };
}
