import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import type { WaitingReason } from "../../plan/observation.ts";
import { damageExitCodes } from "../outages.ts";
import { claimUid } from "./claim.ts";
import { localHost, type SlotAddress } from "./slot-address.ts";
import type { Template } from "./template.ts";

/** Exit codes that a restart does not help, with the remedy. */
const incurable: Readonly<Record<number, string>> = {
  64: "its settings are invalid: see its last log lines, and correct the spec",
  77: "its data was written by a newer version: use that version",
  78: "the log has a command of a newer version: use that version",
};
const wrongSettings = 64;

const backoffFirstMs = 250;
const backoffMaxMs = 10_000;
/** A failure after this uptime counts as the first one. */
const stableMs = 30_000;
/** Failures in a row until the process is reported as a crash loop. */
const crashLoopFailures = 3;

export interface ReplicaProcessEvents {
  /** A line that the replica has written. */
  readonly onLine: (line: string) => void;
  /** Something happened to the process. For people. */
  readonly onNote: (text: string) => void;
  /** The process was stopped, or could not be started. */
  readonly onStopped: () => void;
}

export interface ReplicaProcessOptions {
  readonly address: SlotAddress;
  readonly claimUid: string;
  readonly template: Template;
  readonly logLevel: string;
  /** Further flags of this machine, which are not part of the template. */
  readonly flags: readonly string[];
  /** The script that starts a replica. */
  readonly launcher: string;
  readonly events: ReplicaProcessEvents;
}

/**
 * One replica as a child process, which is restarted on the same directory until it is stopped. The process has its
 * own group, so that Ctrl-C reaches only the parent. It exits when its standard input closes, which the operating
 * system does when the parent ends.
 */
export class ReplicaProcess {
  /** Stays the same when the process is restarted. */
  readonly uid = randomUUID();
  /** Milliseconds since the epoch. */
  readonly madeAt = Date.now();
  readonly templateHash: string;
  /** uid of the data directory that it was made for. */
  readonly claimUid: string;
  readonly #options: ReplicaProcessOptions;
  #child: ChildProcess | undefined;
  #ended: Promise<void> = Promise.resolve();
  #restart: NodeJS.Timeout | undefined;
  #failures = 0;
  #stopping = false;
  #hasAnswered = false;
  #damage: string | undefined;
  #waiting: WaitingReason | undefined = "Starting";

  constructor(options: ReplicaProcessOptions) {
    this.#options = options;
    this.templateHash = options.template.hash;
    this.claimUid = options.claimUid;
    this.#spawn();
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  get isStopping(): boolean {
    return this.#stopping;
  }

  /** Why the process does not run; undefined: it runs. */
  get waiting(): WaitingReason | undefined {
    return this.#waiting;
  }

  /** Whether the replica has answered since its last start. Until then it counts as starting. */
  get hasAnswered(): boolean {
    return this.#hasAnswered;
  }

  noteAnswer(): void {
    this.#hasAnswered = true;
  }

  /** Why the disk can't be used again. */
  get damage(): string | undefined {
    return this.#damage;
  }

  /** Sends SIGTERM, and SIGKILL after the deadline. */
  async stop(deadlineMs: number): Promise<void> {
    if (!this.#begin()) return this.#ended;
    const child = this.#child;
    if (child === undefined) return;
    child.kill("SIGTERM");
    const timer = setTimeout(() => {
      this.#options.events.onNote(`did not end within ${deadlineMs / 1_000} s: killed`);
      child.kill("SIGKILL");
    }, deadlineMs);
    await this.#ended;
    clearTimeout(timer);
  }

  kill(): void {
    this.#begin();
    this.#child?.kill("SIGKILL");
  }

  /** Returns false if the process is being stopped already. */
  #begin(): boolean {
    if (this.#stopping) return false;
    this.#stopping = true;
    clearTimeout(this.#restart);
    if (this.#child === undefined) this.#options.events.onStopped();
    return true;
  }

  #spawn(): void {
    const { address, launcher, events } = this.#options;
    if (claimUid(address.dataDir) !== this.claimUid) {
      // The plan decides whether a replica may start on another directory.
      this.#waiting = "Unschedulable";
      events.onNote("stays down: its data directory is gone");
      return;
    }
    this.#waiting = undefined;
    this.#hasAnswered = false;
    const startedMs = performance.now();
    const child = spawn(process.execPath, [launcher, ...this.#flags(), "--supervised"], {
      stdio: ["pipe", "pipe", "pipe"],
      detached: true,
    });
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      const end = (happen: () => void): void => {
        if (this.#child !== child) return;
        this.#child = undefined;
        happen();
        resolve();
      };
      child.once("error", (error) => end(() => this.#failed(startProblem(error), 0)));
      child.once("close", (code, signal) =>
        end(() => this.#exited(code, signal, performance.now() - startedMs)),
      );
    });
    // A process that could not be started may have no pipes. The event "error" follows.
    if (child.pid === undefined) return;
    child.stdin.on("error", () => {});
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on("line", events.onLine);
    }
  }

  #flags(): string[] {
    const { address, logLevel, template, flags } = this.#options;
    const listen = (port: number): string => `${localHost}:${port}`;
    return [
      ["--data-dir", address.dataDir],
      ["--name", address.name],
      ["--client-listen", listen(address.clientPort)],
      ["--client-advertise", address.clientUrl],
      ["--peer-listen", listen(address.peerPort)],
      ["--peer-advertise", address.peerUrl],
      ["--metrics-listen", listen(address.metricsPort)],
      address.etcdPort === undefined ? [] : ["--etcd-listen", listen(address.etcdPort)],
      ["--log-level", logLevel],
      ["--log-format", "text"],
      flags,
      template.flags,
    ].flat();
  }

  #exited(code: number | null, signal: NodeJS.Signals | null, upMs: number): void {
    const how = signal === null ? `ended with exit code ${code}` : `was ended by ${signal}`;
    this.#damage = code === null ? undefined : damageExitCodes[code];
    const advice = code === null ? undefined : incurable[code];
    if (this.#stopping || (this.#damage === undefined && advice === undefined)) {
      this.#failed(how, upMs);
      return;
    }
    this.#waiting = code === wrongSettings ? "ConfigurationError" : "CrashLoop";
    this.#options.events.onNote(`${how} and stays down: ${this.#damage ?? advice}`);
  }

  #failed(how: string, upMs: number): void {
    const { onNote, onStopped } = this.#options.events;
    if (this.#stopping) {
      onStopped();
      return;
    }
    this.#failures = upMs > stableMs ? 1 : this.#failures + 1;
    this.#waiting = this.#failures < crashLoopFailures ? "Starting" : "CrashLoop";
    const delayMs = Math.min(backoffMaxMs, backoffFirstMs * 2 ** (this.#failures - 1));
    onNote(`${how}; restart in ${delayMs / 1_000} s`);
    this.#restart = setTimeout(() => this.#spawnAgain(), delayMs);
  }

  /** The disk that ended the replica may fail here, too. An uncaught error would end all replicas. */
  #spawnAgain(): void {
    try {
      this.#spawn();
    } catch (error) {
      this.#failed(startProblem(error as Error), 0);
    }
  }
}

export function startProblem({ code, message }: NodeJS.ErrnoException): string {
  const cause = code === "EAGAIN" ? " (this user may start no more processes or threads: see ulimit -u)" : "";
  return `can't be started: ${message}${cause}`;
}
