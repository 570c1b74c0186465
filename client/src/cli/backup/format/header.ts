import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import { BACKUP_MAGIC, FORMAT_MAX_BYTES, fileFormatOf, unpackAdvice } from "../../file-format.ts";
import { BackupError } from "../backup-error.ts";
import type { ByteSource } from "./byte-source.ts";

/** The format of the file. Readers know all versions up to this one. */
export const FORMAT_VERSION = 1;

const MAGIC = Buffer.from(BACKUP_MAGIC);
const FIXED_BYTES = MAGIC.length + 8;
const HEADER_MAX_BYTES = 64 * 1024;

export type Compression = "zstd" | "gzip" | "none";

/** What a backup contains, as JSON at the beginning of the file. */
export interface BackupHeader {
  /** 16 random bytes in hexadecimal digits. */
  readonly id: string;
  readonly clusterId: string;
  /** The backup has the changes after this revision. 0: it is a full copy. */
  readonly afterRevision: number;
  readonly revision: number;
  /** The store had `revision` at this time, in ISO 8601. */
  readonly time: string;
  readonly clusterVersion: number;
  /** The program that wrote the file. */
  readonly writtenBy: string;
  /** Whether the writer of an increment has found no other history in the backups that it continues. */
  readonly historyChecked?: boolean;
  readonly compression: Compression;
  /** Undefined if the blocks are not encrypted. */
  readonly encryption?: BackupEncryption;
}

export interface BackupEncryption {
  readonly cipher: "aes-256-gcm";
  /** Differs for each file, so each has its own key. In hexadecimal digits. */
  readonly salt: string;
  /** Tells a wrong key from damage. */
  readonly keyCheck: string;
  /** Equal in the backups of one cluster that have the same key. Earlier versions don't write it. */
  readonly keyId?: string;
}

export function drawId(): string {
  return randomBytes(16).toString("hex");
}

/** Magic number, format version and length (4 bytes each, big-endian), JSON, and the CRC-32 of all this. */
export function encodeHeader(header: BackupHeader): Buffer {
  const json = Buffer.from(JSON.stringify(header));
  const head = Buffer.alloc(FIXED_BYTES);
  MAGIC.copy(head);
  head.writeUInt32BE(FORMAT_VERSION, MAGIC.length);
  head.writeUInt32BE(json.length, MAGIC.length + 4);
  const bytes = Buffer.concat([head, json, Buffer.alloc(4)]);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, -4)), bytes.length - 4);
  return bytes;
}

/** Returns advice for a file of another known format, or an empty string. Backup tools often pack etcd's snapshots. */
async function adviceForFormat(start: Buffer, source: ByteSource): Promise<string> {
  const format = fileFormatOf(Buffer.concat([start, await source.take(FORMAT_MAX_BYTES - start.length)]));
  if (format === "etcd-snapshot") {
    return ". It looks like a database of etcd. To check a snapshot of etcd, restore it into an empty folder: `rstore restore FILE --data-dir FOLDER`";
  }
  return format === "tar" || format === "compressed" ? `. It ${unpackAdvice[format]}` : "";
}

export async function readHeader(
  source: ByteSource,
  name: string,
): Promise<{ header: BackupHeader; bytes: Buffer }> {
  const fixed = await source.take(FIXED_BYTES);
  const begins = fixed.subarray(0, MAGIC.length);
  if (fixed.length === 0) throw new BackupError(`${name} is empty`);
  if (!begins.equals(MAGIC.subarray(0, begins.length))) {
    throw new BackupError(`${name} is not a backup of rstore${await adviceForFormat(fixed, source)}`);
  }
  if (fixed.length < FIXED_BYTES) throw new BackupError(`${name} is cut off in its header`);
  const version = fixed.readUInt32BE(MAGIC.length);
  const length = fixed.readUInt32BE(MAGIC.length + 4);
  if (version > FORMAT_VERSION) {
    const message = `${name} has format ${version}, and this rstore knows formats up to ${FORMAT_VERSION}: use the version that wrote it, or a newer one`;
    throw new BackupError(message);
  }
  if (version === 0 || length > HEADER_MAX_BYTES) throw new BackupError(`${name}: the header is damaged`);
  const rest = await source.take(length + 4);
  if (rest.length < length + 4) throw new BackupError(`${name} is cut off in its header`);
  const bytes = Buffer.concat([fixed, rest]);
  if (rest.readUInt32BE(length) !== crc32(bytes.subarray(0, -4))) {
    throw new BackupError(`${name}: the header is damaged`);
  }
  return { header: JSON.parse(rest.toString("utf8", 0, length)) as BackupHeader, bytes };
}
