import { readFile, realpath } from "node:fs/promises";

export interface Mount {
  /** The folder of the file system that is mounted. */
  readonly source: string;
  /** The options of the file system. Flags of the mount point, such as `noexec`, are not among them. */
  readonly options: readonly string[];
}

/** The mount that contains this directory. Works only on Linux. */
export async function mountOf(directory: string): Promise<Mount | undefined> {
  try {
    return mountIn(await readFile("/proc/self/mountinfo", "utf8"), await realpath(directory));
  } catch {
    return undefined;
  }
}

/** @param mountinfo a line for each mount, as in proc_pid_mountinfo(5) */
export function mountIn(mountinfo: string, directory: string): Mount | undefined {
  const mounts = mountinfo
    .split("\n")
    .map((line) => line.split(" "))
    .map(([, , , source = "", point = "", ...rest]) => ({ source, point: unescaped(point), rest }))
    .filter(({ point }) => point !== "" && `${directory}/`.startsWith(point === "/" ? point : `${point}/`));
  // The deepest mount contains the directory. Of two mounts at the same point, the later one hides the earlier one.
  const deepest = mounts.toSorted((a, b) => a.point.length - b.point.length).at(-1);
  return deepest && { source: deepest.source, options: deepest.rest.at(-1)?.split(",") ?? [] };
}

function unescaped(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
