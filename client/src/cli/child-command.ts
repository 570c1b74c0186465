import { type ChildProcess, spawn } from "node:child_process";
import { constants } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { isatty } from "node:tty";
import type { CliIo } from "./context.ts";
import { clearProgressBar } from "./copy/progress-bar.ts";
import { Descendants, runningInGroup } from "./descendants.ts";
import { isUnderNohup } from "./nohup.ts";
import { startFailure } from "./start-failure.ts";

const signalBaseCode = 128;

const passed = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"] as const;
/** A terminal sends these to every process in its foreground group. */
const fromTerminal: ReadonlySet<NodeJS.Signals> = new Set(["SIGINT", "SIGQUIT"]);
/** Programs often take the other signals as a request to reload or to report. */
const ending: ReadonlySet<NodeJS.Signals> = new Set(["SIGINT", "SIGTERM", "SIGQUIT"]);

const findDescendantsMs = 1_000;
const restPollMs = 100;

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
  #wasAskedToEnd = false;
  #wasKilled = false;
  /** The exit code as a shell reports it. Rejects if the command can't be started. */
  readonly exitCode: Promise<number>;

  constructor(io: CliIo, [program = "", ...args]: readonly string[], { env, input }: ChildOptions) {
    const hasTerminal = [0, 1, 2].some((fd) => isatty(fd));
    try {
      this.#child = spawn(program, args, {
        env: { ...io.env, ...env },
        stdio: [input === undefined ? "inherit" : "pipe", "inherit", "inherit"],
        // In its own process group, a signal also reaches the processes that the command starts. But such a group can't
        // read from the terminal.
        detached: !hasTerminal,
      });
    } catch (error) {
      // Node.js throws some failures, and reports the others as an event.
      throw startFailure(program, error as NodeJS.ErrnoException);
    }
    const { pid } = this.#child;
    if (hasTerminal && pid !== undefined) {
      const descendants = new Descendants(pid);
      this.#descendants = descendants;
      // Ctrl-C can end a shell before this process gets the signal. The shell's children then have another parent.
      const timer = setInterval(() => descendants.findRunning(), findDescendantsMs);
      this.#child.on("exit", () => clearInterval(timer));
    }
    if (!hasTerminal && pid !== undefined) this.#child.on("exit", suspendTogether(pid));
    this.exitCode = new Promise((resolve, reject) => {
      this.#child.on("error", (error: NodeJS.ErrnoException) => {
        if (this.#child.pid === undefined) reject(startFailure(program, error));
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
    const { pid } = this.#child;
    if (pid === undefined) return;
    this.#wasAskedToEnd ||= ending.has(signal);
    this.#wasKilled ||= signal === "SIGKILL";
    if (this.#descendants === undefined) send(signal, [-pid]);
    else send(signal, [...(this.#hasExited ? [] : [pid]), ...this.#descendants.findRunning()]);
  }

  /**
   * Waits for the processes that an interrupted command has left: a shell ends at a signal at once, while its program
   * still shuts down. A command that ends by itself may leave a daemon on purpose. Call this after the exit.
   */
  async waitForRest(): Promise<void> {
    if (!this.#wasAskedToEnd && this.#child.signalCode === null) return;
    while (!this.#wasKilled && this.findRest().length > 0) await sleep(restPollMs);
  }

  /** The ids of the processes that the command has left running. */
  findRest(): readonly number[] {
    return this.#descendants?.findRunning() ?? runningInGroup(this.#child.pid!);
  }

  /** Forwards a signal that this process received. */
  pass(signal: NodeJS.Signals): void {
    this.#wasAskedToEnd ||= ending.has(signal);
    if (!fromTerminal.has(signal)) this.kill(signal);
    // The background jobs of a script ignore the signals of a terminal.
    else if (this.#hasExited) this.kill("SIGTERM");
    else if (this.#descendants === undefined) this.kill(signal);
  }

  get #hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }
}

/**
 * Ctrl-Z does not reach another process group, which would go on while this process renews no lock. Suspends the group
 * with this process, until the returned function is called.
 */
function suspendTogether(group: number): () => void {
  const suspend = (): void => {
    // A group in its own session ignores SIGTSTP.
    send("SIGSTOP", [-group]);
    // Without a listener, the signal suspends this process before the call returns.
    process.off("SIGTSTP", suspend);
    process.kill(process.pid, "SIGTSTP");
    process.on("SIGTSTP", suspend);
    send("SIGCONT", [-group]);
  };
  process.on("SIGTSTP", suspend);
  return () => void process.off("SIGTSTP", suspend);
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
