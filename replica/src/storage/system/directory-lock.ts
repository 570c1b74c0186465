import { lockFile, NO_LOCKS_TEXT } from "@rstore/proto/program/file-lock";
import { FatalError } from "../../errors.ts";

/** Locks a directory by one of its files, until the returned function is called or the process ends in any way. */
export function lockDirectory(file: string, directory: string): () => void {
  const lock = lockFile(file);
  if (lock.kind === "taken") return lock.release;
  const { kind, cause } = lock;
  if (kind === "held") {
    throw new FatalError(
      "directoryLocked",
      `the data directory ${directory} is in use by another process: stop it, or give this replica a directory of its own`,
      { cause },
    );
  }
  // In a container, the reader doesn't know as which user the replica runs.
  const advice = `It must be writable, and it and its files must belong to user ${process.getuid?.()} (chown -R)`;
  const why = kind === "unsupported" ? NO_LOCKS_TEXT : `${cause.message}. ${advice}`;
  throw new FatalError("directoryUnusable", `the data directory ${directory} cannot be locked: ${why}`, {
    cause,
  });
}
