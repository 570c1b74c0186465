import { crc32 } from "node:zlib";
import type { Fingerprint } from "./sections.ts";

export const FINGERPRINT_MAX_REVISIONS = 64;

/** Part of the backup format: checksums with other limits would differ for the same history. */
const REVISION_MAX_CHANGES = 256;
const REVISION_MAX_BYTES = 256 * 1024;

/** The CRC-32 of the first changes of one revision. */
export class RevisionChecksum {
  value = 0;
  changes = 0;
  bytes = 0;

  /** Returns false, and ignores the change, if the checksum is complete. */
  add(content: Uint8Array): boolean {
    if (this.changes >= REVISION_MAX_CHANGES || this.bytes >= REVISION_MAX_BYTES) return false;
    this.value = crc32(content, this.value);
    this.changes++;
    this.bytes += content.length;
    return true;
  }
}

/**
 * The fingerprints of the last 1, 2, 4, … revisions. The long ones tell more, and the short ones can still be compared
 * after a compaction. `checksums` belong to `revision` and the revisions before it, the newest first.
 */
export function fingerprintsOf(revision: number, checksums: readonly RevisionChecksum[]): Fingerprint[] {
  const bytes = Buffer.alloc(4 * checksums.length);
  for (const [at, { value }] of checksums.entries()) bytes.writeUInt32BE(value, 4 * at);
  const fingerprints: Fingerprint[] = [];
  for (let count = 1; count <= checksums.length; count *= 2) {
    fingerprints.push({ revision, count, checksum: crc32(bytes.subarray(0, 4 * count)) });
  }
  return fingerprints;
}
