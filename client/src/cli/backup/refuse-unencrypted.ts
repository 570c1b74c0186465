import { CliError, exitCodes, messageFrom } from "../exit-codes.ts";
import { MissingKeyError } from "./backup-error.ts";
import { expectOpens } from "./open-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** Of each cluster, this many backups are tried until one has a readable header. */
const TRIES_MAX = 5;

/**
 * Throws if the newest backup of any cluster in the place is encrypted. Other clusters count, because a restored store
 * writes to the place of the old one. A backup that can't be read only causes a warning: it must not stop all backups.
 */
export async function refuseUnencrypted(
  target: BackupTarget,
  entries: readonly BackupEntry[],
  say: (line: string) => void,
): Promise<void> {
  const newestFirst = [...entries].sort((a, b) => b.timeMs - a.timeMs);
  for (const cluster of new Set(entries.map(({ clusterId }) => clusterId))) {
    const own = newestFirst.filter(({ clusterId }) => clusterId === cluster);
    if (!(await isEncrypted(target, own.slice(0, TRIES_MAX), say))) continue;
    throw new CliError(
      exitCodes.usage,
      `the backups of cluster ${cluster} in ${target.name} are encrypted, and no key is given: give it with --encryption-key-file, or go on without encryption with --unencrypted (RSTORE_UNENCRYPTED=true)`,
    );
  }
}

/** Whether the newest readable backup is encrypted. If it is not, warns of a newer one that can't be read. */
async function isEncrypted(
  target: BackupTarget,
  entries: readonly BackupEntry[],
  say: (line: string) => void,
): Promise<boolean> {
  let problem: string | undefined;
  for (const entry of entries) {
    try {
      await expectOpens(target, entry, undefined);
      break;
    } catch (error) {
      if (error instanceof MissingKeyError) return true;
      problem ??= messageFrom(error);
    }
  }
  if (problem !== undefined) {
    say(
      `${problem}. It may be encrypted, but new backups are not: to encrypt them, give --encryption-key-file`,
    );
  }
  return false;
}
