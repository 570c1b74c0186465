import { join } from "node:path";
import { foreignNames } from "../storage/foreign-files.ts";
import { layoutOf } from "../storage/layout.ts";
import { readSuperblock } from "../storage/superblock.ts";
import { systemMachine } from "../storage/system/system-machine.ts";

/**
 * The problem of a blank replica whose data directory contains that of a member. `mv` and `cp -a` put a folder into
 * an existing one, and a bootstrap would then create an empty cluster. The start is not refused, because an administrator
 * may have moved old data there on purpose.
 */
export async function nestedDirectoryProblem(directory: string): Promise<string | undefined> {
  const { files } = systemMachine;
  for (const name of await foreignNames(files, layoutOf(directory)).catch(() => [])) {
    const nested = join(directory, name);
    const read = await readSuperblock(files, layoutOf(nested).superblock).catch(() => undefined);
    if (read?.kind !== "found" || read.superblock.clusterId === 0n) continue;
    return `the data of a member is in ${nested}, and is not used: the data directory is ${directory}. If the replica was meant to start on that data, don't bootstrap: stop the replica, and set --data-dir to that folder`;
  }
  return undefined;
}
