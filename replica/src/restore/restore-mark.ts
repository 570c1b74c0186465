import { open, readdir, rm } from "node:fs/promises";
import { basename, join, relative } from "node:path";
import { FatalError } from "../errors.ts";
import { foreignFile } from "../storage/foreign-files.ts";
import { layoutOf, unusable } from "../storage/layout.ts";
import { makeDirectory } from "../storage/open-data-directory.ts";
import { readSuperblock } from "../storage/superblock.ts";
import { probeNames } from "../storage/system/shared-mappings.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import { handOver, LOST_AND_FOUND } from "./hand-over.ts";

const NAME = "restoring";
const SHOWN_NAMES_MAX = 10;

/** Marks a data directory whose restore is not finished. */
export class RestoreMark {
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * Removes the remains of an earlier restore, and the files of a replica that belongs to no cluster. Throws a FatalError if
   * the directory contains anything else.
   */
  static async set(directory: string): Promise<RestoreMark> {
    await empty(directory).catch((cause: unknown) => {
      throw unusable(directory, cause);
    });
    return new RestoreMark(directory);
  }

  /** Call this when the directory belongs to the new cluster. */
  async remove(): Promise<void> {
    await removeMark(this.#directory);
  }
}

/** Without data from the backup a directory looks blank, and a replica on it would join or found a cluster. */
export async function refuseUnfinishedRestore(directory: string): Promise<void> {
  const mark = await systemMachine.files.stat(join(directory, NAME)).catch((cause: unknown) => {
    throw unusable(directory, cause);
  });
  if (mark === undefined) return;
  // What root restores can't be read by the replica's user until the restore is finished.
  const isComplete = await isMember(directory).catch(() => false);
  // The restore was complete, and ended before it removed the mark.
  if (isComplete) return removeMark(directory);
  const message = `${directory} has an unfinished restore: repeat the interrupted \`rstore restore\` or \`rstore recover\`, which removes the remains`;
  throw new FatalError("wrongDirectory", message);
}

/**
 * Whether the directory belongs to a member of a cluster. Completes a restore that ended after it had restored everything, so that
 * the replica's user can read the files.
 */
export async function belongsToMember(directory: string): Promise<boolean> {
  if (!(await isMember(directory))) return false;
  if ((await systemMachine.files.stat(join(directory, NAME))) !== undefined) {
    await handOver(directory, directory);
    await removeMark(directory);
  }
  return true;
}

/** Leaves only the mark in the directory. */
async function empty(directory: string): Promise<void> {
  await makeDirectory(systemMachine.files, directory);
  const names = (await readdir(directory)).filter((name) => name !== LOST_AND_FOUND);
  if (names.includes(NAME) && (await belongsToMember(directory))) {
    const message = `${directory} has a complete restore, which was interrupted at its end: start the replica on it. To restore another state, name an empty directory`;
    throw new FatalError("wrongDirectory", message);
  }
  if (!names.includes(NAME) && !(await isBlank(directory, names))) {
    const shown = names.slice(0, SHOWN_NAMES_MAX).map((name) => `"${name}"`);
    if (names.length > shown.length) shown.push("…");
    const message = `${directory} is not empty: a restore needs an empty data directory, and leaves the data of an existing store as it is. It contains ${shown.join(", ")}`;
    throw new FatalError("wrongDirectory", message);
  }
  const foreign = await foreignName(directory, names);
  if (foreign !== undefined) {
    const message = `${directory} has an unfinished restore, and also "${foreign}": move that away, and run the command again`;
    throw new FatalError("wrongDirectory", message);
  }
  if (names.length > 0) await removeRemains(directory, names);
  else await writeMark(directory);
}

async function writeMark(directory: string): Promise<void> {
  const file = await open(join(directory, NAME), "w");
  await file.sync();
  await file.close();
  await systemMachine.files.syncFolder(directory);
}

async function removeMark(directory: string): Promise<void> {
  await rm(join(directory, NAME), { force: true });
  await systemMachine.files.syncFolder(directory);
}

/** Throws a FatalError if a replica or the earlier restore still runs. */
async function removeRemains(directory: string, names: readonly string[]): Promise<void> {
  const layout = layoutOf(directory);
  const unlock = systemMachine.lockDirectory(layout);
  try {
    // First, so that an interruption leaves a directory on which no replica starts.
    await writeMark(directory);
    for (const name of names) {
      if (name !== NAME && name !== basename(layout.lock))
        await rm(join(directory, name), { recursive: true });
    }
  } finally {
    unlock();
  }
}

/** The first name that neither a restore nor a blank replica creates. */
async function foreignName(directory: string, names: readonly string[]): Promise<string | undefined> {
  const layout = layoutOf(directory);
  const inside = await foreignFile(systemMachine.files, layout);
  if (inside !== undefined) return relative(directory, inside);
  const { superblock, lock, raft, log, store, snapshots, reserve } = layout;
  const known = [superblock, lock, raft, log, store, snapshots, reserve].map((path) => basename(path));
  return names.find((name) => name !== NAME && !known.includes(name) && !probeNames.includes(name));
}

/** Whether the directory is empty, or has only the files of a replica that has never heard of a cluster. */
async function isBlank(directory: string, names: readonly string[]): Promise<boolean> {
  if (names.length === 0) return true;
  if ((await foreignName(directory, names)) !== undefined) return false;
  const found = await readSuperblock(systemMachine.files, layoutOf(directory).superblock);
  if (found.kind !== "found") return false;
  const { clusterId, term, commit } = found.superblock;
  return clusterId === 0n && term === 0n && commit === 0n;
}

/** A member's data must survive whatever else is in its directory. */
async function isMember(directory: string): Promise<boolean> {
  const found = await readSuperblock(systemMachine.files, layoutOf(directory).superblock);
  return found.kind === "unknownFormat" || (found.kind === "found" && found.superblock.clusterId !== 0n);
}
