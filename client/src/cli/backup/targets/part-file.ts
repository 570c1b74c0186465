import { randomBytes } from "node:crypto";
import { type FileHandle, open, readdir, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { systemCodeOf } from "@rstore/proto/words/system-errors";
import { flushFolder } from "../../durable-folder.ts";
import { flushFile } from "../../flush-file.ts";
import { BackupError } from "../backup-error.ts";
import { sizeText } from "../byte-progress.ts";
import type { BackupSink } from "./target.types.ts";

/** Names of files that are not complete begin with this. */
export const PART_PREFIX = ".unfinished-";

const noRoomCodes = new Set<unknown>(["ENOSPC", "EDQUOT"]);

/** Writes a file under another name, and renames it when it is complete and durable. */
export class PartFile implements BackupSink {
  readonly name: string;
  readonly #part: string;
  readonly #file: FileHandle;

  private constructor(path: string, part: string, file: FileHandle) {
    this.name = path;
    this.#part = part;
    this.#file = file;
  }

  static async create(path: string): Promise<PartFile> {
    // Processes in different containers often have the same id.
    const draw = randomBytes(4).toString("hex");
    const part = join(dirname(path), `${PART_PREFIX}${draw}-${basename(path)}`);
    const file = await open(part, "wx", 0o600).catch(async (cause: unknown) => {
      throw await writeError(path, part, cause);
    });
    return new PartFile(path, part, file);
  }

  async write(bytes: Uint8Array): Promise<void> {
    try {
      for (let at = 0; at < bytes.length;) {
        const { bytesWritten } = await this.#file.write(bytes, at);
        at += bytesWritten;
      }
    } catch (cause) {
      throw await writeError(this.name, this.#part, cause);
    }
  }

  async commit(): Promise<void> {
    try {
      await flushFile(this.#file);
      await this.#file.close();
      await rename(this.#part, this.name);
      await flushFolder(dirname(this.name));
    } catch (cause) {
      throw await writeError(this.name, this.#part, cause);
    }
  }

  async abort(): Promise<void> {
    await this.#file.close().catch(() => {});
    await rm(this.#part, { force: true });
  }
}

/** On a full disk the error also names the files of killed backups, which neither `ls` nor `backup list` shows. */
async function writeError(path: string, part: string, cause: unknown): Promise<BackupError> {
  const bytes = noRoomCodes.has(systemCodeOf(cause)) ? await bytesOfOtherParts(part) : 0;
  const parts = join(dirname(part), `${PART_PREFIX}*`);
  const advice =
    bytes === 0
      ? ""
      : `. Hidden files of unfinished backups take ${sizeText(bytes)}: if no other backup runs, delete ${parts}`;
  return new BackupError(`${path} can't be written: ${(cause as Error).message}${advice}`, { cause });
}

async function bytesOfOtherParts(part: string): Promise<number> {
  const folder = dirname(part);
  let bytes = 0;
  for (const name of await readdir(folder).catch(() => [])) {
    if (!name.startsWith(PART_PREFIX) || name === basename(part)) continue;
    bytes += (await stat(join(folder, name)).catch(() => undefined))?.size ?? 0;
  }
  return bytes;
}
