import { crc32 } from "node:zlib";
import type { Table } from "./kv-backend.types.ts";

/** Each record of `store/` begins with a crc32 of its table, key and value. */
export const checksumBytes = 4;

const tableSeeds: Record<Table, number> = {
  meta: crc32("meta"),
  rev: crc32("rev"),
  cur: crc32("cur"),
  idx: crc32("idx"),
};

export function checksumOf(table: Table, key: Uint8Array, value: Uint8Array): number {
  return crc32(value, crc32(key, tableSeeds[table]));
}

/** The value in a stored record; undefined if the record is damaged or belongs to another table. */
export function verifiedValue(table: Table, key: Uint8Array, record: Buffer): Buffer | undefined {
  if (record.byteLength < checksumBytes) return undefined;
  const value = record.subarray(checksumBytes);
  return record.readUInt32LE(0) === checksumOf(table, key, value) ? value : undefined;
}
