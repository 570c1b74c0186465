import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import {
  DirectoryHeldError,
  type DirectoryLock,
  LocalError,
  localCommand,
  lockDirectory,
  removeDeletedClaims,
  storeFiles,
  storeFolder,
} from "@rstore/operator/local";
import type { CliIo } from "../context.ts";

/** Deletes all data of the cluster in a folder and returns the folder. Fails while the cluster runs. */
export function wipe(data: string, io: CliIo): string {
  const folder = storeFolder(io.cwd, data);
  const files = storeFiles(folder);
  if (!files.some((path) => existsSync(path))) {
    throw new LocalError(`there is no local cluster in ${folder}: name its folder with --data`);
  }
  const lock = lockStopped(folder);
  try {
    // An earlier version numbered the folders from 1.
    for (let slot = 0; slot <= 9; slot++) {
      rmSync(join(folder, `replica-${slot}`), { recursive: true, force: true });
    }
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
