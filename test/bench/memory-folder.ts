import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";

const TMPFS_MAGIC = 0x01021994;

/** Replicas of benchmarks keep their data in the temporary folder, which some systems have in memory. */
export function warnOfMemoryFolder(): void {
  const folder = tmpdir();
  if (statfsSync(folder).type !== TMPFS_MAGIC) return;
  console.error(
    `bench: ${folder} is in memory (tmpfs), so writes wait for no disk: to measure a disk, set TMPDIR to a folder on it`,
  );
}
