import { BackupError } from "./backup-error.ts";
import { BackupReader } from "./format/backup-reader.ts";
import { expectNamedSo } from "./open-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

interface CheckOptions {
  readonly say: (line: string) => void;
  readonly progress?: () => void;
}

/** Reads a full copy before `--keep` deletes the backups that it replaces, and reports a copy that can't replace them. */
export async function isIntact(
  target: BackupTarget,
  copy: BackupEntry,
  { say, progress }: CheckOptions,
): Promise<boolean> {
  try {
    expectNamedSo(copy, await BackupReader.check(copy.name, target.read(copy.name, copy.bytes), progress));
    return true;
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    say(`--keep does not count a full copy, and keeps the one before it: ${error.message}`);
    return false;
  }
}
