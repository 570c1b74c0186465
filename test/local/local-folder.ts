import { type ChildProcess, execFile, spawn } from "node:child_process";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Client } from "@rstore/client";
import type { StoredResource } from "@rstore/operator/internal/platform/process/status-file";
import { freePorts } from "@rstore/proto/testing/ports";
import { eventually } from "../cluster/eventually.ts";
import { processesOf } from "../cluster/processes-of.ts";
import { removeScratch, scratchDirectory, watchProcess } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";

const checkout = fileURLToPath(new URL("../..", import.meta.url));
const program = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));
/** Long enough for a machine that runs other tests too. */
export const patienceMs = 60_000;
const slots = 6;
/** Four ranges of ports, ten ports apart. */
const portsOfCluster = 30 + slots;

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A process that runs `rstore local up`. */
export interface Run {
  readonly child: ChildProcess;
  readonly exited: Promise<number | null>;
  output(): string;
  saw(text: string | RegExp): Promise<void>;
  /** Sends SIGTERM and waits. Returns the exit code. */
  end(): Promise<number | null>;
}

/** A folder for `rstore local` with its own ports. */
export class LocalFolder {
  readonly path: string;
  readonly data: string;
  readonly clientPort: number;
  readonly #runs: Run[] = [];
  readonly #clients: Client[] = [];

  private constructor(clientPort: number) {
    this.path = scratchDirectory("local");
    this.data = join(this.path, ".rstore");
    this.clientPort = clientPort;
  }

  static async make(): Promise<LocalFolder> {
    return new LocalFolder(await freePorts(portsOfCluster));
  }

  get portFlags(): string[] {
    return ["--client-port", "--peer-port", "--metrics-port"].flatMap((flag, i) => [
      flag,
      `${this.clientPort + 10 * i}`,
    ]);
  }

  get endpoints(): string[] {
    return Array.from({ length: slots }, (_, slot) => `http://127.0.0.1:${this.clientPort + slot}`);
  }

  up(...flags: string[]): Run {
    return this.start(...this.portFlags, ...flags);
  }

  start(...flags: string[]): Run {
    const args = ["local", "up", "--log-level", "info", ...flags];
    return this.#run(process.execPath, [program, ...args], this.path);
  }

  /**
   * Starts within a mount namespace that the given command creates. The cluster must be in `store` of the data folder.
   */
  startWithin([file, ...before]: readonly [string, ...string[]]): Run {
    const command = [process.execPath, program, "local", "up", "--data", join(this.data, "store")];
    return this.#run(file, [...before, ...command, ...this.portFlags], this.path);
  }

  /** Starts with `npm start` or `npx` in this checkout. The child process is npm. */
  startByNpm(command: "npm" | "npx", ...flags: string[]): Run {
    const words = command === "npm" ? ["start", "--"] : ["rstore", "local", "up"];
    return this.#run(command, [...words, ...this.portFlags, "--data", this.data, ...flags], checkout);
  }

  #run(file: string, args: readonly string[], cwd: string): Run {
    const child = spawn(file, args, { cwd, env: cleanEnvironment() });
    watchProcess(child.pid!);
    let output = "";
    let isOver = false;
    child.once("close", () => {
      isOver = true;
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk: Buffer) => {
        output += chunk;
      });
    }
    const run: Run = {
      child,
      exited: new Promise((resolve) => child.once("close", resolve)),
      output: () => output,
      saw: async (text) => {
        const isThere = () => (typeof text === "string" ? output.includes(text) : text.test(output));
        const timeoutMs = patienceMs;
        await eventually(`"${text}" in the output`, () => isThere() || isOver, { timeoutMs }).catch(() => {});
        if (!isThere()) throw new Error(`"${text}" is not in the output:\n${output.slice(-6_000)}`);
      },
      end: () => {
        child.kill("SIGTERM");
        return run.exited;
      },
    };
    this.#runs.push(run);
    return run;
  }

  rstore(...args: string[]): Promise<Ended> {
    return this.rstoreWith({}, ...args);
  }

  rstoreWith(variables: Readonly<Record<string, string>>, ...args: string[]): Promise<Ended> {
    const env = { ...cleanEnvironment(), ...variables };
    const options = { cwd: this.path, env, timeout: 2 * patienceMs };
    return new Promise((resolve) => {
      execFile(process.execPath, [program, ...args], options, (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === "number" ? error.code : null;
        resolve({ code, stdout, stderr });
      });
    });
  }

  client(): Client {
    const client = new Client({ endpoints: this.endpoints, timeoutMs: 20_000 });
    this.#clients.push(client);
    return client;
  }

  resource(): StoredResource {
    return JSON.parse(readFileSync(join(this.data, "status.json"), "utf8")) as StoredResource;
  }

  /** Waits until the state fits that was written after the call. The failure shows the last state. */
  async settled(what: string, fits: (resource: StoredResource) => boolean): Promise<StoredResource> {
    try {
      return await eventually(
        what,
        () => {
          const resource = this.resource();
          return isQuiet(resource) && fits(resource) ? resource : undefined;
        },
        { timeoutMs: 2 * patienceMs },
      );
    } catch (cause) {
      const output = this.#runs.at(-1)?.output().slice(-3_000);
      const status = JSON.stringify(this.resource().status, null, 1);
      throw new Error(`${(cause as Error).message}\n${status}\n${output}`, { cause });
    }
  }

  replicaDir(slot: number): string {
    return join(this.data, `replica-${slot}`);
  }

  /** The running replicas of the folder by slot. */
  replicas(): Map<number, number> {
    const found = new Map<number, number>();
    for (const entry of readdirSync("/proc")) {
      if (!/^\d+$/.test(entry)) continue;
      const slot = slotOfProcess(Number(entry), this.data);
      if (slot !== undefined) found.set(slot, Number(entry));
    }
    return found;
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.close();
    for (const { child } of this.#runs) child.kill("SIGKILL");
    // Processes that a killed npm has left behind.
    for (const { pid, command } of processesOf(this.data)) {
      if (command.includes(" local up ")) process.kill(pid, "SIGKILL");
    }
    for (const { exited } of this.#runs) await exited;
    for (const pid of this.replicas().values()) process.kill(pid, "SIGKILL");
    await eventually("no replica is left", () => this.replicas().size === 0);
    rmSync(this.data, { recursive: true, force: true });
    removeScratch(this.path);
  }
}

function isQuiet({ metadata, status }: StoredResource): boolean {
  const is = (type: string) => status.conditions?.find((condition) => condition.type === type);
  return (
    status.observedGeneration === metadata.generation &&
    status.change === undefined &&
    is("Available")?.status === "True" &&
    is("Progressing")?.status === "False" &&
    is("Degraded")?.status === "False"
  );
}

function slotOfProcess(pid: number, data: string): number | undefined {
  try {
    const command = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    const at = command.indexOf("--data-dir");
    const dir = command[at + 1];
    if (at < 0 || dir === undefined || !dir.startsWith(`${data}/replica-`)) return undefined;
    return readFileSync(`/proc/${pid}/stat`, "utf8").includes(") Z ") ? undefined : Number(dir.at(-1));
  } catch {
    return undefined;
  }
}

export function memberIds({ status }: StoredResource): string[] {
  return (status.members ?? []).map(({ id }) => id).sort();
}

export function memberNames({ status }: StoredResource): string[] {
  return (status.members ?? []).map(({ name }) => name).sort();
}
