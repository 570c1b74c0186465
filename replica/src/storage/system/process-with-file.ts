import { readdirSync, readlinkSync, realpathSync, statSync } from "node:fs";

/** The id of a process that has the file open. Only finds processes whose descriptors /proc shows to this one. */
export function processWithFile(file: string): string | undefined {
  const wanted = unlessFailing(() => ({ path: realpathSync(file), stats: statSync(file) }));
  if (wanted === undefined) return undefined;
  const isWanted = (link: string): boolean => {
    // The name is compared first, because `stat` would wait for a file on a mount that hangs.
    if (readlinkSync(link) !== wanted.path) return false;
    const { dev, ino } = statSync(link);
    return dev === wanted.stats.dev && ino === wanted.stats.ino;
  };
  return namesIn("/proc")
    .filter((name) => /^\d+$/.test(name))
    .find((id) =>
      namesIn(`/proc/${id}/fd`).some((name) => unlessFailing(() => isWanted(`/proc/${id}/fd/${name}`))),
    );
}

function namesIn(folder: string): string[] {
  return unlessFailing(() => readdirSync(folder)) ?? [];
}

/** Processes and their descriptors may disappear at any time, or belong to another user. */
function unlessFailing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
