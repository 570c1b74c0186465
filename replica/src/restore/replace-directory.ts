import { chmod, stat } from "node:fs/promises";
import { join } from "node:path";
import { formatId } from "@rstore/proto/words/ids";
import { isRemovedName, REMOVED_PREFIX } from "@rstore/proto/words/removed-prefix";
import { FatalError } from "../errors.ts";
import { foreignNames } from "../storage/foreign-files.ts";
import { durableRename, layoutOf, unusable } from "../storage/layout.ts";
import { readSuperblock } from "../storage/superblock.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import { hasData } from "./survivor.ts";

const { files } = systemMachine;

/** The errors of renaming a mount point. */
const mountPointCodes = new Set(["EBUSY", "EXDEV"]);

/** The errors of renaming onto a folder that has files. */
const notEmptyCodes = new Set(["ENOTEMPTY", "EEXIST"]);

/** The directory of a new cluster, until it takes the place of the old one. */
interface Replacement {
  readonly old: string;
  readonly recovered: string;
  /** Of the old directory, in 16 hexadecimal digits. */
  readonly memberId: string;
}

/** Moves the old directory into the new one, where the data of a reset member would be, and then the new one to its place. */
export async function replaceDirectory(replacement: Replacement): Promise<void> {
  const { old, recovered, memberId } = replacement;
  const aside = REMOVED_PREFIX + memberId;
  await whileLocked(old, async () => {
    // The mode stays, because other users may need it to read their own files in the directory. A failure is ignored,
    // because some file systems have no modes.
    await chmod(recovered, (await stat(old)).mode).catch(() => {});
    try {
      await durableRename(files, old, join(recovered, aside));
    } catch (cause) {
      if (!mountPointCodes.has((cause as NodeJS.ErrnoException).code ?? "")) throw cause;
      await files.remove(recovered);
      const message = `${old} is a mount point, so --in-place can't move it, and it is unchanged: give --data-dir ${join(old, "new")} instead, and start the replica on that folder`;
      throw new FatalError("wrongDirectory", message, { cause });
    }
  });
  await putInPlace(replacement, aside);
}

/**
 * Finishes a replacement that was interrupted, or removes what an interrupted recovery has left beside the old directory.
 * Returns whether nothing is left to recover: the directory belongs to another member by now, or is empty.
 */
export async function finishReplacement(replacement: Replacement): Promise<boolean> {
  const { old, recovered } = replacement;
  if (await isThere(recovered)) {
    const aside = await whileLocked(old, () => asideOrRemove(replacement));
    if (aside !== undefined) await putInPlace(replacement, aside);
  }
  return isReplaced(replacement);
}

async function isReplaced({ old, memberId }: Replacement): Promise<boolean> {
  const found = await readSuperblock(files, layoutOf(old).superblock);
  if (found.kind === "found") return formatId(found.superblock.memberId) !== memberId;
  return found.kind === "missing" && !(await hasData(old));
}

/**
 * Returns the name of the folder `removed-…` in the new directory, for any member id. Without such a folder, the new
 * directory is only a copy, and is removed if it can be made again.
 */
async function asideOrRemove(replacement: Replacement): Promise<string | undefined> {
  const { recovered } = replacement;
  const aside = (await files.list(recovered)).find(isRemovedName);
  if (aside === undefined && !(await isReplaced(replacement))) await files.remove(recovered);
  return aside;
}

/** Keeps a replica and a second recovery away from the old data. A lock file would keep the new directory from replacing an empty one. */
async function whileLocked<T>(old: string, work: () => Promise<T>): Promise<T> {
  const unlock = (await hasData(old)) ? lock(old) : undefined;
  try {
    return await work();
  } finally {
    unlock?.();
  }
}

function lock(directory: string): () => void {
  try {
    return systemMachine.lockDirectory(layoutOf(directory));
  } catch (cause) {
    throw unusable(directory, cause);
  }
}

/**
 * Moves the user's files, such as certificates or backups, from `removed-…` into the new directory, because a replica may
 * delete that folder. Then gives the new directory the name of the old one.
 */
async function putInPlace({ old, recovered }: Replacement, asideName: string): Promise<void> {
  const aside = join(recovered, asideName);
  const stuck: string[] = [];
  for (const name of await foreignNames(files, layoutOf(aside))) {
    await durableRename(files, join(aside, name), join(recovered, name)).catch(
      (error: NodeJS.ErrnoException) => {
        stuck.push(`"${name}" (${error.code})`);
      },
    );
  }
  await durableRename(files, recovered, old).catch((cause: NodeJS.ErrnoException) => {
    if (!notEmptyCodes.has(cause.code ?? "")) throw cause;
    const message = `the recovered data is in ${recovered}, and ${old} was created again meanwhile, probably by a replica: stop that, move ${old} away, and run the command again`;
    throw new FatalError("wrongDirectory", message, { cause });
  });
  if (stuck.length === 0) return;
  const message = `${old} is recovered, but ${stuck.join(", ")} could not be moved back from ${join(old, asideName)}, which a replica may delete: move it out of that folder, or unmount it if it is a mount point, and then start the replica`;
  throw new FatalError("wrongDirectory", message);
}

async function isThere(path: string): Promise<boolean> {
  return (await files.stat(path)) !== undefined;
}
