import { FieldReader, VARINT_MAX_BYTES, writeVarint } from "./numbers.ts";

/**
 * State of a backup that takes no revision. Each backup contains it whole. A reader must refuse a kind below
 * `OPTIONAL_KINDS_FROM` that it does not know, because the restored store would lack it.
 */
export const sectionKinds = {
  leases: 1,
  /** Users, roles and their permissions. */
  access: 2,
  /** Revisions over time, by which a restore finds the revision for a time. */
  times: 128,
  /** Checksums of the last changes, which tell two histories of a store apart. */
  fingerprints: 129,
} as const;

export const OPTIONAL_KINDS_FROM = 128;

/** A lease: id (8 bytes, big-endian), TTL and remaining time in milliseconds. */
export interface BackupLease {
  readonly id: bigint;
  readonly ttlMs: number;
  readonly remainingMs: number;
}

/** The store had this revision at this time, in milliseconds since 1970. */
export interface BackupTime {
  readonly revision: number;
  readonly timeMs: number;
}

/** A checksum of the changes of `count` revisions, the last of which is `revision`. */
export interface Fingerprint {
  readonly revision: number;
  readonly count: number;
  readonly checksum: number;
}

export function encodeLeases(leases: readonly BackupLease[]): Uint8Array {
  const bytes = new Uint8Array(leases.length * (8 + 2 * VARINT_MAX_BYTES));
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const { id, ttlMs, remainingMs } of leases) {
    view.setBigUint64(at, id);
    at = writeVarint(bytes, writeVarint(bytes, at + 8, ttlMs), remainingMs);
  }
  return bytes.subarray(0, at);
}

export function decodeLeases(bytes: Uint8Array): BackupLease[] {
  const reader = new FieldReader(bytes);
  const leases: BackupLease[] = [];
  while (!reader.isAtEnd) {
    leases.push({ id: reader.u64(), ttlMs: reader.varint(), remainingMs: reader.varint() });
  }
  return leases;
}

export function encodeTimes(times: readonly BackupTime[]): Uint8Array {
  const bytes = new Uint8Array(times.length * 2 * VARINT_MAX_BYTES);
  let at = 0;
  for (const { revision, timeMs } of times) {
    at = writeVarint(bytes, writeVarint(bytes, at, revision), timeMs);
  }
  return bytes.subarray(0, at);
}

export function decodeTimes(bytes: Uint8Array): BackupTime[] {
  const reader = new FieldReader(bytes);
  const times: BackupTime[] = [];
  while (!reader.isAtEnd) times.push({ revision: reader.varint(), timeMs: reader.varint() });
  return times;
}

export function encodeFingerprints(fingerprints: readonly Fingerprint[]): Uint8Array {
  const bytes = new Uint8Array(fingerprints.length * 3 * VARINT_MAX_BYTES);
  let at = 0;
  for (const { revision, count, checksum } of fingerprints) {
    for (const field of [revision, count, checksum]) at = writeVarint(bytes, at, field);
  }
  return bytes.subarray(0, at);
}

export function decodeFingerprints(bytes: Uint8Array): Fingerprint[] {
  const reader = new FieldReader(bytes);
  const fingerprints: Fingerprint[] = [];
  while (!reader.isAtEnd) {
    fingerprints.push({ revision: reader.varint(), count: reader.varint(), checksum: reader.varint() });
  }
  return fingerprints;
}
