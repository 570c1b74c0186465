import { DatabaseSync } from "node:sqlite";
import { FatalError } from "../../errors.ts";

/**
 * Locks a file until the returned function is called or the process ends in any way. It uses SQLite's exclusive lock,
 * which is a lock of the operating system and also works within one process. Node.js has no flock, and a file with a
 * process id would outlive the process.
 */
export function lockDirectory(file: string, directory: string): () => void {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(file);
    // Nothing is written, not even a journal, because this must work on a full disk.
    database.exec("PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = MEMORY; PRAGMA busy_timeout = 0;");
    database.exec("BEGIN EXCLUSIVE");
  } catch (cause) {
    database?.close();
    throw refusal(directory, cause as Error & { errcode?: number });
  }
  const held = database;
  return () => held.close();
}

const heldCodes = new Set([5, 6]);

function refusal(directory: string, cause: Error & { errcode?: number }): FatalError {
  if (heldCodes.has((cause.errcode ?? 0) & 0xff)) {
    return new FatalError(
      "directoryLocked",
      `the data directory ${directory} is in use by another process: stop it, or give this replica a directory of its own`,
      { cause },
    );
  }
  // In a container, the reader doesn't know as which user the replica runs.
  const advice = `It must be writable, and it and its files must belong to user ${process.getuid?.()} (chown -R)`;
  return new FatalError(
    "directoryUnusable",
    `the data directory ${directory} cannot be locked: ${cause.message}. ${advice}`,
    { cause },
  );
}
