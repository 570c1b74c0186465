import { systemCodeOf } from "@rstore/proto/words/system-errors";
import { LocalError } from "./local-error.ts";

const closed = "is not writable: check its owner and its mount";
const noFolder = "is a file, or inside of one: remove the file";

/** Explanations of system errors. */
const problems: Readonly<Record<string, string>> = {
  ENOSPC: "has no room left on its disk: free some space",
  EDQUOT: "has no room left in its disk quota: delete files or raise the quota",
  EROFS: closed,
  EACCES: closed,
  EPERM: closed,
  // Some file systems refuse new folders so, such as /proc.
  ENOENT: "can't be created: check its path and its mount",
  ENOTDIR: noFolder,
  EEXIST: noFolder,
};

export function folderError(folder: string, problem: string, cause: unknown, mayChoose = true): LocalError {
  const otherWay = mayChoose ? ", or choose another folder with --data" : "";
  return new LocalError(`${folder} ${problem}${otherWay}`, { cause });
}

/**
 * Runs `write`. If it fails with a system error such as ENOSPC, throws an error that names the folder and says what to do.
 * @param mayChoose whether the error also suggests another folder with `--data`
 */
export async function writingInto<T>(
  folder: string,
  write: () => T | Promise<T>,
  { mayChoose = true } = {},
): Promise<T> {
  try {
    return await write();
  } catch (cause) {
    const { syscall } = cause as NodeJS.ErrnoException;
    const problem = syscall === undefined ? undefined : problems[String(systemCodeOf(cause))];
    throw problem === undefined ? cause : folderError(folder, problem, cause, mayChoose);
  }
}
