import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Client } from "@connectrpc/connect";
import type { StatusResponse } from "@rstore/proto/rstore/v1/maintenance";
import type { GetIdentityResponse, MembershipService } from "@rstore/proto/rstore/v1/membership";
import { freePort } from "@rstore/proto/testing/ports";
import { exitCodes } from "@rstore/replica/internal/errors";
import { eventually } from "./eventually.ts";
import { forgetProcess, watchProcess } from "./reaper.ts";
import { type CallerCertificate, maintenanceAt, membershipAt } from "./services.ts";

export const replicaBinary = fileURLToPath(new URL("../../replica/bin/rstore-replica.js", import.meta.url));

/** The names are those of the flags in camelCase. */
export type ReplicaSettings = Readonly<Record<string, string | number>>;

export interface ReplicaProcessOptions {
  readonly name: string;
  /** Contains its data directory and its log. */
  readonly directory: string;
  readonly settings?: ReplicaSettings;
  /** The address that it advertises to peers. By default its own peer port. */
  readonly peerAdvertise?: string;
  /** Node.js flags, such as --cpu-prof. */
  readonly nodeFlags?: readonly string[];
  /** A command that executes Node.js in its own process, such as setpriv. */
  readonly launcher?: readonly string[];
  /** Another program instead of that of this checkout. */
  readonly binary?: string;
  /** For calls to the peer port with TLS. */
  readonly administrator?: CallerCertificate;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** Whether a process ended because of a bug. Faults that tests cause lead to other exit codes. */
function isCrash({ code, signal }: Exit): boolean {
  const bySignal = ["SIGABRT", "SIGBUS", "SIGILL", "SIGSEGV", "SIGTRAP"].includes(signal ?? "");
  return bySignal || code === exitCodes.internal || code === exitCodes.diverged;
}

const startTimeoutMs = 120_000;
const stopTimeoutMs = 120_000;

/** Removes settings of the caller from the environment, so that they do not affect replicas. */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const entries = Object.entries(process.env).filter(([name]) => !name.startsWith("RSTORE_"));
  return Object.fromEntries(entries);
}

/** A replica process on the loopback interface. Tests can start, kill, suspend and restart it on its disk. */
export class ReplicaProcess {
  readonly name: string;
  readonly dataDir: string;
  readonly logPath: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly metricsPort: number;
  /** For each process that ended because of a bug: how it ended, and the end of its log. */
  readonly crashes: string[] = [];
  #options: ReplicaProcessOptions;
  #child: ChildProcess | undefined;
  #exit: Promise<Exit> = Promise.resolve({ code: null, signal: null });

  private constructor(options: ReplicaProcessOptions, ports: readonly [number, number, number]) {
    this.name = options.name;
    this.#options = options;
    this.dataDir = join(options.directory, options.name);
    this.logPath = join(options.directory, `${options.name}.log`);
    [this.clientPort, this.peerPort, this.metricsPort] = ports;
  }

  /** Creates a replica with its own ports, without starting it. */
  static async create(options: ReplicaProcessOptions): Promise<ReplicaProcess> {
    return new ReplicaProcess(options, [await freePort(), await freePort(), await freePort()]);
  }

  get clientUrl(): string {
    return `http://127.0.0.1:${this.clientPort}`;
  }

  /** The process's own peer port, without a proxy. */
  get peerUrl(): string {
    return `http://127.0.0.1:${this.peerPort}`;
  }

  get advertisedPeerUrl(): string {
    return this.#options.peerAdvertise ?? this.peerUrl;
  }

  get metricsUrl(): string {
    return `http://127.0.0.1:${this.metricsPort}`;
  }

