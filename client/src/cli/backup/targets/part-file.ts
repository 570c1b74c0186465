import { randomBytes } from "node:crypto";
import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { flushFolder } from "../../durable-folder.ts";
import { flushFile } from "../../flush-file.ts";
import { BackupError } from "../backup-error.ts";
import type { BackupSink } from "./target.types.ts";

/** Names of files that are not complete begin with this. */
export const PART_PREFIX = ".unfinished-";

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
    const file = await open(part, "wx", 0o600).catch((cause: Error) => {
      throw new BackupError(`${path} can't be written: ${cause.message}`, { cause });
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
      throw this.#error(cause);
    }
  }

  async commit(): Promise<void> {
    try {
      await flushFile(this.#file);
      await this.#file.close();
      await rename(this.#part, this.name);
      await flushFolder(dirname(this.name));
    } catch (cause) {
      throw this.#error(cause);
    }
  }

  #error(cause: unknown): BackupError {
    return new BackupError(`${this.name} can't be written: ${(cause as Error).message}`, { cause });
  }

  async abort(): Promise<void> {
    await this.#file.close().catch(() => {});
    await rm(this.#part, { force: true });
  }
}
