import { crc32 } from "node:zlib";
import type { Entry } from "../../raft/types.ts";
import {
  decodeLogRecord,
  encodeLogRecord,
  entryBytes,
  entryKey,
  type LogRecord,
  type LogRecordFault,
} from "../log-record.ts";
import {
  type BaseConfiguration,
  type Decoded,
  decodeBaseConfiguration,
  decodeBounds,
  decodeIdentity,
  encodeBaseConfiguration,
  encodeBounds,
  encodeIdentity,
  type LogBounds,
} from "../log-state.ts";
import type { StorageIdentity } from "../types.ts";

const frameFormatVersion = 1;

export const saltBytes = 8;

/**
 * Format of the header, little-endian: salt of the segment, crc32 of the following bytes, length of the frame, crc32 of
 * the previous frame, durable offset, format version, flags, two zero bytes, number of entries.
 */
const headerBytes = saltBytes + 4 * 4 + 8;

const lengthBytes = 4;

/** Space in each segment for its last frame. */
export const sealMaxBytes = 256;

const holdsIdentity = 1;
const holdsConfiguration = 2;
const isSeal = 4;
const knownFlags = holdsIdentity | holdsConfiguration | isSeal;

/** The contents of one atomic write. */
export interface Frame {
  /**
   * The bounds of the log after this frame. They end with the frame's entries, which replace earlier entries with the
   * same indexes.
   */
  readonly bounds: LogBounds;
  /** Always present in the first frame of a segment, so that earlier segments can be removed. */
  readonly identity: StorageIdentity | undefined;
  readonly baseConfiguration: BaseConfiguration | undefined;
  readonly entries: readonly Entry[];
  /** Whether this is the last frame of its segment. The next segment already exists. */
  readonly isSeal: boolean;
}

/** Connects a frame to its segment and to the previous frame. */
export interface FrameLink {
  /** Random for each segment, so that old frames in a reused file are ignored. */
  readonly salt: Uint8Array;
  /** Checksum of the previous frame, possibly in the previous segment; 0 for the first frame of the log. */
  readonly previous: number;
  /** All bytes of the segment before this offset were durable when the frame was written. */
  readonly durableOffset: number;
}

/** The positions of a frame's entries. */
export interface FrameRecords extends Pick<Frame, "bounds" | "entries"> {
  /** The position of each entry, as in `LogRecord`. */
  readonly positions: readonly bigint[];
  /** The offset of each entry's record within the frame. */
  readonly recordOffsets: readonly number[];
}

export interface EncodedFrame extends FrameRecords {
  readonly bytes: Buffer;
  readonly checksum: number;
}

export interface FoundFrame extends Frame, FrameRecords {
  readonly previous: number;
  readonly durableOffset: number;
  readonly checksum: number;
  readonly byteLength: number;
}

/** `bad` means that there is no complete frame. */
export type FrameFault = "bad" | "format";

export function encodeFrame(frame: Frame, link: FrameLink): EncodedFrame {
  const { bounds, identity, baseConfiguration, entries } = frame;
  const parts: Buffer[] = [encodeBounds(bounds)];
  if (identity) parts.push(encodeIdentity(identity));
  if (baseConfiguration) parts.push(encodeBaseConfiguration(baseConfiguration));
  const positions = positionsOf(entries, bounds.lastPosition);
  for (const [i, entry] of entries.entries()) {
    parts.push(encodeLogRecord(entryKey(entry.index), entry, positions[i]!));
  }
  let byteLength = headerBytes;
  for (const part of parts) byteLength += lengthBytes + part.byteLength;
  const bytes = Buffer.allocUnsafeSlow(byteLength);
  let at = headerBytes;
  const offsets: number[] = [];
  for (const part of parts) {
    offsets.push(at);
    bytes.writeUInt32LE(part.byteLength, at);
    bytes.set(part, at + lengthBytes);
    at += lengthBytes + part.byteLength;
  }
  bytes.set(link.salt, 0);
  bytes.writeUInt32LE(byteLength, 12);
  bytes.writeUInt32LE(link.previous, 16);
  bytes.writeUInt32LE(link.durableOffset, 20);
  bytes[24] = frameFormatVersion;
  bytes[25] =
    (identity ? holdsIdentity : 0) |
    (baseConfiguration ? holdsConfiguration : 0) |
    (frame.isSeal ? isSeal : 0);
  bytes.writeUInt16LE(0, 26);
  bytes.writeUInt32LE(entries.length, 28);
  const checksum = crc32(bytes.subarray(12));
  bytes.writeUInt32LE(checksum, 8);
  return {
    bytes,
    checksum,
    bounds,
    entries,
    positions,
    recordOffsets: offsets.slice(parts.length - entries.length),
  };
}

/** `lastPosition` is the position of the last entry. */
function positionsOf(entries: readonly Entry[], lastPosition: bigint): bigint[] {
  const positions: bigint[] = [];
  let position = lastPosition;
  for (let i = entries.length - 1; i >= 0; i--) {
    positions[i] = position;
    position -= BigInt(entryBytes(entries[i]!));
  }
  return positions;
}

