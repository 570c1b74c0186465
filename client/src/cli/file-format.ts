/** The first bytes of a backup. */
export const BACKUP_MAGIC = "RSTOREBK";
/** In the meta pages of a bbolt file, such as a snapshot of etcd. */
export const BBOLT_MAGIC = 0xed0cdaed;
const BBOLT_MAGIC_OFFSET = 16;

/** The first bytes of gzip, zip, zstd, xz, bzip2 and lz4. */
const COMPRESSED = /^(1f8b|504b0304|28b52ffd|fd377a58|425a68|04224d18)/;
/** Text may contain the word at this offset, but not the zero that pads the field before it. */
const TAR_MAGIC = "\0ustar";
const TAR_MAGIC_OFFSET = 256;

/** {@link fileFormatOf} reads no more than this. */
export const FORMAT_MAX_BYTES = TAR_MAGIC_OFFSET + TAR_MAGIC.length;

export type FileFormat = "backup" | "etcd-snapshot" | "tar" | "compressed";

/** What to tell a person after the name of such a file. */
export const unpackAdvice = {
  tar: "is a tar archive: unpack it first",
  compressed: "is a compressed file: unpack it first",
} as const;

/** Recognizes a file by its first bytes. Undefined for all other files, such as an export. */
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
