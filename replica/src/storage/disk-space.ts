import { dirname } from "node:path";
import { FatalError } from "../errors.ts";
import { isDenied, isOverQuota } from "./io-error.ts";
import type { FileSystem, Machine, Space } from "./machine.types.ts";
import { systemMachine } from "./system/system-machine.ts";
import type { StorageFaults, StorageUsage } from "./types.ts";

const mebibyte = 1024 * 1024;

/** The least space in which LMDB can commit the deletes that free a full disk. */
const startMinFreeBytes = 4 * mebibyte;

/** An eighth of the remaining space on a full disk is kept for files that must grow. */
const fileGrowthShare = 8;

/**
 * `ok`: all writes are accepted. `low`: the quota is reached or the disk is running out of space. Puts are refused;
 * deletes, compaction and membership changes are accepted, because they can free space. `full`: the disk is about to
 * refuse writes. The reserve is released, and a leader must transfer its leadership before an append fails (B11).
 */
export type DiskState = "ok" | "low" | "full";

/**
 * The cause of a low disk. `keys`: deletes and a compaction free enough space for puts. `free-pages`:
 * the store's file has room, but has left none for the log. `other-files`: files outside of the store.
 */
export type DiskFiller = "keys" | "free-pages" | "other-files";

export interface DiskReport extends Space {
  readonly state: DiskState;
  readonly reason: "quota" | "disk" | undefined;
  readonly usedBytes: number;
  readonly hasReserve: boolean;
  /** Bytes by which files can grow until the file system is low. At 0, free pages in the store may still suffice for puts. */
  readonly growthBytes: number;
  readonly filler: DiskFiller;
  /** Bytes that can be written before puts are refused. */
  readonly roomBytes: number;
}

export interface DiskSpaceOptions {
  /** Any path on the file system that is watched. */
  readonly directory: string;
  readonly reserveFile: string;
  /** The reserve is never more than a twentieth of the disk. */
  readonly reserveMaxBytes: number;
  /** Puts are refused when the used pages of the store reach this size. */
  readonly quotaBytes: number;
  readonly usage: () => StorageUsage;
  /** Usage of the log, which shares the disk with the store. */
  readonly logUsage?: () => StorageUsage;
  /** Bytes that are applied and not yet written to the store. */
  readonly unwrittenBytes?: () => number;
  readonly machine?: Machine;
  readonly faults?: StorageFaults;
}

export async function measureSpace(
  files: FileSystem,
  path: string,
  faults: StorageFaults = {},
): Promise<Space> {
  if (faults.statfs) return faults.statfs(path);
  return files.space(path).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== "ENOENT") throw cause;
    const message = `${path} was deleted or unmounted while the replica ran. Its data is lost: add the replica as a new member`;
    throw new FatalError("directoryUnusable", message, { cause });
  });
}

/**
 * A process goes on when its directory is deleted, until a write fails: if that happens to all members at once, they have
 * the only copies of the data in their open files.
 */
function unlessDeleted(error: unknown): undefined {
  if (!(error instanceof FatalError) || error.reason !== "directoryUnusable") unlessDenied(error);
}

/** A process also goes on after a mistaken `chown`, which can be undone without a restart. DirectoryWatch reports it. */
function unlessDenied(error: unknown): undefined {
  if (!isDenied(error)) throw error;
}

/** Measures the free space and decides which writes are accepted. Simultaneous calls of `check` share one result. */
export class DiskSpace {
  readonly #options: DiskSpaceOptions;
  readonly #machine: Machine;
  #report: DiskReport;
  #byDisk: DiskState = "ok";
  #checking: Promise<DiskReport> | undefined;
  /**
   * Set when a quota has refused the reserve file. The file is not written again, because each attempt would use up the
   * quota for a moment, and a commit at that moment would fail.
   */
  #isReserveOverQuota = false;

  constructor(options: DiskSpaceOptions) {
    this.#options = options;
    this.#machine = options.machine ?? systemMachine;
    const usedBytes = options.usage().usedBytes;
    const none = {
      freeBytes: 0,
      totalBytes: 0,
      usedBytes,
      hasReserve: false,
      growthBytes: Number.POSITIVE_INFINITY,
      roomBytes: 0,
    };
    this.#report = { state: "ok", reason: undefined, filler: "keys", ...none };
  }

  get report(): DiskReport {
    return this.#report;
  }

