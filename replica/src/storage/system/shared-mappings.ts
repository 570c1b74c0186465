import { rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

/** The files by which a start tests the file system. They stay if the process is killed meanwhile. */
export const probeNames: readonly string[] = ["", "-wal", "-shm", "-journal"].map(
  (end) => `mapping-probe${end}`,
);

/** SQLITE_IOERR_SHMMAP: the index of a write-ahead log could not be mapped. */
const MAPPING_FAILED = 5386;

/** The check is skipped below this much free space, because SQLite's write to its mapping could then cause SIGBUS. */
const FREE_MIN_BYTES = 4 * 1024 * 1024;

/**
 * Whether the file system of a locked directory is known to refuse shared mappings. LMDB's error does not name this
 * cause. Node.js has no mmap, so SQLite is asked to map a small file in the same way.
 */
export function refusesMappings(directory: string): boolean {
  const { bavail, bsize } = statfsSync(directory);
  if (bavail * bsize < FREE_MIN_BYTES) return false;
  const paths = probeNames.map((name) => join(directory, name));
  const remove = (): void => {
    for (const path of paths) rmSync(path, { force: true });
  };
  remove();
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(paths[0]!);
    database.exec("PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; PRAGMA user_version;");
    return false;
  } catch (error) {
    // Other causes, such as a disk without free inodes, get their own message later.
    return (error as { errcode?: number }).errcode === MAPPING_FAILED;
  } finally {
    database?.close();
    remove();
  }
}
