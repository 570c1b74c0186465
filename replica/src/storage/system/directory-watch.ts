import type { BigIntStats } from "node:fs";
import { stat } from "node:fs/promises";
import type { Layout } from "../layout.ts";

const CHECK_EVERY_MS = 5000;

/**
 * Notices that a data directory was deleted, unmounted or replaced while it was in use. The open files still work, so
 * the replica serves on: if this happens to all members at once, their processes have the only copies of the data.
 */
export class DirectoryWatch {
  readonly #layout: Layout;
  readonly #opened: BigIntStats;
  readonly #timer: NodeJS.Timeout;
  #isInPlace = true;
  #isChecking = false;

  private constructor(layout: Layout, opened: BigIntStats, everyMs: number) {
    this.#layout = layout;
    this.#opened = opened;
    this.#timer = setInterval(() => void this.#check(), everyMs).unref();
  }

  /** The directory must be open. */
  static async start(layout: Layout, everyMs = CHECK_EVERY_MS): Promise<DirectoryWatch> {
    return new DirectoryWatch(layout, await statLock(layout), everyMs);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  get isInPlace(): boolean {
    return this.#isInPlace;
  }

  problems(): readonly string[] {
    if (this.#isInPlace) return [];
    return [
      `${this.#layout.directory} was deleted, unmounted or replaced, and what the replica writes may be lost when it ends: if other members report this, too, run "rstore backup create" before you stop any of them`,
    ];
  }

  /** A disk that does not answer keeps only one check waiting. */
  async #check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      const { dev, ino } = await statLock(this.#layout);
      this.#isInPlace = dev === this.#opened.dev && ino === this.#opened.ino;
    } catch (error) {
      // Other errors, such as those of a failing disk, are reported by the writes.
      if ((error as NodeJS.ErrnoException).code === "ENOENT") this.#isInPlace = false;
    } finally {
      this.#isChecking = false;
    }
  }
}

/** The lock file is never renamed or written anew while a replica runs. */
function statLock({ lock }: Layout): Promise<BigIntStats> {
  return stat(lock, { bigint: true });
}
