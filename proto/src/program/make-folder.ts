import { mkdir, readlink, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";

/**
 * Creates a folder and the missing ones above it, and returns the first that was created. The recursive `mkdir` of Node.js
 * never ends where the system refuses a name with ENOENT, as in /proc.
 */
export async function makeFolder(path: string, mode = 0o777): Promise<string | undefined> {
  if (await isFolder(path)) return undefined;
  const above = dirname(path);
  const first = above === path ? undefined : await makeFolder(above, mode);
  try {
    await mkdir(path, { mode });
  } catch (error) {
    // Another process may have created it meanwhile.
    if (!(await isFolder(path))) throw await withMissingTarget(error as Error, path);
  }
  return first ?? path;
}

/** For a link whose target is missing, such as a disk that is not mounted, the system only says that the file exists. */
async function withMissingTarget(error: Error, path: string): Promise<Error> {
  const target = await readlink(resolve(path)).catch(() => undefined);
  if (target !== undefined)
    error.message = `${path} is a link to ${target}, which is missing or can't be used as a folder`;
  return error;
}

function isFolder(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );
}