/** Decodes the frame at an offset of a segment. The `data` of its entries are views of `segment`. */
export function decodeFrame(segment: Buffer, at: number, salt: Uint8Array): FoundFrame | FrameFault {
  if (at + headerBytes > segment.byteLength) return "bad";
  if (segment.compare(salt, 0, saltBytes, at, at + saltBytes) !== 0) return "bad";
  const byteLength = segment.readUInt32LE(at + 12);
  if (byteLength < headerBytes || at + byteLength > segment.byteLength) return "bad";
  const bytes = segment.subarray(at, at + byteLength);
  if (bytes.readUInt32LE(8) !== crc32(bytes.subarray(12))) return "bad";
  const flags = bytes[25]!;
  if (bytes[24] !== frameFormatVersion || (flags & ~knownFlags) !== 0) return "format";
  return decodeContents(bytes, flags) ?? "format";
}

/** Undefined if the checksum is correct but a part cannot be read, because a newer version wrote it. */
function decodeContents(bytes: Buffer, flags: number): FoundFrame | undefined {
  const offsets = partOffsets(bytes);
  const parts = offsets.map((at) =>
    bytes.subarray(at + lengthBytes, at + lengthBytes + bytes.readUInt32LE(at)),
  );
  const count = bytes.readUInt32LE(28);
  const heads = parts.length - count;
  if (heads !== 1 + (flags & holdsIdentity ? 1 : 0) + (flags & holdsConfiguration ? 1 : 0)) return undefined;
  const bounds = decodedValue(decodeBounds(parts[0]!));
  const identity = flags & holdsIdentity ? decodedValue(decodeIdentity(parts[1]!)) : undefined;
  const baseConfiguration =
    flags & holdsConfiguration ? decodedValue(decodeBaseConfiguration(parts[heads - 1]!)) : undefined;
  if (!bounds || (flags & holdsIdentity && !identity)) return undefined;
  if (flags & holdsConfiguration && !baseConfiguration) return undefined;
  const first = bounds.lastIndex - BigInt(count) + 1n;
  const records: LogRecord[] = [];
  for (const [i, part] of parts.slice(heads).entries()) {
    const record = decodeLogRecord(entryKey(first + BigInt(i)), part);
    if (typeof record === "string") return undefined;
    records.push(record);
  }
  return {
    bounds,
    identity,
    baseConfiguration,
    entries: records.map(({ entry }) => entry),
    positions: records.map(({ position }) => position),
    isSeal: (flags & isSeal) !== 0,
    previous: bytes.readUInt32LE(16),
    durableOffset: bytes.readUInt32LE(20),
    checksum: bytes.readUInt32LE(8),
    byteLength: bytes.byteLength,
    recordOffsets: offsets.slice(heads),
  };
}

/** Each part is preceded by its length. */
function partOffsets(bytes: Buffer): number[] {
  const offsets: number[] = [];
  for (let at = headerBytes; at + lengthBytes <= bytes.byteLength;) {
    offsets.push(at);
    at += lengthBytes + bytes.readUInt32LE(at);
  }
  return offsets;
}

function decodedValue<T>(decoded: Decoded<T>): T | undefined {
  return "value" in decoded ? decoded.value : undefined;
}

/** The size of the record at an offset; undefined if its length is cut off. */
export function recordBytes(bytes: Buffer, at: number): number | undefined {
  return at + lengthBytes > bytes.byteLength ? undefined : lengthBytes + bytes.readUInt32LE(at);
}

/** Decodes the complete record at an offset. */
export function decodeRecord(bytes: Buffer, at: number, index: bigint): LogRecord | LogRecordFault {
  return decodeLogRecord(entryKey(index), bytes.subarray(at + lengthBytes, at + recordBytes(bytes, at)!));
}

/**
 * Whether a later frame states that the bytes at `offset` were durable. In that case they are damaged. Otherwise they
 * are the end of a write that a crash cut off and that nothing relied on.
 */
export function wasDurable(segment: Buffer, offset: number, salt: Uint8Array): boolean {
  for (let at = segment.indexOf(salt, offset + 1); at >= 0; at = segment.indexOf(salt, at + 1)) {
    const frame = decodeFrame(segment, at, salt);
    // With a correct checksum, this field can be read even if the format is unknown.
    const durableOffset = typeof frame === "object" ? frame.durableOffset : segment.readUInt32LE(at + 20);
    if (frame !== "bad" && durableOffset > offset) return true;
  }
  return false;
}

/** The last intact frame of a segment that is not sealed. */
interface LastFrame {
  readonly begin: number;
  readonly end: number;
  readonly checksum: number;
  readonly hasEntries: boolean;
}

/**
 * Whether the file has lost its end, which a crash can't cause (B10). A frame is written only if it leaves room for a seal.
 * The exceptions are the first frame, and two small ones without entries: the seal, and the frame of a clean stop.
 */
export function isCutOff(segment: Buffer, salt: Uint8Array, last: LastFrame): boolean {
  const rest = segment.subarray(last.end);
  if (last.begin > 0 && last.hasEntries && rest.byteLength < sealMaxBytes) return true;
  const hasNext =
    rest.byteLength >= headerBytes &&
    rest.subarray(0, saltBytes).equals(salt) &&
    rest.readUInt32LE(16) === last.checksum;
  return hasNext && rest.readUInt32LE(12) > Math.max(rest.byteLength, sealMaxBytes);
}
