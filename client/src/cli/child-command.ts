import { type ChildProcess, spawn } from "node:child_process";
import { constants } from "node:os";
import { isatty } from "node:tty";
import type { CliIo } from "./context.ts";
import { clearProgressBar } from "./copy/progress-bar.ts";
import { Descendants } from "./descendants.ts";
import { CliError } from "./exit-codes.ts";
import { isUnderNohup } from "./nohup.ts";

/** Exit codes as shells use them. */
const notFoundCode = 127;
const notExecutableCode = 126;
const signalBaseCode = 128;

const passed = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"] as const;
/** A terminal sends these to every process in its foreground group. */
const fromTerminal: ReadonlySet<NodeJS.Signals> = new Set(["SIGINT", "SIGQUIT"]);

interface ChildOptions {
  readonly env: Readonly<Record<string, string>>;
  /** Standard input of the command. By default it inherits the standard input of this process. */
  readonly input?: Uint8Array | string;
}

/** Runs a command that the user gave as a child process. */
export class ChildCommand {
  readonly #child: ChildProcess;
  /** Undefined if the command has its own process group. */
  readonly #descendants: Descendants | undefined;
  /** The exit code as a shell reports it. Rejects if the command can't be started. */
  readonly exitCode: Promise<number>;

  constructor(io: CliIo, [program = "", ...args]: readonly string[], { env, input }: ChildOptions) {
    const hasTerminal = [0, 1, 2].some((fd) => isatty(fd));
    this.#child = spawn(program, args, {
      env: { ...io.env, ...env },
      stdio: [input === undefined ? "inherit" : "pipe", "inherit", "inherit"],
      // In its own process group, a signal also reaches the processes that the command starts. But such a group can't
      // read from the terminal.
      detached: !hasTerminal,
    });
    const { pid } = this.#child;
    if (hasTerminal && pid !== undefined) this.#descendants = new Descendants(pid);
    this.exitCode = new Promise((resolve, reject) => {
      this.#child.on("error", (error: NodeJS.ErrnoException) => {
        if (this.#child.pid !== undefined) return;
        const code = error.code === "ENOENT" ? notFoundCode : notExecutableCode;
        reject(new CliError(code, `can't run ${program}: ${error.message}`, { cause: error }));
      });
      this.#child.on("exit", (code, signal) => {
        resolve(code ?? codeOfSignal(signal!));
      });
    });
    // The command may exit without reading its input.
    this.#child.stdin?.on("error", () => {});
    if (input !== undefined) this.#child.stdin?.end(input);
  }

  /** Signals the command and what it has started. */
  kill(signal: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.#child;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    send(signal, this.#descendants === undefined ? [-pid] : [pid, ...this.#descendants.running]);
  }

  /** Kills processes that the command started and left running. */
  killRest(): void {
    const { pid } = this.#child;
    if (pid !== undefined) send("SIGKILL", this.#descendants?.running ?? [-pid]);
  }

  /** Forwards a signal that this process received. */
  pass(signal: NodeJS.Signals): void {
    if (this.#descendants === undefined || !fromTerminal.has(signal)) this.kill(signal);
  }
}

/** A negative id is that of a process group. */
function send(signal: NodeJS.Signals, pids: readonly number[]): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // No such process is left.
    }
  }
}

/** The exit code that shells use for a process that a signal ended. */
export function codeOfSignal(signal: NodeJS.Signals): number {
  return signalBaseCode + constants.signals[signal];
}

/**
 * Sends signals to the listener instead of ending this process, until the returned function is called. Under `nohup`,
 * SIGHUP stays ignored.
 */
export function takeSignals(
  listener: (signal: NodeJS.Signals) => void,
  signals: readonly NodeJS.Signals[] = passed,
): () => void {
  const taken = signals.filter((signal) => signal !== "SIGHUP" || !isUnderNohup);
  const onSignal = (signal: NodeJS.Signals): void => {
    // The listener may print a message.
    clearProgressBar();
    listener(signal);
  };
  for (const signal of taken) process.on(signal, onSignal);
  return () => {
    for (const signal of taken) process.off(signal, onSignal);
  };
}
