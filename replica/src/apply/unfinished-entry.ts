import { ByteReader, ByteWriter, bytesFromText, sizedBytes, VARINT_MAX_BYTES } from "../mvcc/bytes.ts";
import type { Overlay } from "../mvcc/overlay.ts";
import { UnknownFormatError } from "../mvcc/records.ts";
import type { Entry } from "../raft/types.ts";
import type { KvReader } from "../storage/kv-backend.types.ts";
import type { WriteResult } from "./operation.ts";
import { decodeResult, encodeResult } from "./result-codec.ts";

const KEY = bytesFromText("unfinished");
const FORMAT = 1;
/** Record in table `meta`: index and term of the entry, 8 bytes each. Separate, because older builds read only format 1. */
const TERM_KEY = bytesFromText("unfinished/term");

/** The entry after the applied index, if only part of its changes are in the store. */
export interface UnfinishedEntry {
  readonly index: bigint;
  /** The results of the finished operations. */
  readonly results: readonly WriteResult[];
  /** Keys that the unfinished operation has deleted so far. */
  readonly deleted: number;
}

/**
 * Record in table `meta`: format (1 byte), index (8 bytes), deleted keys, number of results, and each result with its
 * length.
 */
export function saveUnfinished(
  overlay: Overlay,
  { index, term, results, deleted }: UnfinishedEntry & Pick<Entry, "term">,
): void {
  const encoded = results.map(encodeResult);
  const sizeBytes = encoded.reduce((sum, data) => sum + sizedBytes(data), 9 + 2 * VARINT_MAX_BYTES);
  const writer = new ByteWriter(sizeBytes);
  writer.begin(sizeBytes);
  writer.u8(FORMAT);
  writer.big64(index);
  writer.varint(deleted);
  writer.varint(encoded.length);
  for (const data of encoded) writer.sized(data);
  overlay.set("meta", KEY, writer.end());
  const position = Buffer.alloc(16);
  position.writeBigUInt64BE(index);
  position.writeBigUInt64BE(term, 8);
  overlay.set("meta", TERM_KEY, position);
}

/**
 * Whether the store has a part of another entry with this index. A member that has replaced a lost store by a snapshot keeps
 * its log, which may end with entries that were never committed.
 */
export function isSuperseded(store: Pick<KvReader, "get">, { index, term }: Entry): boolean {
  const record = store.get("meta", TERM_KEY);
  if (record === undefined) return false;
  const reader = new ByteReader(record);
  return reader.big64() === index && reader.big64() !== term;
}

export function loadUnfinished(store: Pick<KvReader, "get">): UnfinishedEntry | undefined {
  const record = store.get("meta", KEY);
  if (record === undefined) return undefined;
  const reader = new ByteReader(record);
  const format = reader.u8();
  if (format !== FORMAT) throw new UnknownFormatError("record of an unfinished entry", format);
  const index = reader.big64();
  const deleted = reader.varint();
  const results: WriteResult[] = [];
  for (let left = reader.varint(); left > 0; left--) results.push(decodeResult(reader.sized()));
  reader.finish();
  return { index, results, deleted };
}

export function dropUnfinished(overlay: Overlay): void {
  overlay.delete("meta", KEY);
  overlay.delete("meta", TERM_KEY);
}
