import { dirname, join } from "node:path";
import { FatalError } from "../errors.ts";
import { diskReason, isOfSystem, machineAdvice } from "./io-error.ts";
import type { FileSystem } from "./machine.types.ts";

export interface Layout {
  readonly directory: string;
  readonly lock: string;
  readonly superblock: string;
  readonly raft: string;
  readonly raftFile: string;
  /** The log in segments, which replaces `raft/`. */
  readonly log: string;
  /** The old `raft/` after the log moved to `log/`. It lacks entries that this member has acknowledged since. */
  readonly replacedRaft: string;
  readonly store: string;
  readonly storeFile: string;
  /** Marks that the store is damaged. The next start sets it aside. */
  readonly damageMark: string;
  /** The number of starts since the store was last fully verified. */
  readonly startsMark: string;
  readonly damagedStore: string;
  /** A small store that was damaged after `damagedStore`. It is usually empty. */
  readonly newerDamagedStore: string;
  readonly snapshots: string;
  readonly incoming: string;
  /**
   * Marks an unfinished reset. Contains the id of the member whose data is being moved away, or `blank` if there is
   * none.
   */
  readonly resetMark: string;
  /** Contains the id of the member that has requested its own removal. */
  readonly leftMark: string;
  /** Contains cluster, member, and the index of a committed entry that a leader lacked. */
  readonly aheadMark: string;
  readonly reserve: string;
}

export function layoutOf(directory: string): Layout {
  const at = (...names: string[]): string => join(directory, ...names);
  return {
    directory,
    lock: at("lock"),
    superblock: at("superblock"),
    raft: at("raft"),
    raftFile: at("raft", "data.mdb"),
    log: at("log"),
    replacedRaft: at("replaced-raft"),
    store: at("store"),
    storeFile: at("store", "data.mdb"),
    damageMark: at("store", "damaged"),
    startsMark: at("store", "starts"),
    damagedStore: at("damaged-store"),
    newerDamagedStore: at("damaged-store", "newer"),
    snapshots: at("snapshots"),
    incoming: at("incoming"),
    resetMark: at("resetting"),
    leftMark: at("left"),
    aheadMark: at("ahead"),
    reserve: at("reserve"),
  };
}

/** Renames a file or folder and flushes both parent folders (B9). */
export async function durableRename(files: FileSystem, from: string, to: string): Promise<void> {
  await files.rename(from, to);
  await files.syncFolder(dirname(to));
  if (dirname(from) !== dirname(to)) await files.syncFolder(dirname(from));
}

export async function flushFile(files: FileSystem, path: string): Promise<void> {
  const file = await files.open(path, "r+");
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Turns an error of the file system into the error that ends the process. */
export function unusable(directory: string, cause: unknown): FatalError {
  if (cause instanceof FatalError) return cause;
  const error = cause as NodeJS.ErrnoException;
  const problem = `the data directory ${directory} cannot be used (${error.message})`;
  if (!isOfSystem(error)) return new FatalError("internal", problem, { cause });
  const advice = machineAdvice(error);
  return advice === undefined
    ? new FatalError("directoryUnusable", `${problem}: ${adviceFor(error)}`, { cause })
    : new FatalError(diskReason(error) ?? "diskFailed", `${problem}: ${advice}`, { cause });
}

const OTHER_FILE_SYSTEM_ADVICE = "use a local file system such as ext4 or XFS, and no shared folder";

export function unmappable(directory: string): FatalError {
  const message = `the data directory ${directory} cannot be used: its file system can't map files into memory (mmap); ${OTHER_FILE_SYSTEM_ADVICE}`;
  return new FatalError("directoryUnusable", message);
}

function adviceFor({ code, syscall }: NodeJS.ErrnoException): string {
  if (code === "EINVAL" && syscall === "fsync")
    return `its file system can't flush folders, so a power cut could lose acknowledged writes; ${OTHER_FILE_SYSTEM_ADVICE}`;
  if (code === "EXDEV")
    return "a replica renames the folders in it, which is impossible if they are part of a container image: copy the directory to a volume";
  if (code === "EBUSY")
    return "a replica renames and deletes the folders in it, so none of them may be a mount point";
  if (code === "EROFS")
    return "it is mounted read-only: look for disk errors in dmesg, and at the options of the mount. A unit of systemd with ProtectSystem= needs the directory in ReadWritePaths=";
  const owner = code === "EACCES" ? "; give it and all its files to this user (chown -R)" : "";
  return `it must be a directory that this user may write to${owner}`;
}

/** Called when the process is about to end. If it fails, the damage is detected again later. */
export function markDamaged(files: FileSystem, layout: Layout, what: string): void {
  try {
    files.writeFileDurably(layout.damageMark, what);
  } catch {
    // The process is ending, so there is no other remedy.
  }
}
