import { readFile, realpath } from "node:fs/promises";

/** Docker and Podman store an unnamed volume under a random id of 64 hexadecimal digits. */
const UNNAMED_VOLUME = /\/([0-9a-f]{64})\/_data(\/|$)/;

/** The id of the unnamed container volume that contains this directory, if there is one. Works only on Linux. */
export async function unnamedVolumeOf(directory: string): Promise<string | undefined> {
  try {
    return unnamedVolumeIn(await readFile("/proc/self/mountinfo", "utf8"), await realpath(directory));
  } catch {
    return undefined;
  }
}

/** @param mountinfo a line for each mount, as in proc_pid_mountinfo(5) */
export function unnamedVolumeIn(mountinfo: string, directory: string): string | undefined {
  const mounts = mountinfo
    .split("\n")
    .map((line) => line.split(" "))
    .map(([, , , source = "", point = ""]) => ({ source, point: unescaped(point) }))
    .filter(({ point }) => point !== "" && `${directory}/`.startsWith(`${point}/`));
  // The deepest mount contains the directory. Of two mounts at the same point, the later one hides the earlier one.
  const deepest = mounts.toSorted((a, b) => a.point.length - b.point.length).at(-1);
  return UNNAMED_VOLUME.exec(deepest?.source ?? "")?.[1];
}

function unescaped(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
