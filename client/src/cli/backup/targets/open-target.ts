import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import type { CliIo } from "../../context.ts";
import { CliError, exitCodes } from "../../exit-codes.ts";
import { checkName } from "../../script-values.ts";
import { BACKUP_SUFFIX } from "./backup-name.ts";
import { FileTarget } from "./file-target.ts";
import { FolderTarget } from "./folder-target.ts";
import type { BackupTarget } from "./target.types.ts";

/**
 * Opens `s3://bucket/prefix`, a file, or a folder. A new file is one whose name ends with `.backup`. `signal` interrupts
 * requests to S3.
 */
export async function openTarget(io: CliIo, place: string, signal?: AbortSignal): Promise<BackupTarget> {
  checkName("the place of the backups", place);
  if (place.startsWith("s3://")) {
    const { openS3Target } = await import("./s3-target.ts");
    // A terminal may show the progress in its last line.
    const clear = io.stderr.isTTY === true ? "\r\x1b[K" : "";
    return openS3Target(place, io.env, { say: (line) => io.stderr.write(`${clear}${line}\n`), signal });
  }
  // `s3:/bucket` and `s3:bucket` would otherwise be folders on this machine. One letter is a drive of Windows.
  // `-` means standard output to other programs.
  if (/^(?:-$|s3:|[a-z][a-z0-9+.-]+:\/)/i.test(place)) {
    const message = `${place}: backups can be in a folder, a file that ends with ${BACKUP_SUFFIX}, or s3://bucket/prefix`;
    throw new CliError(exitCodes.usage, message);
  }
  // A shell does not expand `~` in quotes, and systemd never does.
  if (/^~(?:\/|$)/.test(place)) {
    throw new CliError(exitCodes.usage, `${place}: rstore does not expand ~, so give the whole path`);
  }
  const path = resolve(io.cwd, place);
  const found = await stat(path).catch(() => undefined);
  // A backup is opened once for its header and again for its data, and a pipe gives its bytes only once.
  if (found?.isFIFO() === true) {
    throw new CliError(exitCodes.usage, `${place} is a pipe, but a backup must be in a file or a folder`);
  }
  const isFile = found === undefined ? place.endsWith(BACKUP_SUFFIX) : !found.isDirectory();
  return isFile ? new FileTarget(path) : new FolderTarget(path);
}
