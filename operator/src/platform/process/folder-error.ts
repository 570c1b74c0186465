import { LocalError } from "./local-error.ts";

const full = "has no room left on its disk: free some space";
const closed = "is not writable: check its owner and its mount";
const noFolder = "is a file, or inside of one: remove the file";

/** Explanations of system errors. */
const problems: Readonly<Record<string, string>> = {
  ENOSPC: full,
  EDQUOT: full,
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
    const { code, syscall } = cause as NodeJS.ErrnoException;
    const problem = syscall === undefined || code === undefined ? undefined : problems[code];
    throw problem === undefined ? cause : folderError(folder, problem, cause, mayChoose);
  }
}
