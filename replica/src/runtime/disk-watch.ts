import { problemPhrases } from "@rstore/proto/words/problems";
import type { Logger } from "../log.ts";
import type { DiskFiller, DiskReport, DiskSpace } from "../storage/disk-space.ts";
import { withSetAside } from "../storage/set-aside.ts";
import { ReplicaError } from "./replica-api.ts";

const NO_INODES = `the disk ${problemPhrases.noInodes} (df -i), so the replica ends when its log needs a new file: remove other files`;

const ALMOST_FULL: Record<DiskFiller, string> = {
  keys: `the ${problemPhrases.diskAlmostFull}: delete keys and compact, or enlarge the disk`,
  "free-pages": `the ${problemPhrases.diskAlmostFull} with free pages of the store, whose file does not shrink: enlarge the disk, or replace this member if the others serve`,
  "other-files": `the ${problemPhrases.diskAlmostFull} with other files: remove some of them, or enlarge the disk`,
};

/** Checks the disk periodically and reports which writes are accepted (B11). */
export class DiskWatch {
  readonly #space: DiskSpace;
  readonly #log: Logger;
  readonly #listDirectory: (() => Promise<string[]>) | undefined;
  /** The entries of the data directory at the last check that found the disk low. */
  #names: readonly string[] = [];

  constructor(space: DiskSpace, log: Logger, listDirectory?: () => Promise<string[]>) {
    this.#space = space;
    this.#log = log;
    this.#listDirectory = listDirectory;
  }

  get report(): DiskReport {
    return this.#space.report;
  }

  async check(): Promise<void> {
    const before = this.report.state;
    const { state, reason, freeBytes } = await this.#space.check();
    if (reason === "disk" && this.#listDirectory) this.#names = await this.#listDirectory().catch(() => []);
    if (state === before) return;
    if (state === "ok") {
      this.#log.record("disk.ok", { before, freeBytes });
      return;
    }
    const id = state === "full" ? "disk.full" : "disk.low";
    this.#log.record(id, { problem: this.problem(), before, cause: reason, freeBytes });
  }

  /** {@link problem}, and problems of the disk that refuse no puts. */
  problems(): string[] {
    const inodes = this.report.isOutOfInodes === true ? NO_INODES : undefined;
    return [this.problem(), inodes].filter((problem) => problem !== undefined);
  }

  /** The reason why puts are refused; undefined if they are accepted. */
  problem(): string | undefined {
    const { state, reason, filler } = this.report;
    if (state === "ok") return undefined;
    if (reason === "quota") {
      return "the store has reached its quota (--quota-bytes): delete keys and compact, or raise it";
    }
    return withSetAside(ALMOST_FULL[filler], this.#names);
  }

  /** The error for a put while there is no room. */
  refusal(): ReplicaError {
    return new ReplicaError("no-space", this.problem() ?? "", {
      outcome: "not-applied",
      detail: { subject: this.report.reason === "quota" ? "quotaBytes" : "disk" },
    });
  }
}
