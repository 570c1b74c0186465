import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { flushFolder, readFileIfThere, writeFileDurably } from "./durable-file.ts";

/** A file in the data directory of a replica, with the uid of the directory. */
const claimFile = "claim";
const deletedPrefix = "deleted-";
/** The whole name must match, because the folder of a store may have files of its user. */
const deletedName = new RegExp(`^${deletedPrefix}[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`);

/** undefined: there is no claimed directory. */
export function claimUid(dataDir: string): string | undefined {
  const text = readFileIfThere(join(dataDir, claimFile))?.trim();
  return text === "" ? undefined : text;
}

/** Creates the directory and its uid unless it has one. Returns the uid. */
export function makeClaim(dataDir: string): string {
  const present = claimUid(dataDir);
  if (present !== undefined) return present;
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  const uid = randomUUID();
  writeFileDurably(join(dataDir, claimFile), `${uid}\n`);
  return uid;
}

/**
 * Deletes the directory if it still has this uid. It is renamed first, so that a crash leaves no partial data
 * directory.
 */
export function deleteClaim(dataDir: string, uid: string): void {
  if (claimUid(dataDir) !== uid) return;
  const aside = join(dirname(dataDir), `${deletedPrefix}${uid}`);
  renameSync(dataDir, aside);
  flushFolder(dirname(dataDir));
  rmSync(aside, { recursive: true, force: true });
}

/** Finishes deletions that a crash interrupted. */
export function removeDeletedClaims(folder: string): void {
  for (const name of readdirSync(folder)) {
    if (deletedName.test(name)) rmSync(join(folder, name), { recursive: true, force: true });
  }
}
