import { join } from "node:path";
import { type LockPurpose, lockFile, NO_LOCKS_TEXT } from "@rstore/proto/program/file-lock";
import { folderError } from "./folder-error.ts";
import { LocalError } from "./local-error.ts";
import { localCommand } from "./store-folder.ts";

export interface DirectoryLock {
  release(): void;
}

/** Another process has the lock. */
export class DirectoryHeldError extends LocalError {}

export function lockFilePath(dataDir: string): string {
  return join(dataDir, "lock.db");
}

/** Lets one process at a time use a data folder. The operating system releases the lock when the process ends. */
export function lockDirectory(dataDir: string, purpose?: LockPurpose): DirectoryLock {
  const lock = lockFile(lockFilePath(dataDir), purpose);
  if (lock.kind === "taken") return lock;
  const { kind, cause } = lock;
  if (kind === "unsupported") throw folderError(dataDir, `can't be locked: ${NO_LOCKS_TEXT}`, cause);
  if (kind === "failed")
    throw folderError(dataDir, `can't be locked (${cause.message}): check its owner and its mount`, cause);
  throw new DirectoryHeldError(
    `a local cluster is already running in ${dataDir}: use it, stop it with Ctrl-C or "${localCommand("down", dataDir)}", or choose another folder with --data and other ports with --client-port, --peer-port and --metrics-port`,
    { cause },
  );
}
