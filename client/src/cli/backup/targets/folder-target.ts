import { access, lstat, readdir, stat, unlink } from "node:fs/promises";
import { join } from "node:path";
import { systemCodeOf } from "@rstore/proto/words/system-errors";
import { makeDurableFolder } from "../../durable-folder.ts";
import { CliError, exitCodes, messageFrom } from "../../exit-codes.ts";
import { BackupError } from "../backup-error.ts";
import { type BackupEntry, entryFromName, isRenamed, nameOf } from "./backup-name.ts";
import { PART_PREFIX, PartFile } from "./part-file.ts";
import { readFile } from "./read-file.ts";
import type { BackupSink, BackupTarget } from "./target.types.ts";

/** An unfinished file that was not written to for this long belongs to a process that was killed. */
const ABANDONED_MS = 24 * 60 * 60 * 1000;

/** The inode of one file is damaged, or lies on a bad sector. Only a repair of the file system can remove such a file. */
const damageCodes = new Set<unknown>(["EIO", "EBADMSG", "EUCLEAN"]);

/** Backups as files of one folder. */
export class FolderTarget implements BackupTarget {
  readonly name: string;

  constructor(path: string) {
    this.name = path;
  }

  async list(leaveOut?: (name: string) => void): Promise<readonly BackupEntry[]> {
    const names = await readdir(this.name).catch((cause: NodeJS.ErrnoException) => {
      const message = cause.code === "ENOENT" ? `${this.name} does not exist` : cause.message;
      throw new CliError(exitCodes.usage, message, { cause });
    });
    const entries: BackupEntry[] = [];
    for (const name of names.sort()) {
      const entry = entryFromName(name, 0);
      if (entry === undefined) {
        if (isRenamed(name)) leaveOut?.(name);
        continue;
      }
      const found = await inspect(join(this.name, name));
      if (found !== undefined) entries.push({ ...entry, ...found });
    }
    return entries;
  }

  async create(entry: Omit<BackupEntry, "name" | "bytes">): Promise<BackupSink> {
    await makeDurableFolder(this.name).catch((cause: Error) => {
      throw new BackupError(`the folder ${this.name} can't be created: ${cause.message}`, { cause });
    });
    await this.#removeAbandoned();
    return PartFile.create(join(this.name, nameOf(entry)));
  }

  read(name: string): AsyncIterable<Uint8Array> {
    return readFile(join(this.name, name));
  }

  async delete(name: string): Promise<void> {
    const path = join(this.name, name);
    // `rm` would report a missing permission as "not a directory".
    await unlink(path).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code === "ENOENT") return;
      throw new BackupError(`${path} can't be deleted: ${cause.message}`, { cause });
    });
  }

  /** Not synchronous, because a mount that hangs would block the whole process. */
  has(entry: Omit<BackupEntry, "name" | "bytes">): Promise<boolean> {
    return access(join(this.name, nameOf(entry))).then(
      () => true,
      () => false,
    );
  }

  async #removeAbandoned(): Promise<void> {
    for (const name of await readdir(this.name)) {
      if (!name.startsWith(PART_PREFIX)) continue;
      const path = join(this.name, name);
      const found = await stat(path).catch(() => undefined);
      if (found === undefined || Date.now() - found.mtimeMs <= ABANDONED_MS) continue;
      // The file may belong to another user. That must not prevent the backup.
      await unlink(path).catch(() => {});
    }
  }
}

/** Undefined if the file was deleted meanwhile. An unusable file is listed, so that no restore silently takes an older state. */
async function inspect(
  path: string,
): Promise<{ readonly bytes: number } | { readonly flaw: string } | undefined> {
  try {
    return { bytes: (await stat(path)).size };
  } catch (cause) {
    const code = systemCodeOf(cause);
    const flaw = `can't be read: ${messageFrom(cause)}`;
    if (damageCodes.has(code)) return { flaw };
    if (code !== "ENOENT") throw new BackupError(`${path} ${flaw}`, { cause });
    const found = await lstat(path).catch(() => undefined);
    return found?.isSymbolicLink()
      ? { flaw: "is a link without its target" }
      : found && { bytes: found.size };
  }
}