  check(): Promise<DiskReport> {
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #check(): Promise<DiskReport> {
    const { directory, faults, reserveFile, reserveMaxBytes, usage, quotaBytes } = this.#options;
    const { files } = this.#machine;
    const space = await measureSpace(files, directory, faults).catch(unlessDeleted);
    if (space === undefined) return this.#report;
    const { freeBytes } = space;
    const store = usage();
    const { usedBytes } = store;
    const reserveBytes = this.#reserveBytes(space);
    // The file may be from a smaller disk, another setting or an interrupted write.
    const heldBytes = await reservedBytes(files, reserveFile);
    let hasReserve = heldBytes > 0;
    const lowBytes = 2 * reserveBytes + 16 * mebibyteOf(space);
    const limits = { fullBytes: reserveBytes / 2, lowBytes, spareBytes: reserveBytes / 2 };
    const room = this.#roomFor(store, freeBytes);
    const byDisk = nextState(this.#byDisk, room, limits);
    this.#byDisk = byDisk;
    const byQuota = usedBytes >= quotaBytes ? "low" : "ok";
    // A later check writes the smaller file. The share of the disk does not count here, because it varies on ZFS.
    const shrinks = heldBytes > reserveMaxBytes && freeBytes + heldBytes > reserveBytes + lowBytes;
    if (hasReserve && (byDisk === "full" || reserveBytes === 0 || shrinks)) {
      await releaseReserve(files, reserveFile).catch(unlessDenied);
      hasReserve = false;
    }
    if (byDisk !== "full" && heldBytes < reserveBytes && freeBytes > reserveBytes + lowBytes) {
      hasReserve = await this.#makeReserve(reserveBytes);
    }
    const state = byDisk === "ok" ? byQuota : byDisk;
    const reason = state === "ok" ? undefined : byDisk === "ok" ? "quota" : "disk";
    const filler = fillerOf(space, store, room, lowBytes + limits.spareBytes);
    const growthBytes = Math.max(0, room.storeBytes - freePages(store) - lowBytes);
    const roomBytes = Math.max(0, Math.min(freeBytes, room.storeBytes - lowBytes, quotaBytes - usedBytes));
    this.#report = { state, reason, ...space, usedBytes, hasReserve, growthBytes, filler, roomBytes };
    return this.#report;
  }

  /** Returns whether the reserve exists now. */
  async #makeReserve(bytes: number): Promise<boolean> {
    if (this.#isReserveOverQuota) return false;
    const { reserveFile } = this.#options;
    try {
      await writeReserve(this.#machine, reserveFile, bytes);
      return true;
    } catch (error) {
      this.#isReserveOverQuota = isOverQuota(error);
      await this.#machine.files.remove(reserveFile).catch(unlessDenied);
      return false;
    }
  }

  /** LMDB reuses the free pages of a file. The file never shrinks. */
  #roomFor(store: StorageUsage, freeBytes: number): Room {
    const { logUsage, unwrittenBytes } = this.#options;
    const log = logUsage?.();
    const storeBytes = freeBytes + freePages(store) - (unwrittenBytes?.() ?? 0);
    return { freeBytes, storeBytes, logBytes: freeBytes + (log ? freePages(log) : 0) };
  }

  #reserveBytes({ totalBytes }: Space): number {
    return Math.min(this.#options.reserveMaxBytes, Math.floor(totalBytes / 20));
  }
}

/** One MiB, or less on a small disk. */
function mebibyteOf({ totalBytes }: Space): number {
  return Math.min(mebibyte, totalBytes / 1024);
}

interface StateLimits {
  readonly fullBytes: number;
  readonly lowBytes: number;
  readonly spareBytes: number;
}

const severity: Record<DiskState, number> = { ok: 0, low: 1, full: 2 };

/**
 * Bytes that can still be written: outside of the replica's files, to the store, and to the log. Store and log also
 * reuse their own free pages.
 */
interface Room {
  readonly freeBytes: number;
  readonly storeBytes: number;
  readonly logBytes: number;
}

function freePages({ fileBytes, usedBytes }: StorageUsage): number {
  return Math.max(0, fileBytes - usedBytes);
}

/** Deletes free only pages of the store. They don't help if it has enough of them, and the log lacks room. */
function fillerOf(space: Space, store: StorageUsage, room: Room, neededBytes: number): DiskFiller {
  const reachableBytes = space.freeBytes + store.fileBytes;
  if (reachableBytes < neededBytes) return "other-files";
  if (room.storeBytes < neededBytes) return "keys";
  return freePages(store) > space.totalBytes - reachableBytes ? "free-pages" : "other-files";
}

/** The state worsens at once, but improves only with spare room, so that it does not alternate. */
function nextState(last: DiskState, room: Room, limits: StateLimits): DiskState {
  const now = diskState(room, limits, 0);
  if (severity[now] >= severity[last]) return now;
  const careful = diskState(room, limits, limits.spareBytes);
  return severity[careful] < severity[last] ? careful : last;
}

function diskState(
  { freeBytes, storeBytes, logBytes }: Room,
  limits: StateLimits,
  spareBytes: number,
): DiskState {
  const { fullBytes, lowBytes } = limits;
  // A large value needs consecutive pages. The file may have enough free pages and still have to grow.
  if (freeBytes < fullBytes / fileGrowthShare) return "full";
  if (Math.min(storeBytes, logBytes) - spareBytes < fullBytes) return "full";
  // The log has shrunk to its least size when the store fills the disk, because it keeps no more than `growthBytes`.
  return storeBytes - spareBytes < lowBytes ? "low" : "ok";
}

async function reservedBytes(files: FileSystem, path: string): Promise<number> {
  return files.stat(path).then(
    (found) => found?.sizeBytes ?? 0,
    () => 0,
  );
}

/** Writes real blocks, since a sparse file would reserve nothing. */
async function writeReserve(machine: Machine, path: string, bytes: number): Promise<void> {
  const file = await machine.files.open(path, "w");
  try {
    const block = Buffer.alloc(Math.min(mebibyte, bytes));
    for (let at = 0; at < bytes; at += block.byteLength) {
      // Each block gets new contents, because some file systems store equal blocks only once.
      machine.makeIncompressible(block);
      await file.write(block.subarray(0, Math.min(block.byteLength, bytes - at)), at);
    }
    await file.sync();
  } finally {
    await file.close();
  }
}

async function releaseReserve(files: FileSystem, path: string): Promise<void> {
  await files.remove(path);
  await files.syncFolder(dirname(path));
}

/** Releases the reserve at start if the disk is so full that even the first transaction would fail. */
export async function releaseReserveIfFull(
  files: FileSystem,
  path: string,
  faults?: StorageFaults,
): Promise<boolean> {
  if ((await reservedBytes(files, path)) === 0) return false;
  const { freeBytes } = await measureSpace(files, dirname(path), faults);
  if (freeBytes >= startMinFreeBytes) return false;
  await releaseReserve(files, path);
  return true;
}
