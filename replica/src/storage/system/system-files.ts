import { closeSync, constants, fsyncSync, ftruncateSync, openSync, writeFileSync } from "node:fs";
import {
  type FileHandle,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  statfs,
  writeFile,
} from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { makeFolder } from "@rstore/proto/program/make-folder";
import type { FileSystem, LogFile } from "../machine.types.ts";
import { readFully } from "./read-fully.ts";

/** Files are readable only by the replica's user. */
const fileMode = 0o600;
const folderMode = 0o700;

/** Not every platform of Node.js has O_DSYNC. */
const durableWrites = constants.O_DSYNC ?? constants.O_SYNC;

/** O_TMPFILE of Linux, which Node.js does not name. */
const unnamedFile = 0o20000000 | constants.O_DIRECTORY;

/** Some file systems that make inodes on demand always report none as free. A file without a name leaves nothing after a crash. */
async function refusesNewFile(folder: string): Promise<boolean> {
  try {
    await (await open(folder, unnamedFile | constants.O_WRONLY, fileMode)).close();
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOSPC";
  }
}

/** The open files of logs, with their folders. */
const openLogFiles = new Map<FileHandle, string>();

/** The inodes of the log files that were opened in this folder. A log closes a file before it removes it. */
export function openLogInodes(folder: string): Promise<bigint[]> {
  const handles = [...openLogFiles].flatMap(([handle, parent]) =>
    parent === resolve(folder) ? [handle] : [],
  );
  return Promise.all(handles.map(async (handle) => (await handle.stat({ bigint: true })).ino));
}

async function openLogFile(path: string): Promise<LogFile> {
  const handle = await open(path, constants.O_RDWR | durableWrites);
  openLogFiles.set(handle, dirname(resolve(path)));
  return new SystemFile(handle);
}

class SystemFile implements LogFile {
  readonly #handle: FileHandle;

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  async read(into: Uint8Array, length: number, position: number): Promise<number> {
    // A read that meets a bad sector returns what is before it. Only the next one fails.
    for (let at = 0; ;) {
      const { bytesRead } = await this.#handle.read(into, at, length - at, position + at);
      at += bytesRead;
      if (bytesRead === 0 || at === length) return at;
    }
  }

  readNow(into: Uint8Array, position: number): number {
    return readFully(this.#handle.fd, into, position);
  }

  async write(data: Uint8Array, position: number): Promise<void> {
    // On a disk that is filling up, a write may be partial. The next one then fails.
    for (let at = 0; at < data.byteLength;) {
      const { bytesWritten } = await this.#handle.write(data, at, data.byteLength - at, position + at);
      at += bytesWritten;
    }
  }

  sync(): Promise<void> {
    return this.#handle.datasync();
  }

  close(): Promise<void> {
    openLogFiles.delete(this.#handle);
    return this.#handle.close();
  }
}

export const systemFiles: FileSystem = {
  makeFolder: (path) => makeFolder(path, folderMode),
  list: (path) => readdir(path),
  stat: async (path) => {
    const found = await unlessMissing(stat(path));
    return found && { sizeBytes: found.size, isFolder: found.isDirectory() };
  },
  readFile: (path) => unlessMissing(readFile(path)),
  writeFile: (path, data) => writeFile(path, data, { mode: fileMode }),
  open: async (path, mode) => new SystemFile(await open(path, mode, fileMode)),
  openLogFile,
  rename,
  remove: (path) => rm(path, { recursive: true, force: true }),
  async syncFolder(path) {
    const folder = await open(path, "r");
    try {
      await folder.sync();
    } finally {
      await folder.close();
    }
  },
  async space(path) {
    const { bavail, blocks, bsize, files, ffree } = await statfs(path);
    // File systems without a limit, such as Btrfs, report no inodes at all.
    const isOutOfInodes = files > 0 && ffree === 0 && (await refusesNewFile(path));
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize, isOutOfInodes };
  },
  writeFileDurably(path, data) {
    // Without truncating first, a crash or a failed write leaves the old text. Unlike a rename, this needs no free space.
    const file = openSync(path, constants.O_WRONLY | constants.O_CREAT, fileMode);
    writeFileSync(file, data);
    ftruncateSync(file, Buffer.byteLength(data));
    fsyncSync(file);
    closeSync(file);
    const folder = openSync(dirname(path), "r");
    fsyncSync(folder);
    closeSync(folder);
  },
};

export async function unlessMissing<T>(found: Promise<T>): Promise<T | undefined> {
  try {
    return await found;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
