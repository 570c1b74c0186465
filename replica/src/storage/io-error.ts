import { systemCodeOf } from "@rstore/proto/words/system-errors";

/** LMDB reports errno values as `code` (those of Linux here); node:fs reports their names. */
const fullCodes = new Set<unknown>([28, 27, 122, "ENOSPC", "EFBIG", "EDQUOT"]);
const failedCodes = new Set<unknown>([5, "EIO"]);
const shortageCodes = new Set<unknown>([12, 23, 24, "ENOMEM", "ENFILE", "EMFILE"]);

/** EAGAIN from mdb_env_copyfd1, which starts a thread. */
const noThreadCode = 11;

/** MDB_PAGE_NOTFOUND, MDB_CORRUPTED, MDB_INVALID: the file is damaged. */
const damageCodes = new Set<unknown>([-30797, -30796, -30793]);

/**
 * MDB_INCOMPATIBLE from mdb_env_copyfd1: the used and free pages together are not all allocated pages (a page leak, or
 * an inconsistent free list). LMDB detects this only when it makes a compacted copy.
 */
const unaccountedPagesCode = -30784;

/** Whether the write failed for lack of space. */
export function isFull(error: unknown): boolean {
  return fullCodes.has(systemCodeOf(error));
}

/** Whether a quota refused the write. The free space of a file system does not show every quota. */
export function isOverQuota(error: unknown): boolean {
  return systemCodeOf(error) === "EDQUOT";
}

/** Whether the owner or the permissions of a file forbid the call. */
export function isDenied(error: unknown): boolean {
  return systemCodeOf(error) === "EACCES";
}

/** Whether the file was deleted, or the disk can't read it. */
export function isLost(error: unknown): boolean {
  return systemCodeOf(error) === "ENOENT" || failedCodes.has(systemCodeOf(error));
}

export function isDamage(error: unknown): boolean {
  return damageCodes.has(systemCodeOf(error));
}

/** LMDB's own errors have negative codes. Those of the system, as on a full disk, say nothing about the contents of a file. */
export function isOfLmdb(error: unknown): boolean {
  const code = systemCodeOf(error);
  return typeof code === "number" && code < 0;
}

export function isUnaccounted(error: unknown): boolean {
  return systemCodeOf(error) === unaccountedPagesCode;
}

/** The fatal reason for an error of the disk; undefined for other errors. */
export function diskReason(error: unknown): "diskFull" | "diskFailed" | undefined {
  if (isFull(error)) return "diskFull";
  return failedCodes.has(systemCodeOf(error)) ? "diskFailed" : undefined;
}

export const FAILED_DISK_ADVICE = "look at the disk (dmesg)";

/** A disk that refuses writes as full may still show free bytes. */
export const FULL_DISK_ADVICE = "look at its space (df -h), its inodes (df -i) and this user's quota";

/** Advice for failures of the machine, by their errno values on Linux. Node.js has no names for some of them. */
const machineFailures: readonly (readonly [errnos: readonly number[], advice: string])[] = [
  // EBADMSG, EUCLEAN
  [[74, 117], "its file system is damaged: unmount it, copy the disk, and repair it (fsck, xfs_repair)"],
  // ENOTCONN, ETIMEDOUT, EHOSTDOWN, ESTALE
  [[107, 110, 112, 116], `its file system is disconnected: ${FAILED_DISK_ADVICE} and at its mount`],
  // ENOMEM
  [[12], "the system has too little memory"],
  // ENFILE, EMFILE
  [[23, 24], "raise the limit of open files (ulimit -n, fs.file-max)"],
];

/** Advice if a call on a file failed because of the machine, and not because of its path or permissions. */
export function machineAdvice(error: unknown): string | undefined {
  if (isFull(error)) return `the disk is full; ${FULL_DISK_ADVICE}`;
  if (failedCodes.has(systemCodeOf(error))) return FAILED_DISK_ADVICE;
  const { errno } = error as NodeJS.ErrnoException;
  const number = errno === undefined ? Number(systemCodeOf(error)) : -errno;
  return machineFailures.find(([errnos]) => errnos.includes(number))?.[1];
}

/** Advice if a call failed because a file of a running replica is gone. */
export function missingFileAdvice(error: unknown): string | undefined {
  if (systemCodeOf(error) !== "ENOENT") return undefined;
  return "a file or folder was deleted or unmounted: stop the job that did it, and start the replica again to check its data";
}

/** Advice if a copy of the store failed for lack of threads, memory or file descriptors. */
export function shortageAdvice(error: unknown): string | undefined {
  const code = systemCodeOf(error);
  if (code === noThreadCode) return "raise the limit of threads (ulimit -u, TasksMax, podPidsLimit)";
  return shortageCodes.has(code) ? machineAdvice(error) : undefined;
}

/** Whether the error comes from the system or LMDB. Node.js's own codes begin with `ERR_`, and with `ERR_FS_` if a file is the cause. */
export function isOfSystem(error: unknown): boolean {
  const code = systemCodeOf(error);
  return code !== undefined && !/^ERR_(?!FS_)/.test(String(code));
}
