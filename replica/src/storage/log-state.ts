import { crc32 } from "node:zlib";
import type { HardState, IndexedConfiguration } from "../raft/types.ts";
import type { StorageIdentity } from "./types.ts";

/** Keys in the table `meta` of `raft/`. */
export const identityKey: Uint8Array = Buffer.from("identity");
export const boundsKey: Uint8Array = Buffer.from("bounds");
export const baseConfigurationKey: Uint8Array = Buffer.from("configuration");

/** The bounds of the log and the hard state. Every transaction writes this record. */
export interface LogBounds {
  readonly hardState: HardState;
  /** The last removed entry; 0n if none was removed. */
  readonly baseIndex: bigint;
  readonly baseTerm: bigint;
  readonly basePosition: bigint;
  /** The last entry, or the base if the log is empty. If the stored log ends elsewhere, it is damaged (B10). */
  readonly lastIndex: bigint;
  readonly lastTerm: bigint;
  readonly lastPosition: bigint;
}

/**
 * Whether `log` is a later state than `other` of the same member. An unfinished copy of `other` never is: it may have the
 * same term, but it ends earlier.
 */
export function isLaterState(log: LogBounds, other: LogBounds): boolean {
  const entries = log.lastTerm - other.lastTerm || log.lastIndex - other.lastIndex;
  const terms = log.hardState.term - other.hardState.term;
  return entries >= 0n && terms >= 0n && entries + terms > 0n;
}

export const emptyBounds: LogBounds = {
  hardState: { term: 0n, vote: 0n, commit: 0n },
  baseIndex: 0n,
  baseTerm: 0n,
  basePosition: 0n,
  lastIndex: 0n,
  lastTerm: 0n,
  lastPosition: 0n,
};

const raftFormatVersion = 1;

export type Decoded<T> =
  { readonly value: T } | { readonly fault: "checksum" } | { readonly fault: "format" };

/** Format, little-endian: crc32 of the rest, format version, two zero bytes, u64 fields, further bytes. */
function encodeFields(fields: readonly bigint[], rest: Uint8Array = new Uint8Array()): Buffer {
  const bytes = Buffer.allocUnsafeSlow(8 + fields.length * 8 + rest.byteLength);
  bytes.writeUInt16LE(raftFormatVersion, 4);
  bytes.writeUInt16LE(0, 6);
  for (let i = 0; i < fields.length; i++) bytes.writeBigUInt64LE(fields[i]!, 8 + i * 8);
  bytes.set(rest, 8 + fields.length * 8);
  bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0);
  return bytes;
}

function decodeFields(bytes: Buffer, count: number): Decoded<{ fields: bigint[]; rest: Buffer }> {
  if (bytes.byteLength < 8 + count * 8 || bytes.readUInt32LE(0) !== crc32(bytes.subarray(4))) {
    return { fault: "checksum" };
  }
  if (bytes.readUInt16LE(4) !== raftFormatVersion) return { fault: "format" };
  const fields: bigint[] = [];
  for (let i = 0; i < count; i++) fields.push(bytes.readBigUInt64LE(8 + i * 8));
  return { value: { fields, rest: bytes.subarray(8 + count * 8) } };
}

export function encodeBounds(bounds: LogBounds): Buffer {
  const { hardState } = bounds;
  return encodeFields([
    hardState.term,
    hardState.vote,
    hardState.commit,
    bounds.baseIndex,
    bounds.baseTerm,
    bounds.basePosition,
    bounds.lastIndex,
    bounds.lastTerm,
    bounds.lastPosition,
  ]);
}

export function decodeBounds(bytes: Buffer): Decoded<LogBounds> {
  const decoded = decodeFields(bytes, 9);
  if ("fault" in decoded) return decoded;
  const [term, vote, commit, baseIndex, baseTerm, basePosition, lastIndex, lastTerm, lastPosition] = decoded
    .value.fields as [bigint, bigint, bigint, bigint, bigint, bigint, bigint, bigint, bigint];
  return {
    value: {
      hardState: { term, vote, commit },
      baseIndex,
      baseTerm,
      basePosition,
      lastIndex,
      lastTerm,
      lastPosition,
    },
  };
}

/** Absent fields are written as 0n, which is no valid cluster id, member id or index. */
export function encodeIdentity(identity: StorageIdentity): Buffer {
  return encodeFields([
    identity.memberId,
    identity.clusterId ?? 0n,
    identity.incarnation,
    identity.joinedIndex ?? 0n,
    identity.removedIndex ?? 0n,
  ]);
}

export function decodeIdentity(bytes: Buffer): Decoded<StorageIdentity> {
  const decoded = decodeFields(bytes, 5);
  if ("fault" in decoded) return decoded;
  const [memberId, clusterId, incarnation, joined, removed] = decoded.value.fields as [
    bigint,
    bigint,
    bigint,
    bigint,
    bigint,
  ];
  return {
    value: {
      memberId,
      clusterId: clusterId || undefined,
      incarnation,
      joinedIndex: joined || undefined,
      removedIndex: removed || undefined,
    },
  };
}

/** The configuration at the last compaction. If `store/` is lost, its members are asked for a snapshot. */
export interface BaseConfiguration {
  readonly index: IndexedConfiguration["index"];
  readonly configuration: Uint8Array;
}

export function encodeBaseConfiguration(base: BaseConfiguration): Buffer {
  return encodeFields([base.index], base.configuration);
}

export function decodeBaseConfiguration(bytes: Buffer): Decoded<BaseConfiguration> {
  const decoded = decodeFields(bytes, 1);
  if ("fault" in decoded) return decoded;
  return { value: { index: decoded.value.fields[0]!, configuration: decoded.value.rest } };
}

export function later(a: bigint, b: bigint): bigint {
  return a < b ? b : a;
}

export function earlier(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}
