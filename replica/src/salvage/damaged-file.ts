import { closeSync, fstatSync, openSync, readSync } from "node:fs";

/** The page cache reads in blocks of at least this size. */
const BLOCK_BYTES = 4096;

/** A file that is only read. Bad sectors and bytes after its end read as zeros, which match no checksum. */
export class DamagedFile {
  readonly sizeBytes: number;
  /** The end of the last bad sector that was met; 0 if there was none. */
  unreadableTo = 0;
  readonly #descriptor: number | undefined;

  /** A missing file is empty. */
  constructor(path: string) {
    try {
      this.#descriptor = openSync(path, "r");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
    this.sizeBytes = this.#descriptor === undefined ? 0 : fstatSync(this.#descriptor).size;
  }

  read(position: number, length: number): Buffer {
    const bytes = Buffer.alloc(length);
    const present = Math.min(length, this.sizeBytes - position);
    for (let at = 0; at < present; at += BLOCK_BYTES) {
      try {
        readSync(this.#descriptor!, bytes, at, Math.min(BLOCK_BYTES, present - at), position + at);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EIO") throw error;
        this.unreadableTo = Math.max(this.unreadableTo, position + at + BLOCK_BYTES);
      }
    }
    return bytes;
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
  }
}
