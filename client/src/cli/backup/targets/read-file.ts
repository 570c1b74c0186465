import { createReadStream } from "node:fs";
import { lstat } from "node:fs/promises";
import { BackupError } from "../backup-error.ts";

/** Errors of the system name no file when a disk fails. */
export async function* readFile(path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: 1024 * 1024 }) as AsyncIterable<Uint8Array>;
  } catch (cause) {
    throw new BackupError(`${path} can't be read: ${await whyUnread(path, cause as Error)}`, { cause });
  }
}

async function whyUnread(path: string, { code, message }: NodeJS.ErrnoException): Promise<string> {
  const found = code === "ENOENT" ? await lstat(path).catch(() => undefined) : undefined;
  return found?.isSymbolicLink()
    ? "it is a link without its target. Mount the target, or remove the link"
    : message;
}
