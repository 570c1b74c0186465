import { type LockPurpose, lockFile, NO_LOCKS_TEXT } from "@rstore/proto/program/file-lock";
import { FatalError } from "../../errors.ts";

/** SQLITE_IOERR_READ, SQLITE_IOERR_FSTAT and SQLITE_IOERR_CORRUPTFS. */
const failedReadCodes: ReadonlySet<unknown> = new Set([266, 1802, 8458]);

/** Locks a directory by one of its files, until the returned function is called or the process ends in any way. */
export function lockDirectory(file: string, directory: string, purpose?: LockPurpose): () => void {
  const lock = lockFile(file, purpose);
  if (lock.kind === "taken") return lock.release;
  const { kind, cause } = lock;
  if (kind === "held") {
    throw new FatalError(
      "directoryLocked",
      `the data directory ${directory} is in use by another process: stop it, or give this replica a directory of its own`,
      { cause },
    );
  }
  const problem = `the data directory ${directory} cannot be locked`;
  if (failedReadCodes.has((cause as { errcode?: number }).errcode))
    throw new FatalError("diskFailed", `${problem} (${cause.message}): look at the disk (dmesg)`, { cause });
  // In a container, the reader doesn't know as which user the replica runs.
  const advice = `It must be writable, and it and its files must belong to user ${process.getuid?.()} (chown -R)`;
  const why = kind === "unsupported" ? NO_LOCKS_TEXT : `${cause.message}. ${advice}`;
  throw new FatalError("directoryUnusable", `${problem}: ${why}`, { cause });
}
