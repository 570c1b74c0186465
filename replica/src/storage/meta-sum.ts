import { HISTORY_META_KEY } from "../mvcc/meta.ts";
import type { KvWrite } from "./kv-backend.types.ts";
import { checksumOf } from "./record-checksum.ts";
import { appliedKey, decodeStoreMeta } from "./store-meta.ts";

/**
 * Key of the record with the sum of the checksums of all other records in `meta`. It follows `appliedKey` directly, so that both
 * are nearly always in one page. Format, little-endian: applied index (u64), sum modulo 2³², checksum of the history's counters.
 */
export const sumKey: Uint8Array = Buffer.from("applied/sum");
/** A record of another size has another format. It counts as missing, and is replaced. */
const recordBytes = 16;

type ReadMeta = (key: Uint8Array) => Uint8Array | undefined;

/** What a record adds to the sum. */
export function summandOf(key: Uint8Array, value: Uint8Array | undefined): number {
  return value === undefined || Buffer.compare(key, sumKey) === 0 ? 0 : checksumOf("meta", key, value);
}

/**
 * Returns the stored sum, or:
 * - undefined if there is none, or a program that does not keep it has applied entries since.
 * - "mismatch" if the sum, the applied index and the counters are from different commits.
 */
export function readSum(read: ReadMeta): number | "mismatch" | undefined {
  const [record, applied] = [read(sumKey), read(appliedKey)];
  if (record?.byteLength !== recordBytes || applied === undefined) return undefined;
  const bytes = Buffer.from(record);
  const entriesSince = decodeStoreMeta(applied).appliedIndex - bytes.readBigUInt64LE(0);
  if (entriesSince > 0n) return undefined;
  return entriesSince === 0n && bytes.readUInt32LE(12) === countersChecksum(read)
    ? bytes.readUInt32LE(8)
    : "mismatch";
}

/**
 * Returns the write that stores the sum. There is none while version 0.1.0, which does not keep the sum, may write the store.
 * `read` must give the records as they are after the commit.
 */
export function sumWrite(sum: number, read: ReadMeta): KvWrite | undefined {
  const applied = read(appliedKey);
  const meta = applied && decodeStoreMeta(applied);
  if (meta === undefined || meta.clusterVersion <= 1) return undefined;
  const value = Buffer.alloc(recordBytes);
  value.writeBigUInt64LE(meta.appliedIndex, 0);
  value.writeUInt32LE(sum, 8);
  value.writeUInt32LE(countersChecksum(read), 12);
  return { table: "meta", key: sumKey, value };
}

function countersChecksum(read: ReadMeta): number {
  return summandOf(HISTORY_META_KEY, read(HISTORY_META_KEY));
}
