import { closeSync, mkdtempSync, openSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** On Linux, files here are in memory, also in containers. */
const MEMORY = "/dev/shm";
/** Enough for LMDB's 126 readers. */
const TABLE_BYTES = 16_384;

/**
 * Opens an environment with LMDB's lock table in memory. LMDB writes the table through a mapping, even for reads. On
 * the data's own disk, a frozen disk would block the event loop (B12), and with it the probes, the transfer of
 * leadership and the deadline of writes. The directory's lock ensures that no other process opens the environment, so
 * the table needs no lasting name. If the folder is missing or full, or links don't work, the table is stored beside
 * the data.
 */
export function withLockTableInMemory<T>(file: string, open: () => T, memory = MEMORY): T {
  const link = `${file}-lock`;
  rmSync(link, { force: true });
  const folder = linkTable(link, memory);
  // If the table can't be created, as on a disk without free inodes, this error names the file. LMDB's does not.
  if (folder === undefined) writeFileSync(link, "", { mode: 0o600 });
  try {
    return open();
  } finally {
    if (folder !== undefined) {
      rmSync(link, { force: true });
      rmSync(folder, { recursive: true, force: true });
    }
  }
}

/** Returns the folder of the table that the link points to, or undefined if there is none. */
function linkTable(link: string, memory: string): string | undefined {
  let folder: string | undefined;
  try {
    folder = mkdtempSync(join(memory, "rstore-"));
    const table = join(folder, "table");
    // All pages are written before the file is mapped: a page that does not fit into a full folder would end the
    // process (SIGBUS).
    writeFileSync(table, Buffer.alloc(TABLE_BYTES));
    symlinkSync(table, link);
    // sshfs and mounts with `nosymfollow` create the link, but don't follow it.
    closeSync(openSync(link, "r+"));
    return folder;
  } catch {
    rmSync(link, { force: true });
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
    return undefined;
  }
}
