import { join } from "node:path";
import { formatId } from "@rstore/proto/words/ids";
import { FatalError } from "../errors.ts";
import { foreignNames } from "../storage/foreign-files.ts";
import { durableRename, layoutOf } from "../storage/layout.ts";
import { readSuperblock } from "../storage/superblock.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import { hasData } from "./survivor.ts";

const { files } = systemMachine;

/** The errors of renaming a mount point. */
const mountPointCodes = new Set(["EBUSY", "EXDEV"]);

/** The directory of a new cluster, until it takes the place of the old one. */
interface Replacement {
  readonly old: string;
  readonly recovered: string;
  /** Of the old directory, in 16 hexadecimal digits. */
  readonly memberId: string;
}

/** Moves the old directory into the new one, where the data of a reset member would be, and then the new one to its place. */
export async function replaceDirectory(replacement: Replacement): Promise<void> {
  const { old, recovered } = replacement;
  try {
    await durableRename(files, old, asideIn(recovered, replacement));
  } catch (cause) {
    if (!mountPointCodes.has((cause as NodeJS.ErrnoException).code ?? "")) throw cause;
    await files.remove(recovered);
    const message = `${old} is a mount point, so --in-place can't move it, and it is unchanged: give --data-dir ${join(old, "new")} instead, and start the replica on that folder`;
    throw new FatalError("wrongDirectory", message, { cause });
  }
  await putInPlace(replacement);
}

/**
 * Finishes a replacement that was interrupted, or removes what an interrupted recovery has left beside the old directory.
 * Returns whether nothing is left to recover: the directory belongs to another member by now, or is empty.
 */
export async function finishReplacement(replacement: Replacement): Promise<boolean> {
  const { old, recovered } = replacement;
  if (await isThere(asideIn(recovered, replacement))) await putInPlace(replacement);
  else if (await isThere(old)) await files.remove(recovered);
  const found = await readSuperblock(files, layoutOf(old).superblock);
  if (found.kind === "found") return formatId(found.superblock.memberId) !== replacement.memberId;
  return found.kind === "missing" && !(await hasData(old));
}

/** Files of the user, such as certificates or backups, keep their paths. A replica may delete what stays with the old data. */
async function putInPlace(replacement: Replacement): Promise<void> {
  const { old, recovered } = replacement;
  const aside = asideIn(recovered, replacement);
  const stuck: string[] = [];
  for (const name of await foreignNames(files, layoutOf(aside))) {
    await durableRename(files, join(aside, name), join(recovered, name)).catch(
      (error: NodeJS.ErrnoException) => {
        stuck.push(`"${name}" (${error.code})`);
      },
    );
  }
  await durableRename(files, recovered, old);
  if (stuck.length === 0) return;
  const message = `${old} is recovered, but ${stuck.join(", ")} could not be moved back from ${asideIn(old, replacement)}, which a replica may delete: move or mount that elsewhere, and then start the replica`;
  throw new FatalError("wrongDirectory", message);
}

function asideIn(directory: string, { memberId }: Replacement): string {
  return join(directory, `removed-${memberId}`);
}

async function isThere(path: string): Promise<boolean> {
  return (await files.stat(path)) !== undefined;
}
