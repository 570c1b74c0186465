import { join } from "node:path";
import { isFull } from "../io-error.ts";
import type { FileSystem, LogFile } from "../machine.types.ts";
import { saltBytes } from "./frame.ts";

/** One file of the log. Its name consists of its number and its salt. */
export interface Segment {
  readonly number: number;
  readonly salt: Buffer;
  readonly path: string;
  readonly file: LogFile;
  /**
   * The file is filled with zeros when it is created, so that an append does not change metadata of the file system.
   */
  sizeBytes: number;
}

export interface SegmentMakerOptions {
  readonly files: FileSystem;
  readonly folder: string;
  readonly randomBytes: (size: number) => Uint8Array;
  readonly maxBytes: number;
  /** Called when the next segment could not be prepared, or an unneeded file could not be removed. */
  readonly onFailure: (error: unknown) => void;
}

/** The name of a file that is not a complete segment yet. */
export const unfinishedName = "unfinished";

/** The first segment of a log, and the smallest on a full disk, has this fraction of the largest size. */
const smallestPart = 16;
const zerosBytes = 1024 * 1024;

const namePattern = /^([0-9a-f]{16})-([0-9a-f]{16})$/;

function segmentName(number: number, salt: Buffer): string {
  return `${number.toString(16).padStart(16, "0")}-${salt.toString("hex")}`;
}

/** Undefined for other files. */
export function parseSegmentName(name: string): Pick<Segment, "number" | "salt"> | undefined {
  const [, number, salt] = namePattern.exec(name) ?? [];
  if (number === undefined || salt === undefined) return undefined;
  return { number: Number.parseInt(number, 16), salt: Buffer.from(salt, "hex") };
}

/** Whether the name is that of a segment, finished or not. */
export function isOfLog(name: string): boolean {
  return name === unfinishedName || parseSegmentName(name) !== undefined;
}

/**
 * Prepares the next segment before it is needed: its blocks are written and its name is flushed. A file that the log no
 * longer needs is reused under another name and salt.
 */
export class SegmentMaker {
  readonly #options: SegmentMakerOptions;
  #next: Promise<Segment | undefined> | undefined;
  /** A file that the log no longer needs, kept for the next segment. */
  #retired: Segment | undefined;
  /** Files that are to be removed by the next queued task. */
  readonly #unneeded: Segment[] = [];
  #readyBytes = 0;
  /** Whether a commit waits for the next segment. */
  #isAwaited = false;
  /**
   * The salt of the next segment. A retry uses the same salt, since after a crash there must not be two files with one
   * number.
   */
  #salt: Buffer | undefined;
  /** Resolves when the queued tasks are done. Never rejects. */
  #work: Promise<void> = Promise.resolve();

  constructor(options: SegmentMakerOptions, next?: Segment) {
    this.#options = options;
    if (next) this.#isReady(next);
  }

  /** Bytes of the files that contain no log data. */
  get spareBytes(): number {
    return this.#readyBytes + (this.#retired?.sizeBytes ?? 0);
  }

