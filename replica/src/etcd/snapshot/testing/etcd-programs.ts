import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { freePort } from "@rstore/proto/testing/ports";

type ProgramName = "etcd" | "etcdctl" | "etcdutl";

const execute = promisify(execFile);

export async function run(name: ProgramName, ...args: readonly string[]): Promise<string> {
  const { stdout } = await execute(name, args, { maxBuffer: 2 ** 28 });
  return stdout;
}

export interface Etcd {
  ctl(...args: readonly string[]): Promise<string>;
  /** Runs etcdctl like `ctl` and parses its JSON output. */
  ask<T>(...args: readonly string[]): Promise<T>;
  /** Ends the process and waits for its exit. */
  stop(): Promise<void>;
}

/** Starts a real etcd with a restored data directory, on free ports of the loopback address. */
export async function startEtcd(dataDir: string): Promise<Etcd> {
  const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const clientFlags = ["--listen-client-urls", client, "--advertise-client-urls", client];
  const child = spawn("etcd", ["--data-dir", dataDir, ...clientFlags, "--listen-peer-urls", peer], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  await readiness(child);
  const ctl = (...args: readonly string[]) => run("etcdctl", "--endpoints", client, ...args);
  return {
    ctl,
    ask: async (...args) => JSON.parse(await ctl("-w", "json", ...args)),
    async stop() {
      if (child.exitCode !== null || child.signalCode !== null) return;
      child.kill();
      await once(child, "exit");
    },
  };
}

/** Waits until etcd serves clients. Throws its log if it ends before. */
async function readiness(child: ChildProcess): Promise<void> {
  const log: string[] = [];
  for await (const line of createInterface({ input: child.stderr! })) {
    log.push(line);
    if (line.includes("ready to serve client requests")) {
      // The process would block if nobody read its log.
      child.stderr!.resume();
      return;
    }
  }
  throw new Error(`etcd ended:\n${log.join("\n")}`);
}
