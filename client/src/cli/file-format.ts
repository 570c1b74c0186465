/** The first bytes of a backup. */
export const BACKUP_MAGIC = "RSTOREBK";
/** The number that marks the meta pages of bbolt, the file format of etcd's snapshots. */
export const BBOLT_MAGIC = 0xed0cdaed;
const BBOLT_MAGIC_OFFSET = 16;

/** The first bytes of gzip, zip, zstd, xz, bzip2 and lz4. */
const COMPRESSED = /^(1f8b|504b0304|28b52ffd|fd377a58|425a68|04224d18)/;
/** The magic of tar, with the zero byte before it, so that a text that contains "ustar" does not match. */
const TAR_MAGIC = "\0ustar";
const TAR_MAGIC_OFFSET = 256;

/** The number of bytes at the start of a file that {@link fileFormatOf} needs to recognize every format. */
export const FORMAT_MAX_BYTES = TAR_MAGIC_OFFSET + TAR_MAGIC.length;

export type FileFormat = "backup" | "etcd-snapshot" | "tar" | "compressed";

/** Error messages for packed files. The caller puts the name of the file before them. */
export const unpackAdvice = {
  tar: "is a tar archive: unpack it first",
  compressed: "is a compressed file: unpack it first",
} as const;

/** Returns the format that the first bytes of a file show, or undefined if it is no `FileFormat`, as for an export. */
export function fileFormatOf(start: Uint8Array): FileFormat | undefined {
  const bytes = Buffer.from(start.subarray(0, FORMAT_MAX_BYTES));
  // A tar archive begins with the name of its first file, which may look like another magic number.
  if (bytes.toString("latin1", TAR_MAGIC_OFFSET) === TAR_MAGIC) return "tar";
  if (bytes.toString("latin1").startsWith(BACKUP_MAGIC)) return "backup";
  if (COMPRESSED.test(bytes.toString("hex"))) return "compressed";
  const isBbolt =
    bytes.length >= BBOLT_MAGIC_OFFSET + 4 && bytes.readUInt32LE(BBOLT_MAGIC_OFFSET) === BBOLT_MAGIC;
  return isBbolt ? "etcd-snapshot" : undefined;
}
