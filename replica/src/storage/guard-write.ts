import type { FatalGate } from "./fatal-gate.ts";
import {
  diskReason,
  FAILED_DISK_ADVICE,
  FULL_DISK_ADVICE,
  isFull,
  machineAdvice,
  missingFileAdvice,
} from "./io-error.ts";
import type { StorageFaults } from "./types.ts";

export interface GuardOptions {
  readonly gate: FatalGate;
  readonly faults: StorageFaults;
  readonly commitDeadlineMs: number;
  readonly after: (delayMs: number, callback: () => void) => () => void;
}

/**
 * Runs a write to a folder of the data directory. If it fails or exceeds the deadline, the process ends, because the
 * contents of the disk are then unknown (B5, B12). `failureOf` raises the error for a failed write.
 */
export function guardWrite(
  options: GuardOptions,
  folder: "raft" | "store" | "copy" | "log",
  write: () => Promise<void>,
  failureOf: (cause: unknown) => Error | Promise<Error>,
): Promise<void> {
  const { gate, faults, commitDeadlineMs, after } = options;
  if (gate.failure) return Promise.reject(gate.failure);
  return new Promise((resolve, reject) => {
    const cancel = afterSlices(after, commitDeadlineMs, () => {
      const seconds = commitDeadlineMs / 1000;
      const late = `a write to ${folder}/ did not reach the disk within ${seconds} s`;
      reject(gate.raise("diskFailed", `${late}; ${FAILED_DISK_ADVICE}`));
    });
    const environment = folder === "log" ? "raft" : folder;
    const written = faults.beforeCommit ? faults.beforeCommit(environment).then(write) : write();
    written.then(
      () => {
        cancel();
        if (gate.failure) reject(gate.failure);
        else resolve();
      },
      async (error: unknown) => {
        const failure = await failureOf(error);
        cancel();
        reject(failure);
      },
    );
  });
}

const SLICES = 30;

/** Calls back after this time in which the process ran. A time in which it was suspended counts as one slice at most. */
function afterSlices(after: GuardOptions["after"], delayMs: number, callback: () => void): () => void {
  let left = SLICES;
  let cancel = (): void => {};
  const wait = (): void => {
    cancel = after(delayMs / SLICES, () => {
      left--;
      if (left === 0) callback();
      else wait();
    });
  };
  wait();
  return () => cancel();
}

/** The error for a failed write to `log/`. */
export function raiseWriteFailure(gate: FatalGate, cause: unknown): Error {
  if (isFull(cause)) {
    return gate.raise("diskFull", `the disk is full: a write to log/ failed; ${FULL_DISK_ADVICE}`, cause);
  }
  return raiseDiskFailure(gate, "a write to log/ failed", cause);
}

/** Ends the process after a failed call on a file, with the exit code and the advice for its cause. */
export function raiseDiskFailure(gate: FatalGate, problem: string, cause: unknown): Error {
  const why = cause instanceof Error ? cause.message : String(cause);
  const advice = machineAdvice(cause) ?? missingFileAdvice(cause) ?? FAILED_DISK_ADVICE;
  return gate.raise(diskReason(cause) ?? "diskFailed", `${problem}: ${why}; ${advice}`, cause);
}
