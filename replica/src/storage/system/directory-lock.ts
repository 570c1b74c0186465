import { closeSync, existsSync, openSync } from "node:fs";
import { join } from "node:path";
import { type LockPurpose, lockFile, NO_LOCKS_TEXT } from "@rstore/proto/program/file-lock";
import { FatalError } from "../../errors.ts";
import { processWithFile } from "./process-with-file.ts";

/** SQLITE_IOERR_READ, SQLITE_IOERR_FSTAT and SQLITE_IOERR_CORRUPTFS. */
const failedReadCodes: ReadonlySet<unknown> = new Set([266, 1802, 8458]);

/** Locks a directory by one of its files, until the returned function is called or the process ends in any way. */
export function lockDirectory(file: string, directory: string, purpose?: LockPurpose): () => void {
  // A deleted lock file excludes nobody. A running replica also keeps its superblock open.
  const user = existsSync(file) ? undefined : processWithFile(join(directory, "superblock"));
  if (user !== undefined) {
    const message = `the data directory ${directory} is in use by process ${user}, although its lock file was deleted: stop that process`;
    throw new FatalError("directoryLocked", message);
  }
  const lock = lockFile(file, purpose);
  if (lock.kind === "taken") return lock.release;
  const { kind, cause } = lock;
  if (kind === "held") {
    throw new FatalError(
      "directoryLocked",
      `the data directory ${directory} is in use by another process: stop it, or give this replica a directory of its own. Don't delete the lock file: the lock ends with its process`,
      { cause },
    );
  }
  const problem = `the data directory ${directory} cannot be locked`;
  if (failedReadCodes.has((cause as { errcode?: number }).errcode))
    throw new FatalError("diskFailed", `${problem} (${cause.message}): look at the disk (dmesg)`, { cause });
  if (kind === "failed") throwIfDiskRefuses(file);
  // In a container, the reader doesn't know as which user the replica runs.
  const advice = `It must be writable, and it and its files must belong to user ${process.getuid?.()} (chown -R)`;
  const why = kind === "unsupported" ? NO_LOCKS_TEXT : `${cause.message}. ${advice}`;
  throw new FatalError("directoryUnusable", `${problem}: ${why}`, { cause });
}

/** SQLite does not say why it can't write a file. Throws the system's error, unless the cause is the path or its permissions. */
function throwIfDiskRefuses(file: string): void {
  try {
    closeSync(openSync(file, "a", 0o644));
  } catch (error) {
    if (!["EACCES", "EPERM", "ENOENT"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