  get membership(): Client<typeof MembershipService> {
    return membershipAt(this.peerUrl, this.#options.administrator);
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** Resolves when the process that was started last ends. */
  get exit(): Promise<Exit> {
    return this.#exit;
  }

  /** Changes the advertised address for the next start. */
  advertisePeerAt(url: string): void {
    this.#options = { ...this.#options, peerAdvertise: url };
  }

  /** Changes the program for the next start. */
  runFrom(binary: string): void {
    this.#options = { ...this.#options, binary };
  }

  /** Replaces the settings for the next start, and the certificate for calls to the peer port. */
  configure(settings: ReplicaSettings, administrator?: CallerCertificate): void {
    const { administrator: _former, ...options } = this.#options;
    this.#options = { ...options, settings, ...(administrator && { administrator }) };
  }

  get flags(): string[] {
    const settings: ReplicaSettings = {
      name: this.name,
      dataDir: this.dataDir,
      clientListen: `127.0.0.1:${this.clientPort}`,
      peerListen: `127.0.0.1:${this.peerPort}`,
      peerAdvertise: this.advertisedPeerUrl,
      metricsListen: `127.0.0.1:${this.metricsPort}`,
      logFormat: "json",
      reserveBytes: "1MiB",
      ...this.#options.settings,
    };
    return Object.entries(settings).flatMap(([key, value]) => [
      `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
      String(value),
    ]);
  }

  /** Starts the process. `start` also waits until it answers. */
  spawn(): void {
    if (this.#child !== undefined) throw new Error(`${this.name} runs already`);
    const log = openSync(this.logPath, "a");
    const { launcher = [], nodeFlags = [], binary = replicaBinary } = this.#options;
    const [program, ...argv] = [
      ...launcher,
      process.execPath,
      ...nodeFlags,
      binary,
      ...this.flags,
      "--supervised",
    ];
    const child = spawn(program, argv, { stdio: ["pipe", log, log], env: cleanEnvironment() });
    closeSync(log);
    child.stdin!.on("error", () => {});
    this.#child = child;
    const pid = child.pid!;
    watchProcess(pid);
    this.#exit = once(child, "exit").then(([code, signal]) => {
      forgetProcess(pid);
      this.#child = undefined;
      const exit = { code, signal };
      if (isCrash(exit))
        this.crashes.push(`${this.name} crashed with ${signal ?? `code ${code}`}\n${this.logTail()}`);
      return exit;
    });
  }

  /** Waits until all of its ports answer. Fails immediately if the process ends. */
  async start(): Promise<this> {
    this.spawn();
    let ended: Exit | undefined;
    void this.#exit.then((exit) => {
      ended = exit;
    });
    await eventually(
      `${this.name} answers after its start`,
      async () => {
        if (ended !== undefined) return true;
        await this.identity();
        await this.status();
        return true;
      },
      { timeoutMs: startTimeoutMs },
    ).catch((error) => {
      throw new Error(`${error.message}\n${this.logTail()}`, { cause: error });
    });
    if (ended !== undefined)
      throw new Error(`${this.name} ended with ${JSON.stringify(ended)} at its start\n${this.logTail()}`);
    return this;
  }

  /** Waits until the replica has caught up and serves requests. */
  async ready(): Promise<void> {
    await eventually(`${this.name} is ready`, async () => (await fetch(`${this.metricsUrl}/readyz`)).ok);
  }

  identity(): Promise<GetIdentityResponse> {
    return this.membership.getIdentity({}, { timeoutMs: 2_000 });
  }

  status(): Promise<StatusResponse> {
    return maintenanceAt(this.clientUrl).status({}, { timeoutMs: 2_000 });
  }

  async memberId(): Promise<bigint> {
    return (await this.identity()).memberId;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#child === undefined) throw new Error(`${this.name} does not run`);
    this.#child.kill(signal);
  }

  /** Sends SIGKILL and waits until the process has ended. */
  async kill(): Promise<void> {
    if (this.#child === undefined) return;
    this.signal("SIGKILL");
    await this.#exit;
  }

  /** Sends SIGSTOP. The process keeps its connections and memory but does nothing. */
  pause(): void {
    this.signal("SIGSTOP");
  }

  resume(): void {
    this.signal("SIGCONT");
  }

  /** Sends SIGTERM and returns the exit code. */
  async stop(): Promise<number | null> {
    if (this.#child === undefined) return null;
    this.signal("SIGTERM");
    let exit: Exit | undefined;
    void this.#exit.then((result) => {
      exit = result;
    });
    const { code } = await eventually(`${this.name} ends after SIGTERM`, () => exit, {
      timeoutMs: stopTimeoutMs,
    });
    return code;
  }

  async restart(): Promise<this> {
    await this.kill();
    return this.start();
  }

  /** Deletes the data. The process must not be running. */
  wipe(): void {
    if (this.#child !== undefined) throw new Error(`${this.name} runs: stop it before its data is wiped`);
    rmSync(this.dataDir, { recursive: true, force: true });
  }

  log(): string {
    try {
      return readFileSync(this.logPath, "utf8");
    } catch {
      return "";
    }
  }

  logTail(lines = 30): string {
    const tail = this.log().trimEnd().split("\n").slice(-lines);
    return [`--- log of ${this.name} ---`, ...tail].join("\n");
  }
}
