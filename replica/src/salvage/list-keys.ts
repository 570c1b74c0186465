import type { Certainty, SalvagedKey } from "@rstore/proto/backup/salvage-stream";
import { NO_BYTES } from "../mvcc/bytes.ts";
import type { KeyState } from "../mvcc/history.ts";
import { decodeEvent, decodeState, type EventRecord, encodeRevKey } from "../mvcc/records.ts";
import type { KvReader } from "../storage/kv-backend.types.ts";
import { EVERYTHING, type SalvagedStore } from "./salvaged-store.ts";

const BATCH_BYTES = 256 * 1024;
/** The other fields of a key as JSON. */
const KEY_OVERHEAD_BYTES = 128;

/** Yields each key of the revision once, in batches. `reader` is the state after the log, and `store` its base unless the log sufficed. */
export function* listKeys(
  store: SalvagedStore | undefined,
  reader: KvReader,
  revision: number,
): Generator<SalvagedKey[]> {
  let [batch, bytes]: [SalvagedKey[], number] = [[], 0];
  for (const found of allKeys(store, reader, revision)) {
    batch.push(found);
    bytes += KEY_OVERHEAD_BYTES + found.key.length + found.value.length;
    if (bytes < BATCH_BYTES) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  yield batch;
}

function* allKeys(
  store: SalvagedStore | undefined,
  reader: KvReader,
  revision: number,
): Generator<SalvagedKey> {
  if (store) store.isStrict = false;
  for (const [key, record] of reader.scan("cur", EVERYTHING)) {
    const state = decodeState(record);
    const event = reader.get("rev", encodeRevKey(state.main, state.sub));
    yield event
      ? describe("verified", decodeEvent(state.main, state.sub, event))
      : unverified(store, key, state);
  }
  if (store?.openRevision === revision + 1) yield* keysOfUnfinishedDelete(store);
  for (const { key, state } of store?.uncertainKeys() ?? []) yield unverified(store, key, decodeState(state));
}

/** No client has seen half of a delete, so the keys that it has reached are saved with their last values. */
function* keysOfUnfinishedDelete(store: SalvagedStore): Generator<SalvagedKey> {
  for (const [key, record] of store.scan("idx", EVERYTHING)) {
    const state = decodeState(record);
    if (state.main !== store.openRevision) continue;
    const { previousMain, previousSub } = state;
    const event = store.get("rev", encodeRevKey(previousMain, previousSub));
    yield event
      ? describe("verified", decodeEvent(previousMain, previousSub, event))
      : { ...describe("lost", { key, state, value: NO_BYTES }), modRevision: previousMain };
  }
}

function unverified(store: SalvagedStore | undefined, key: Uint8Array, state: KeyState): SalvagedKey {
  const event = store?.newestEventOf(key);
  // A value from before the key was deleted and created again is not offered.
  return event?.state.create === state.create
    ? describe("uncertain", event)
    : describe("lost", { key, state, value: NO_BYTES });
}

function describe(certainty: Certainty, { key, value, state }: EventRecord): SalvagedKey {
  return {
    certainty,
    key: Buffer.from(key).toString("base64"),
    value: Buffer.from(value).toString("base64"),
    createRevision: state.create,
    modRevision: state.main,
    version: state.version,
    lease: String(state.lease),
  };
}
