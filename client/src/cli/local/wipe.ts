import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import {
  DirectoryHeldError,
  type DirectoryLock,
  LocalError,
  localCommand,
  lockDirectory,
  lockFilePath,
  removeDeletedClaims,
  storeFiles,
  storeFolder,
} from "@rstore/operator/local";
import type { CliIo } from "../context.ts";

/** Deletes all data of the cluster in a folder and returns the folder. Fails while the cluster runs. */
export function wipe(data: string, io: CliIo): string {
  const folder = storeFolder(io.cwd, data);
  const files = storeFiles(folder);
  // Slots are 0 to 8. An earlier version named the data directories replica-1 to replica-9.
  const disks = Array.from({ length: 10 }, (_, slot) => join(folder, `replica-${slot}`));
  // Files such as store.yaml and tls/ca.key are common in other folders, too.
  const wasStarted = [lockFilePath(folder), ...disks].some((path) => existsSync(path));
  if (!wasStarted || !files.some((path) => existsSync(path))) {
    throw new LocalError(`there is no local cluster in ${folder}: name its folder with --data`);
  }
  const lock = lockStopped(folder);
  try {
    for (const path of disks) rmSync(path, { recursive: true, force: true });
    removeDeletedClaims(folder);
    for (const path of files) rmSync(path, { force: true });
  } finally {
    lock.release();
  }
  return folder;
}

function lockStopped(folder: string): DirectoryLock {
  try {
    return lockDirectory(folder);
  } catch (cause) {
    if (!(cause instanceof DirectoryHeldError)) throw cause;
    const message = `the cluster in ${folder} is still running: stop it with Ctrl-C or "${localCommand("down", folder)}", and repeat this command`;
    throw new LocalError(message, { cause });
  }
}
