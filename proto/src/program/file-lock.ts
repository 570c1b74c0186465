import { randomUUID } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";

export type FileLock =
  | { readonly kind: "taken"; readonly release: () => void }
  /** `held`: somebody else has the lock. `unsupported`: the file system gives no locks. */
  | { readonly kind: "held" | "unsupported" | "failed"; readonly cause: Error };

/**
 * The purposes differ only for a lock file that this user can't write. `write` then fails. `read` takes a shared lock, which
 * excludes writers but no other readers.
 */
export type LockPurpose = "read" | "write";

export const NO_LOCKS_TEXT =
  "its file system gives no locks, as NFS does without its lock service; use a local file system";

/** SQLITE_BUSY and SQLITE_LOCKED. */
const heldCodes: ReadonlySet<number> = new Set([5, 6]);

/**
 * Locks a file until it is released or the process ends in any way. It uses SQLite's exclusive lock, which is a lock of
 * the operating system and also works within one process. Node.js has no flock, and a file with a process id would
 * outlive the process.
 */
export function lockFile(file: string, purpose: LockPurpose = "write"): FileLock {
  const lock = tryLock(file, purpose);
  return lock.kind === "held" && lacksLocks(file) ? { ...lock, kind: "unsupported" } : lock;
}

function tryLock(file: string, purpose: LockPurpose): FileLock {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(file);
    // Nothing is written, not even a journal, because this must work on a full disk.
    database.exec("PRAGMA busy_timeout = 0; PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = MEMORY");
    database.exec("BEGIN EXCLUSIVE");
    // For a file that it can only read, SQLite silently takes a shared lock. This write then fails. It is never committed.
    if (purpose === "write") database.exec("PRAGMA user_version = 1");
    return { kind: "taken", release: database.close.bind(database) };
  } catch (error) {
    database?.close();
    const cause = error as Error & { errcode?: number };
    return { kind: heldCodes.has((cause.errcode ?? 0) & 0xff) ? "held" : "failed", cause };
  }
}

/** SQLite reports ENOLCK as a lock that is held. A new file tells the two apart, because nobody can hold its lock. */
function lacksLocks(file: string): boolean {
  const probe = `${file}-probe-${randomUUID()}`;
  const lock = tryLock(probe, "write");
  if (lock.kind === "taken") lock.release();
  // On a read-only file system even the removal of a missing file fails.
  if (existsSync(probe)) rmSync(probe);
  return lock.kind === "held";
}
