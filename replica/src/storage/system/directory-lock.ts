import { closeSync, existsSync, openSync } from "node:fs";
import { type LockPurpose, lockFile, NO_LOCKS_TEXT } from "@rstore/proto/program/file-lock";
import { FatalError } from "../../errors.ts";
import type { LockedPaths } from "../machine.types.ts";
import { processWithFile } from "./process-with-file.ts";

/** SQLITE_IOERR_READ, SQLITE_IOERR_FSTAT and SQLITE_IOERR_CORRUPTFS. */
const failedReadCodes: ReadonlySet<unknown> = new Set([266, 1802, 8458]);

/** Locks a directory by one of its files, until the returned function is called or the process ends in any way. */
export function lockDirectory(paths: LockedPaths, purpose?: LockPurpose): () => void {
  const { directory, lock: file, superblock } = paths;
  // A deleted lock file excludes nobody. A running replica also keeps its superblock open.
  const user = existsSync(file) ? undefined : processWithFile(superblock);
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
  if (failedReadCodes.has((cause as { errcode?: number }).errcode))
    throw Object.assign(new Error(`${file} can't be read: ${cause.message}`, { cause }), { code: "EIO" });
  if (kind === "failed") throwIfDiskRefuses(file);
  // In a container, the reader doesn't know as which user the replica runs.
  const advice = `It must be writable, and it and its files must belong to user ${process.getuid?.()} (chown -R)`;
  const why = kind === "unsupported" ? NO_LOCKS_TEXT : `${cause.message}. ${advice}`;
  throw new FatalError("directoryUnusable", `the data directory ${directory} cannot be locked: ${why}`, {
    cause,
  });
}

/**
 * SQLite does not say why it can't write a file, so the file is opened again to get the error of the system. A wrong path or
 * missing permissions are left to the caller.
 */
function throwIfDiskRefuses(file: string): void {
  try {
    closeSync(openSync(file, "a", 0o644));
  } catch (error) {
    if (!["EACCES", "EPERM", "ENOENT"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
