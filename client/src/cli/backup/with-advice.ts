import { CliError } from "../exit-codes.ts";
import { BackupError, WrongKeyError } from "./backup-error.ts";
import { openBackup } from "./open-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import { isArchived } from "./targets/s3-problem.ts";
import type { BackupTarget } from "./targets/target.types.ts";

const ACCESS_ADVICE = "let this user read it, or restore as root";

/** Adds to the error of a backup that a restore can't read how to go on. Returns other errors unchanged. */
export async function withAdvice(cause: unknown, target: BackupTarget, backup: string): Promise<unknown> {
  if (!(cause instanceof BackupError) || cause instanceof WrongKeyError) return cause;
  // An archived backup is intact, and its error says how to read it.
  if (isArchived(cause.cause)) return cause;
  const entries = await target.list().catch(() => undefined);
  const isDeleted = entries?.every(({ name }) => name !== backup) === true;
  const message = isDeleted
    ? `${backup} was deleted during the restore, such as by --keep: run the restore again`
    : `${cause.message}; ${adviceFor(cause, backup)}`;
  return new BackupError(message, { cause });
}

/**
 * Adds advice if no single key opens the backups of a plan. That happens when a full copy is taken with a new key while
 * `--follow` runs with the old one. The increments then also continue an earlier full copy.
 */
export async function withKeyAdvice(
  cause: WrongKeyError,
  target: BackupTarget,
  { files, failed }: { readonly files: readonly BackupEntry[]; readonly failed: BackupEntry },
  key: Uint8Array | undefined,
): Promise<WrongKeyError> {
  const copy = files[0]!;
  const other = await openBackup(target, failed === copy ? files.at(-1)! : copy, key).catch(() => undefined);
  await other?.close();
  // An unencrypted backup opens with any key, so it does not show that this key is right.
  if (other?.header.encryption === undefined) return cause;
  if (failed.timeMs < copy.timeMs && failed.revision === copy.revision) {
    // The restore is to a time before the key was replaced. With the old key, `--without` is not needed.
    const replaced = new Date(copy.timeMs).toISOString();
    return new WrongKeyError(`${cause.message}: give the key that was used before ${replaced}`, { cause });
  }
  const message =
    failed === copy
      ? `${cause.message}, but the last increment is readable: add --without ${copy.name}`
      : `${cause.message} than its full copy: give that key, and add --without ${copy.name}`;
  return new WrongKeyError(message, { cause });
}

/** A backup that belongs to another user is probably intact, and a restore without it would lose its changes. */
function adviceFor({ cause }: BackupError, backup: string): string {
  return isDenied(cause) ? ACCESS_ADVICE : `to use the backups before it, add --without ${backup}`;
}

/** Adds advice to the error of a file or folder that this user may not open. Returns other errors unchanged. */
export function withAccessAdvice(error: Error): Error {
  if (!isDenied(error) && !isDenied(error.cause)) return error;
  const message = `${error.message}; ${ACCESS_ADVICE}`;
  return error instanceof CliError
    ? new CliError(error.exitCode, message, { cause: error })
    : new BackupError(message, { cause: error });
}

/** Whether access to a file was denied. A connection that a firewall blocks also fails with EACCES, but has no path. */
function isDenied(error: unknown): boolean {
  const { code, path } = (error ?? {}) as NodeJS.ErrnoException;
  return code === "EACCES" && path !== undefined;
}
