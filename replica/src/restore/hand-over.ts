import { lchown, readdir, stat } from "node:fs/promises";
import { join, sep } from "node:path";
import { FatalError } from "../errors.ts";

/** New file systems contain this folder. */
export const LOST_AND_FOUND = "lost+found";

/**
 * Gives a data directory that root has written to the user and group of `like`, since the replica may run as that user. Other users
 * own what they write.
 */
export async function handOver(directory: string, like: string): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = await stat(like);
  try {
    for (const name of ["", ...(await readdir(directory, { recursive: true }))])
      if (name.split(sep)[0] !== LOST_AND_FOUND) await lchown(join(directory, name), uid, gid);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code !== "EPERM" && code !== "EINVAL") throw cause;
    const advice =
      code === "EPERM"
        ? `root may not give the files in ${directory} to the owner ${uid}:${gid} (EPERM). In a container it needs the capability CHOWN. Run the command again with that capability`
        : `${like} has an owner that this user namespace does not have (EINVAL). Run the command again outside of that namespace`;
    const message = `${advice}, or as the replica's user with an empty directory`;
    throw new FatalError("directoryUnusable", message, { cause });
  }
}
