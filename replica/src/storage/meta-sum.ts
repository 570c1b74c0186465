import type { KvReader, KvWrite } from "./kv-backend.types.ts";
import { checksumOf } from "./record-checksum.ts";
import { appliedKey, decodeStoreMeta } from "./store-meta.ts";

/**
 * Key of the record with the sum of the checksums of all other records in `meta`. Format, little-endian: the applied index
 * (u64), and the sum modulo 2³². It follows `appliedKey` directly, so that both are nearly always in one page.
 */
export const sumKey: Uint8Array = Buffer.from("applied/sum");

/** What a record adds to the sum. */
export function summandOf(key: Uint8Array, value: Uint8Array | undefined): number {
  return value === undefined || Buffer.compare(key, sumKey) === 0 ? 0 : checksumOf("meta", key, value);
}

/** Undefined if there is none, or if a program that does not keep the sum has applied entries since. */
export function readSum(store: Pick<KvReader, "get">): number | undefined {
  const record = store.get("meta", sumKey);
  if (record === undefined) return undefined;
  const applied = store.get("meta", appliedKey);
  const bytes = Buffer.from(record);
  const isOutdated =
    applied !== undefined && decodeStoreMeta(applied).appliedIndex > bytes.readBigUInt64LE(0);
  return isOutdated ? undefined : bytes.readUInt32LE(8);
}

/** `applied` is the value of `appliedKey`. Undefined while version 0.1.0 may write the store, because it does not keep the sum. */
export function sumWrite(sum: number, applied: Uint8Array): KvWrite | undefined {
  const { appliedIndex, clusterVersion } = decodeStoreMeta(applied);
  if (clusterVersion <= 1) return undefined;
  const value = Buffer.alloc(12);
  value.writeBigUInt64LE(appliedIndex, 0);
  value.writeUInt32LE(sum, 8);
  return { table: "meta", key: sumKey, value };
}
