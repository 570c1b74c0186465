import type { BigIntStats } from "node:fs";
import { access, constants, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { problemPhrases } from "@rstore/proto/words/problems";
import type { Layout } from "../layout.ts";
import { openLogInodes, unlessMissing } from "./system-files.ts";

const CHECK_EVERY_MS = 5000;

export interface WatchedDirectory extends Layout {
  /** Whether a name in `log` is that of a file of the log. */
  readonly isOfLog: (name: string) => boolean;
}

/**
 * Notices that a data directory was deleted, unmounted or replaced while it was in use, or that a file of its log or
 * store is gone. The open files still work, so the replica keeps running. If this happens to all members at once,
 * their processes have the only copies of the data.
 * Also notices a change of its owner or permissions, which the open files hide in the same way.
 */
export class DirectoryWatch {
  readonly #layout: WatchedDirectory;
  readonly #opened: BigIntStats;
  readonly #timer: NodeJS.Timeout;
  /** A process with Linux capabilities can open paths that `access` denies. Such paths are never reported. */
  readonly #deniedAtStart: readonly string[];
  #denied: string | undefined;
  /** The directory or file that is lost, for the message. */
  #lost: string | undefined;
  #wasStoreMissing = false;
  #isChecking = false;

  private constructor(
    layout: WatchedDirectory,
    opened: BigIntStats,
    denied: readonly string[],
    everyMs: number,
  ) {
    this.#layout = layout;
    this.#opened = opened;
    this.#deniedAtStart = denied;
    this.#timer = setInterval(() => void this.#check(), everyMs).unref();
  }

  /** The directory must be open. */
  static async start(layout: WatchedDirectory, everyMs = CHECK_EVERY_MS): Promise<DirectoryWatch> {
    return new DirectoryWatch(layout, await statLock(layout), await deniedPaths(layout), everyMs);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  get isInPlace(): boolean {
    return this.#lost === undefined;
  }

  get isWritable(): boolean {
    return this.#denied === undefined;
  }

  problems(): readonly string[] {
    if (this.#lost !== undefined) {
      return [
        `${this.#lost} ${problemPhrases.directoryLost}, and what the replica writes may be lost when it ends: if this is the only member, or others report this, too, run "rstore backup create FOLDER" with a folder on another disk before you stop any of them`,
      ];
    }
    if (this.#denied === undefined) return [];
    return [
      `the replica ${problemPhrases.directoryDenied} ${this.#denied}, so it may end at any time and fail to start: give the data directory and all its files back to its user (chown -R), with permission to write`,
    ];
  }

  /** A disk that does not answer keeps only one check waiting. */
  async #check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      this.#denied = (await deniedPaths(this.#layout)).find((path) => !this.#deniedAtStart.includes(path));
      this.#lost = await this.#findLost();
    } catch (error) {
      // Other errors, such as those of a failing disk, are reported by the writes.
      if ((error as NodeJS.ErrnoException).code === "ENOENT") this.#lost = this.#layout.directory;
    } finally {
      this.#isChecking = false;
    }
  }

  async #findLost(): Promise<string | undefined> {
    const { directory, log, storeFile } = this.#layout;
    const { dev, ino } = await statLock(this.#layout);
    if (dev !== this.#opened.dev || ino !== this.#opened.ino) return directory;
    const missing = await missingSegments(this.#layout);
    // One listing can miss a file that the log is renaming for reuse, but the next one finds it.
    const missingAgain = missing.length === 0 ? [] : await missingSegments(this.#layout);
    if (missingAgain.some((inode) => missing.includes(inode))) return `a file in ${log}`;
    // During a reset the store is missing for a moment, so only two checks in a row count.
    const wasMissing = this.#wasStoreMissing;
    this.#wasStoreMissing = (await unlessMissing(stat(storeFile))) === undefined;
    return wasMissing && this.#wasStoreMissing ? storeFile : undefined;
  }
}

/** The inodes of the open files of the log that the next start would not find. */
async function missingSegments({ log, isOfLog }: WatchedDirectory): Promise<bigint[]> {
  const open = await openLogInodes(log);
  const names = (await unlessMissing(readdir(log)))?.filter(isOfLog) ?? [];
  const found = await Promise.all(
    names.map((name) => unlessMissing(stat(join(log, name), { bigint: true }))),
  );
  return open.filter((inode) => !found.some((file) => file?.ino === inode));
}

/** The main folders and files that this user may not read and write. Those that don't exist are left out. */
async function deniedPaths({ directory, lock, log, store, storeFile }: Layout): Promise<string[]> {
  const denied: string[] = [];
  for (const path of [directory, lock, log, store, storeFile]) {
    await access(path, constants.R_OK | constants.W_OK).catch(({ code }: NodeJS.ErrnoException) => {
      if (code === "EACCES") denied.push(path);
    });
  }
  return denied;
}

/** The lock file is never renamed or written anew while a replica runs. */
function statLock({ lock }: Layout): Promise<BigIntStats> {
  return stat(lock, { bigint: true });
}
