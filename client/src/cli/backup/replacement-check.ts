import { BackupError } from "./backup-error.ts";
import { BackupReader } from "./format/backup-reader.ts";
import { ByteSource } from "./format/byte-source.ts";
import { readHeader } from "./format/header.ts";
import { expectNamedSo } from "./open-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** Each command that writes to the place continues a copy with one of the next increments. An idle store has thousands. */
const INCREMENTS_MAX = 8;

interface CheckOptions {
  readonly say: (line: string) => void;
  readonly progress?: () => void;
}

/**
 * Returns a function that reads a full copy before `--keep` deletes the backups that it replaces, and reports a copy that
 * can't replace them. It needs no key.
 */
export function replacementCheck(
  target: BackupTarget,
  { say, progress }: CheckOptions,
): (copy: BackupEntry, later: readonly BackupEntry[]) => Promise<boolean> {
  return async (copy, later) => {
    try {
      const header = await BackupReader.check(copy.name, target.read(copy.name, copy.bytes), progress);
      expectNamedSo(copy, header);
      const keyId = header.encryption?.keyId;
      if (keyId !== undefined) await expectSameKey(target, { ...copy, keyId }, later);
      return true;
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      say(`--keep does not count a full copy, and keeps the one before it: ${error.message}`);
      return false;
    }
  };
}

/** Throws a BackupError if an increment needs an earlier copy, because a restore takes only one key. */
async function expectSameKey(
  target: BackupTarget,
  copy: BackupEntry & { readonly keyId: string },
  later: readonly BackupEntry[],
): Promise<void> {
  const increments = later.filter(({ afterRevision }) => afterRevision > 0 && afterRevision <= copy.revision);
  for (const increment of increments.slice(0, INCREMENTS_MAX)) {
    const keyId = await readKeyId(target, increment);
    if (keyId === undefined || keyId === copy.keyId) continue;
    const copies = later
      .slice(0, later.indexOf(increment))
      .filter(({ afterRevision }) => afterRevision === 0);
    if (await hasKey(target, copies, keyId)) continue;
    throw new BackupError(`${copy.name} has another encryption key than ${increment.name}, which follows it`);
  }
}

async function hasKey(target: BackupTarget, copies: readonly BackupEntry[], keyId: string): Promise<boolean> {
  for (const copy of copies) {
    if ((await readKeyId(target, copy)) === keyId) return true;
  }
  return false;
}

/** Undefined if the backup is not encrypted, or if an earlier version wrote it. */
async function readKeyId(target: BackupTarget, { name, bytes }: BackupEntry): Promise<string | undefined> {
  const source = new ByteSource(target.read(name, bytes));
  try {
    return (await readHeader(source, name)).header.encryption?.keyId;
  } finally {
    await source.close();
  }
}
