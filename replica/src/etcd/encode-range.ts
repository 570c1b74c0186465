import { toBinary } from "@bufbuild/protobuf";
import type { KeyValue } from "@rstore/proto/etcd/kv";
import { type RangeResponse, RangeResponseSchema } from "@rstore/proto/etcd/rpc";
import { ByteWriter, sizedBytes, varintBytes } from "../mvcc/bytes.ts";

/** Tags of protobuf: the number of the field, and 2 for bytes or 0 for a varint. */
const tags = {
  kvs: 0x12,
  key: 0x0a,
  createRevision: 0x10,
  modRevision: 0x18,
  version: 0x20,
  value: 0x2a,
  lease: 0x30,
} as const;

/** A shorter list is not worth a buffer of its own. */
const LONG_MIN_KEYS = 16;

/** An integer of 64 bits, such as a lease, is written in two parts. The low part fills this many bytes of the varint. */
const LOW_BYTES = 4;

/**
 * Returns the same bytes as `toBinary`, several times faster. A list has no limit on its length and is encoded in one turn
 * of the event loop. For half a million keys, `toBinary` takes longer than the election timeout.
 */
export function encodeRange(response: RangeResponse): Uint8Array {
  const { $typeName, kvs, more, count } = response;
  if (kvs.length < LONG_MIN_KEYS) return toBinary(RangeResponseSchema, response);
  const head = toBinary(RangeResponseSchema, { ...response, kvs: [], more: false, count: 0n });
  const tail = toBinary(RangeResponseSchema, { $typeName, kvs: [], more, count });
  const sizes = kvs.map(sizeOf);
  const writer = new ByteWriter();
  writer.begin(sizes.reduce((sum, size) => sum + 1 + varintBytes(size) + size, head.length + tail.length));
  writer.bytes(head);
  kvs.forEach((keyValue, at) => {
    writer.u8(tags.kvs);
    writer.varint(sizes[at]!);
    writeBytes(writer, tags.key, keyValue.key);
    writeNumber(writer, tags.createRevision, keyValue.createRevision);
    writeNumber(writer, tags.modRevision, keyValue.modRevision);
    writeNumber(writer, tags.version, keyValue.version);
    writeBytes(writer, tags.value, keyValue.value);
    writeNumber(writer, tags.lease, keyValue.lease);
  });
  writer.bytes(tail);
  return writer.end();
}

function sizeOf({ key, createRevision, modRevision, version, value, lease }: KeyValue): number {
  const numbers =
    numberSize(createRevision) + numberSize(modRevision) + numberSize(version) + numberSize(lease);
  return numbers + bytesSize(key) + bytesSize(value);
}

function bytesSize(value: Uint8Array): number {
  return value.length === 0 ? 0 : 1 + sizedBytes(value);
}

function writeBytes(writer: ByteWriter, tag: number, value: Uint8Array): void {
  if (value.length === 0) return;
  writer.u8(tag);
  writer.sized(value);
}

function numberSize(value: bigint): number {
  const number = Number(value);
  if (number === 0) return 0;
  return 1 + (isPlain(number) ? varintBytes(number) : LOW_BYTES + varintBytes(highPart(value)));
}

function writeNumber(writer: ByteWriter, tag: number, value: bigint): void {
  const number = Number(value);
  if (number === 0) return;
  writer.u8(tag);
  if (isPlain(number)) {
    writer.varint(number);
    return;
  }
  const low = Number(BigInt.asUintN(7 * LOW_BYTES, value));
  for (let at = 0; at < LOW_BYTES; at++) writer.u8(((low >> (7 * at)) & 0x7f) | 0x80);
  writer.varint(highPart(value));
}

function isPlain(number: number): boolean {
  return number > 0 && number <= Number.MAX_SAFE_INTEGER;
}

function highPart(value: bigint): number {
  return Number(BigInt.asUintN(64, value) >> BigInt(7 * LOW_BYTES));
}