  #isReady(next: Segment): void {
    this.#next = Promise.resolve(next);
    this.#readyBytes = next.sizeBytes;
  }

  /** Starts to create the segment with this number, unless one is ready. */
  prepare(number: number, afterBytes: number): void {
    if (this.#next) return;
    this.#next = this.#enqueue(() => this.#make(number, afterBytes)).then(
      (segment) => {
        this.#readyBytes = segment.sizeBytes;
        return segment;
      },
      (error: unknown) => {
        // A full disk is no failure yet: creation is retried when the segment is needed.
        if (isFull(error)) return undefined;
        throw error;
      },
    );
    // `take` also receives the error: while a directory is being opened, a failure is only thrown.
    this.#next.catch(this.#options.onFailure);
  }

  /** Returns the segment that follows one of `afterBytes`. */
  async take(number: number, afterBytes: number): Promise<Segment> {
    this.#isAwaited = true;
    const ready = await this.#next;
    const segment = ready ?? (await this.#enqueue(() => this.#make(number, afterBytes)));
    this.#isAwaited = false;
    this.#next = undefined;
    this.#readyBytes = 0;
    this.#salt = undefined;
    return segment;
  }

  /** The log no longer needs the segment. */
  retire(segment: Segment): void {
    const { onFailure, files, folder, maxBytes } = this.#options;
    const isUseful = segment.sizeBytes <= maxBytes && 2 * segment.sizeBytes >= maxBytes;
    if (this.#retired === undefined && isUseful) {
      this.#retired = segment;
      return;
    }
    this.#unneeded.push(segment);
    if (this.#unneeded.length > 1) return;
    // One flush for all of them: the next segment waits for this task.
    this.#enqueue(async () => {
      for (const { file, path } of this.#unneeded.splice(0)) {
        await file.close();
        await files.remove(path);
      }
      await files.syncFolder(folder);
    }).catch(onFailure);
  }

  /** Closes unused files. Resolves when no task is in progress. */
  async close(): Promise<void> {
    await this.#work;
    const next = await this.#next?.catch(() => undefined);
    await next?.file.close();
    await this.#retired?.file.close();
  }

  #enqueue<T>(task: () => Promise<T>): Promise<T> {
    const done = this.#work.then(task);
    this.#work = done.then(
      () => undefined,
      () => undefined,
    );
    return done;
  }

  async #make(number: number, afterBytes: number): Promise<Segment> {
    const { maxBytes, randomBytes } = this.#options;
    const smallest = Math.ceil(maxBytes / smallestPart);
    this.#salt ??= Buffer.from(randomBytes(saltBytes));
    const salt = this.#salt;
    const retired = this.#retired;
    this.#retired = undefined;
    if (retired) return this.#recycle(retired, number, salt);
    for (let sizeBytes = Math.min(maxBytes, Math.max(smallest, 2 * afterBytes)); ; sizeBytes /= 2) {
      try {
        return await this.#create(number, salt, Math.ceil(sizeBytes));
      } catch (error) {
        // A smaller one may fit.
        if (!isFull(error) || sizeBytes / 2 < smallest) throw error;
      }
    }
  }

  async #recycle(retired: Segment, number: number, salt: Buffer): Promise<Segment> {
    const { files, folder } = this.#options;
    const path = join(folder, segmentName(number, salt));
    await files.rename(retired.path, path);
    await files.syncFolder(folder);
    return { ...retired, number, salt, path };
  }

  async #create(number: number, salt: Buffer, sizeBytes: number): Promise<Segment> {
    const { files, folder } = this.#options;
    const unfinished = join(folder, unfinishedName);
    try {
      await writeZeros(files, unfinished, sizeBytes, () => this.#isAwaited);
    } catch (error) {
      await files.remove(unfinished);
      throw error;
    }
    const path = join(folder, segmentName(number, salt));
    await files.rename(unfinished, path);
    await files.syncFolder(folder);
    return { number, salt, path, file: await files.openLogFile(path), sizeBytes };
  }
}

/**
 * Writes real blocks, and flushes them in parts so that appends don't wait long. With `truncate` or `fallocate`, each
 * append would change the file's extents, which costs a journal commit of the file system.
 *
 * If the file is awaited, the rest is one part. Each part takes two turns of the event loop, which under heavy load add
 * up to the time after which a disk counts as stalled.
 */
async function writeZeros(
  files: FileSystem,
  path: string,
  sizeBytes: number,
  isAwaited: () => boolean,
): Promise<void> {
  const file = await files.open(path, "w");
  try {
    const zeros = Buffer.alloc(sizeBytes);
    for (let at = 0; at < sizeBytes;) {
      const part = zeros.subarray(at, isAwaited() ? sizeBytes : at + zerosBytes);
      await file.write(part, at);
      await file.sync();
      at += part.byteLength;
    }
  } finally {
    await file.close();
  }
}
