import { dirname } from "node:path";
import type { FatalError } from "../errors.ts";
import { measureSpace } from "./disk-space.ts";
import { type GuardOptions, guardWrite } from "./guard-write.ts";
import { diskReason, FAILED_DISK_ADVICE, FULL_DISK_ADVICE, isDamage, isFull, isOfLmdb } from "./io-error.ts";
import type { EngineTable, EngineView, Machine, TableEngine } from "./machine.types.ts";
import { StorageError, type StorageUsage } from "./types.ts";

/** LMDB's limit for pages of 4 KiB. The empty key is refused, too. */
export const keyMaxBytes = 1978;

/** Beyond 300,000 queued operations lmdb-js blocks the main thread. One transaction must stay well below. */
export const transactionMaxOperations = 250_000;

/** LMDB reports a write that a full disk cut short as EIO. Below this much free space, EIO means a full disk. */
const fullBelowBytes = 4 * 1024 ** 2;

/** `copy` is a snapshot file that is only read. */
export type EnvironmentName = "raft" | "store" | "copy";

export interface EnvironmentOptions extends GuardOptions {
  readonly name: EnvironmentName;
  readonly machine: Machine;
  readonly file: string;
  readonly tables: readonly string[];
  /** Creates the error for a damaged file, and marks the damage on disk if the next start must know about it. */
  readonly damaged: (what: string, cause?: unknown) => FatalError;
}

/**
 * Tables of raw bytes in one file, changed only by durable transactions. If a commit fails or exceeds the deadline, the
 * process ends. Nothing is retried, because the contents of the disk are unknown after a failed fsync (B5).
 */
export class Environment {
  readonly options: EnvironmentOptions;
  readonly #engine: TableEngine;
  #committing: Promise<void> | undefined;
  #unsettled = false;
  #isClosed = false;
  #users = 0;
  #idle: (() => void) | undefined;

  /** Opening trusts the file, so it must have been checked before. */
  constructor(options: EnvironmentOptions) {
    this.options = options;
    this.#engine = options.machine.openTables(options.file, options.tables);
  }

  table(name: string): EngineTable {
    return this.#engine.table(name);
  }

  /**
   * Reports damage and returns its error. A read also fails after `close`, and after a failed commit whose error is still
   * to come. The file must then not be marked as damaged.
   */
  damaged(what: string, cause?: unknown): FatalError | StorageError {
    if (this.#isClosed) {
      const message = "the replica has closed its data, because it stops or is reset: use another one";
      return new StorageError("closed", message, { cause });
    }
    return this.#failedCommit(cause) ?? this.options.damaged(what, cause);
  }

  /** Reports the failure of a commit and returns its error, if that is why a read has failed. */
  #failedCommit(cause: unknown): FatalError | undefined {
    if (!this.#engine.refusesReads()) return undefined;
    const { name, gate } = this.options;
    const message = `a write to ${name}/ failed; ${FAILED_DISK_ADVICE} and its free space (df -h)`;
    return gate.raise("diskFailed", message, cause);
  }

  /**
   * Commits the changes that `write` makes as one transaction, and resolves when it is durable. Only one commit may be
   * in progress. `write` must not throw, so keys and sizes are checked before.
   */
  commit(write: () => void): Promise<void> {
    const submit = (): Promise<void> => this.#submit(write);
    return guardWrite(this.options, this.options.name, submit, (cause) => this.#failureOf(cause));
  }

  #submit(write: () => void): Promise<void> {
    try {
      const batch = this.#engine.batch(write);
      this.#committing = batch;
      this.#unsettled = true;
      return batch.finally(() => {
        this.#unsettled = false;
      });
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async #failureOf(cause: unknown): Promise<FatalError> {
    const { name, gate } = this.options;
    if (isDamage(cause)) return this.options.damaged(`a write failed (${describe(cause)})`, cause);
    if (isFull(cause) || (hasCode(cause) && (await this.#hasNoSpace()))) {
      return gate.raise(
        "diskFull",
        `the disk is full: a write to ${name}/ failed; ${FULL_DISK_ADVICE}`,
        cause,
      );
    }
    return gate.raise(
      "diskFailed",
      `a write to ${name}/ failed: ${describe(cause)}${adviceFor(cause)}`,
      cause,
    );
  }

  async #hasNoSpace(): Promise<boolean> {
    const { file, machine, faults } = this.options;
    return measureSpace(machine.files, dirname(file), faults).then(
      ({ freeBytes }) => freeBytes < fullBelowBytes,
      () => false,
    );
  }

  /** A view at the newest commit. Close it soon, and hold the environment with `use` meanwhile. */
  view(): EngineView {
    return this.#engine.view();
  }

  /** A check of the disk that began before `close` may ask for this afterwards. */
  usage(): StorageUsage {
    if (this.#isClosed) return { usedBytes: 0, fileBytes: 0 };
    try {
      return this.#engine.usage();
    } catch (cause) {
      throw this.#failedCommit(cause) ?? cause;
    }
  }

  /** Writes a compacted copy of the newest commit to a new file, without flushing it. */
  async copyTo(file: string): Promise<void> {
    const release = this.use();
    try {
      await this.#engine.copyTo(file);
    } catch (error) {
      throw isDamage(error) ? this.options.damaged("it cannot be copied", error) : error;
    } finally {
      release();
    }
  }

  /** `close` waits until the returned function is called, because views and copies must not outlive the mapping. */
  use(): () => void {
    this.#users++;
    let released = false;
    return () => {
      if (released) return;
      released = true;
      if (--this.#users === 0) this.#idle?.();
    };
  }

  /** Waits for the current commit and for all users. No commit may follow. */
  async close(): Promise<void> {
    // A commit on a frozen disk may never finish. The process ends anyway.
    if (this.options.gate.failure && this.#unsettled) return;
    await this.#committing?.catch(() => undefined);
    if (this.#users > 0) {
      await new Promise<void>((resolve) => {
        this.#idle = resolve;
      });
    }
    this.#isClosed = true;
    await this.#engine.close();
  }
}

function adviceFor(cause: unknown): string {
  if (isOfLmdb(cause)) return ". Start again: if this repeats, the replica checks the file for damage";
  // LMDB also reports EIO for a write that a limit cut short.
  const limits =
    diskReason(cause) === "diskFailed" ? ", this user's quota and the file size limit (ulimit -f)" : "";
  return `; ${FAILED_DISK_ADVICE}${limits}`;
}

/** Errors of the system and of LMDB have a code. Errors injected by tests may have none. */
function hasCode(error: unknown): boolean {
  return (error as { code?: unknown }).code !== undefined;
}

function describe(error: unknown): string {
  return error instanceof Error ? error.message.trim() : String(error);
}
