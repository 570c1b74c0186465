import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";

const defaultBytes = 256 * 1024 * 1024;

/** A process that waits for a frozen file system can't be killed, so the disk is thawed after this time. */
const frozenMaxSeconds = 150;

/**
 * Freezes and thaws on request, and thaws after a deadline. When its input ends, for whatever reason, it thaws and
 * unmounts. No command line contains the folder, because the reaper kills processes whose command line contains one of
 * its folders.
 */
const keeper = `
trap '' PIPE
read -r folder && cd "$folder" || exit
while read -r word; do
  [ "$word" = freeze ] || continue
  fsfreeze --freeze disk || { echo refused; continue; }
  echo frozen
  timeout ${frozenMaxSeconds} head -n 1 >&2
  fsfreeze --unfreeze disk
  echo thawed
done
umount --lazy disk && rm -rf image disk
`;

/** Why file systems can't be frozen on this machine. Undefined if they can. */
export async function freezeMissing(): Promise<string | undefined> {
  try {
    const disk = new FreezableDisk();
    await disk.freeze().finally(() => disk.remove());
    return undefined;
  } catch {
    return "a disk that fills or freezes needs root, mkfs.ext4, a loop device and fsfreeze";
  }
}

/** A mounted ext4 file system in a file. While it is frozen, processes that write to it wait in the kernel. */
export class FreezableDisk {
  readonly #scratch = scratchDirectory("disk");
  readonly #keeper: ChildProcess;
  readonly #answers: Interface;
  #thawed: Promise<unknown> = Promise.resolve();

  constructor(diskBytes = defaultBytes) {
    const image = join(this.#scratch, "image");
    writeFileSync(image, "");
    truncateSync(image, diskBytes);
    mkdirSync(this.folder);
    try {
      execFileSync("mkfs.ext4", ["-q", "-F", "-m", "0", image], { stdio: "ignore" });
      execFileSync("mount", ["-o", "loop", image, this.folder], { stdio: "ignore" });
    } catch (error) {
      removeScratch(this.#scratch);
      throw error;
    }
    this.#keeper = spawn("sh", ["-c", keeper], { stdio: ["pipe", "pipe", "ignore"], detached: true });
    this.#answers = createInterface({ input: this.#keeper.stdout! });
    this.#keeper.stdin!.write(`${this.#scratch}\n`);
  }

  get folder(): string {
    return join(this.#scratch, "disk");
  }

  async freeze(): Promise<void> {
    const frozen = this.#says("frozen");
    this.#thawed = this.#says("thawed");
    this.#thawed.catch(() => {});
    this.#keeper.stdin!.write("freeze\n");
    await frozen;
  }

  /** Resolves when the disk is thawed, even if it was not frozen. */
  async thaw(): Promise<void> {
    this.#keeper.stdin!.write("thaw\n");
    await this.#thawed;
  }

  /** Thaws and removes the disk. No process may use it any more. */
  async remove(): Promise<void> {
    const ended = once(this.#keeper, "exit");
    this.#keeper.stdin!.end();
    await ended;
    removeScratch(this.#scratch);
  }

  #says(word: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#answers.on("line", (line) => {
        if (line === word) resolve();
        else if (line === "refused") reject(new Error("the disk can't be frozen"));
      });
      this.#answers.once("close", () => reject(new Error(`the disk is not ${word}`)));
    });
  }
}
