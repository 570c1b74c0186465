import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import type { CliIo } from "../context.ts";
import { replicaProgram } from "../replica-launcher.ts";
import { BackupError } from "./backup-error.ts";

/** The replica's program at work on a data directory. It reads standard input and prints a line of JSON. */
export class ReplicaTool {
  readonly #child;
  readonly #ended: Promise<unknown>;
  #stdout = "";
  #stderr = "";

  constructor(
    io: CliIo,
    name: "restore" | "recover" | "replaced" | "inspect" | "belongs" | "salvage",
    flags: readonly string[],
  ) {
    this.#child = spawn(process.execPath, [programPath(), name, ...flags], {
      // The program ends when the channel closes. With the variable, so does its launcher (replica/bin/launch.js).
      env: { ...io.env, RSTORE_LAUNCHER_PID: String(process.pid) },
      stdio: ["pipe", "pipe", "pipe", "ipc"],
    }) as ChildProcessWithoutNullStreams;
    const { stdin, stdout, stderr } = this.#child;
    stdout.setEncoding("utf8").on("data", (text: string) => {
      this.#stdout += text;
    });
    stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#stderr += text;
    });
    // The exit code has the reason.
    stdin.on("error", () => {});
    this.#ended = once(this.#child, "close");
  }

  /** Whether the program no longer reads its input. */
  get isOver(): boolean {
    return this.#child.exitCode !== null || this.#child.stdin.destroyed;
  }

  async write(...pieces: readonly Uint8Array[]): Promise<void> {
    const { stdin } = this.#child;
    const hasRoom = pieces.map((piece) => stdin.write(piece)).at(-1);
    if (hasRoom !== false) return;
    // If the program has ended, its message says why, and not the error of the pipe.
    const drained = once(stdin, "drain").catch(() => this.#ended);
    await Promise.race([drained, this.#ended]);
  }

  /**
   * Sends the whole input, and yields the lines of JSON before the result. Call it right after the constructor, and then `end`.
   * If the caller stops early, the program is killed.
   */
  async *parts<T>(input: unknown): AsyncGenerator<T> {
    const { stdin, stdout } = this.#child;
    stdout.removeAllListeners("data");
    stdin.end(JSON.stringify(input));
    try {
      for await (const text of stdout) {
        const lines = (this.#stdout + text).split(/\n(?!$)/);
        this.#stdout = lines.pop()!;
        for (const line of lines) yield JSON.parse(line) as T;
      }
    } finally {
      if (!stdout.readableEnded) this.#child.kill("SIGKILL");
    }
  }

  /** Ends the input. Throws a BackupError if the program fails. */
  async end<T>(): Promise<T> {
    this.#child.stdin.end();
    await this.#ended;
    const { exitCode, signalCode } = this.#child;
    if (exitCode === 0) return JSON.parse(this.#stdout) as T;
    if (signalCode === "SIGKILL") {
      throw new BackupError(
        "the replica's program was killed (SIGKILL), perhaps for lack of memory: run the command again",
      );
    }
    // LMDB prints errors of its own before the message.
    const why = this.#stderr
      .split(/^rstore-replica: /m)
      .at(-1)!
      .trim();
    throw new BackupError(why === "" ? `the replica's program ended (${signalCode ?? exitCode})` : why);
  }
}

/** The published package does not contain the replica's program. */
function programPath(): string {
  try {
    return replicaProgram();
  } catch (cause) {
    const message =
      "this installation of rstore has no replica, which writes data directories: use a clone of the repository, or the replica's image";
    throw new BackupError(message, { cause });
  }
}
