import { randomBytes } from "node:crypto";
import { type FileHandle, mkdir, open, rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { ReplicaError } from "../../runtime/replica-api.ts";
import { isFull } from "../../storage/io-error.ts";
import { snapshotError } from "./snapshot-error.ts";

const MIB = 1024 * 1024;

export interface ScratchOptions {
  readonly directory: string;
  /** The replica's setting of the same name. */
  readonly reserveBytes: number;
}

/**
 * A temporary file that is deleted while it is open. The system frees its space when the file is closed or the process ends.
 */
export class ScratchFile {
  readonly #options: ScratchOptions;
  readonly #file: FileHandle;
  #size = 0;

  static async create(options: ScratchOptions): Promise<ScratchFile> {
    const { directory } = options;
    const path = join(directory, `scratch-${randomBytes(8).toString("hex")}`);
    try {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      const file = await open(path, "wx+", 0o600);
      await rm(path);
      return new ScratchFile(options, file);
    } catch (cause) {
      throw isFull(cause) ? noSpace(MIB, cause) : cause;
    }
  }

  private constructor(options: ScratchOptions, file: FileHandle) {
    this.#options = options;
    this.#file = file;
  }

  /**
   * Throws ReplicaError limit-exceeded if the file would take space that the replica needs for puts.
   */
  async requireSpace(bytes: number): Promise<void> {
    const { directory, reserveBytes } = this.#options;
    const { bavail, blocks, bsize } = await statfs(directory);
    const totalBytes = blocks * bsize;
    // storage/disk-space.ts refuses puts below a lower limit.
    const keptBytes = 3 * Math.min(reserveBytes, totalBytes / 20) + Math.min(32 * MIB, totalBytes / 64);
    if (bavail * bsize < bytes + keptBytes) throw noSpace(this.#size + bytes);
  }

  /** Returns the position of the data. Calls must not overlap. */
  async append(data: Uint8Array): Promise<number> {
    const position = this.#size;
    this.#size += data.length;
    try {
      for (let at = 0; at < data.length;) {
        at += (await this.#file.write(data, at, data.length - at, position + at)).bytesWritten;
      }
    } catch (cause) {
      throw isFull(cause) ? noSpace(this.#size, cause) : cause;
    }
    return position;
  }

  async read(position: number, length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafeSlow(length);
    for (let at = 0; at < length;) {
      const { bytesRead } = await this.#file.read(bytes, at, length - at, position + at);
      if (bytesRead === 0)
        throw new Error("the scratch file is shorter than the data that was written to it");
      at += bytesRead;
    }
    return bytes;
  }

  async clear(): Promise<void> {
    await this.#file.truncate();
    this.#size = 0;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

function noSpace(bytes: number, cause?: unknown): ReplicaError {
  const size = `${Math.ceil(bytes / MIB)} MiB or more`;
  const message = `the disk has no room for the ${size} that a snapshot needs until it is sent: free some space (check inodes and quota, too), or take the snapshot from another member`;
  return snapshotError(message, cause);
}
