import { BackupError } from "./backup-error.ts";
import { BackupReader } from "./format/backup-reader.ts";
import type { BackupHeader } from "./format/header.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** Opens a backup, and checks that it is the one that its name describes. */
export async function openBackup(
  target: BackupTarget,
  entry: BackupEntry,
  key: Uint8Array | undefined,
): Promise<BackupReader> {
  const reader = await BackupReader.open(entry.name, target.read(entry.name, entry.bytes), key);
  try {
    expectNamedSo(entry, reader.header);
  } catch (error) {
    await reader.close();
    throw error;
  }
  return reader;
}

/** Reads only the header of a backup. Throws the errors of `openBackup`, such as a WrongKeyError. */
export async function expectOpens(
  target: BackupTarget,
  entry: BackupEntry,
  key: Uint8Array | undefined,
): Promise<void> {
  await (await openBackup(target, entry, key)).close();
}

/** Throws a BackupError if the name of a backup describes another one. */
export function expectNamedSo(
  entry: BackupEntry,
  { clusterId, afterRevision, revision }: BackupHeader,
): void {
  if (clusterId === entry.clusterId && afterRevision === entry.afterRevision && revision === entry.revision)
    return;
  const after = afterRevision === 0 ? "" : `after revision ${afterRevision} `;
  throw new BackupError(
    `${entry.name} was renamed: it contains cluster ${clusterId} ${after}up to revision ${revision}`,
  );
}
