import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { makeFolder } from "@rstore/proto/program/make-folder";
import { flushFile } from "./flush-file.ts";

/** EACCES: the user may write to the folder, but not read it. EPERM: Windows. The others come from shares and FUSE. */
const refusalCodes = new Set(["EACCES", "EPERM", "EBADF", "ENOTSUP", "ENOSYS"]);

/**
 * Makes the names in a folder durable. Ignores EINVAL, with which VirtualBox's shared folders and older SMB clients refuse
 * every flush of a folder.
 */
export async function flushFolder(path: string): Promise<void> {
  const folder = await open(path);
  try {
    await flushFile(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
  } finally {
    await folder.close();
  }
}

/** Makes the name of a new file or folder durable where the system allows that. Errors of the disk are still thrown. */
export async function flushName(path: string): Promise<void> {
  await flushFolder(dirname(path)).catch((error: NodeJS.ErrnoException) => {
    if (!refusalCodes.has(error.code ?? "")) throw error;
  });
}

/** Creates a folder and the missing ones above it, and flushes their names. */
export async function makeDurableFolder(path: string): Promise<void> {
  const first = await makeFolder(path);
  if (first === undefined) return;
  for (let made = path; made !== first; made = dirname(made)) await flushName(made);
  await flushName(first);
}
