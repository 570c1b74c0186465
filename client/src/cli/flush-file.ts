import fs from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { promisify } from "node:util";

/** Flushes an open file or folder. Plug'n'Play of Yarn replaces `FileHandle` with a class whose `sync()` throws. */
export function flushFile(file: FileHandle): Promise<void> {
  return promisify(fs.fsync)(file.fd);
}
