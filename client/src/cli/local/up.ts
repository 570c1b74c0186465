import {
  type AskedSettings,
  LocalStore,
  type OpenedStore,
  openStore,
  storeFolder,
  writingInto,
} from "@rstore/operator/local";
import { takeSignals } from "../child-command.ts";
import type { CliIo } from "../context.ts";
import { makeDurableFolder } from "../durable-folder.ts";
import { replicaLauncher } from "../replica-launcher.ts";
import { EventPrinter } from "./event-printer.ts";
import { LocalOutput } from "./local-output.ts";
import { lockWhenEnded, readRun, removeRun, writeRun, writeRunIsEnding } from "./run-file.ts";

export interface UpOptions extends AskedSettings {
  readonly data: string;
  readonly logLevel: string;
}

/** Replicas of a killed run end within this time. */
const patienceMs = 10_000;
/** Signals within this interval count as one: the terminal, npm and the launcher may each forward the same Ctrl-C. */
const sameSignalMs = 500;

/** Runs a cluster on this machine until a signal stops it. Resolves when all replicas have ended. */
export async function up(options: UpOptions, io: CliIo): Promise<void> {
  // The output is only a log. The store must go on when its reader ends, or the disk of the log is full.
  io.outliveOutput?.();
  const folder = storeFolder(io.cwd, options.data);
  await writingInto(folder, () => makeDurableFolder(folder));
  const output = new LocalOutput(io);
  const lock = await lockWhenEnded(folder, () => output.print("waiting for the previous run to stop"));
  try {
    const wasKilled = readRun(folder) !== undefined;
    const opened = await writingInto(folder, async () => {
      // Before the wait for ports, so that "local down" ends this process.
      writeRun(folder);
      return openStore(folder, options, wasKilled ? patienceMs : 0);
    }).catch((error: unknown) => {
      // The next start waits again for the replicas of the killed run.
      if (!wasKilled) removeRun(folder);
      throw error;
    });
    await runUntilSignal(opened, folder, options.logLevel, output);
    removeRun(folder);
  } finally {
    lock.release();
  }
}

async function runUntilSignal(
  { keeper, resource, unused }: OpenedStore,
  folder: string,
  logLevel: string,
  output: LocalOutput,
): Promise<void> {
  const printer = new EventPrinter(output, keeper, folder);
  const launcher = replicaLauncher();
  const store = new LocalStore({ folder, resource, keeper, launcher, logLevel, events: printer });
  printer.printAddresses(resource, unused);
  const end = Promise.withResolvers<void>();
  let firstMs: number | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    const nowMs = performance.now();
    if (firstMs === undefined) {
      firstMs = nowMs;
      writeRunIsEnding(folder);
      printer.end();
      output.print(`${signal}: stopping all replicas; press Ctrl-C again to kill them`);
      store.stop().then(end.resolve, end.reject);
    } else if (nowMs - firstMs > sameSignalMs) {
      store.kill();
    }
  };
  const releaseSignals = takeSignals(onSignal, ["SIGINT", "SIGTERM", "SIGHUP"]);
  try {
    store.start(end.reject);
    await end.promise;
    output.print("all replicas have stopped");
  } catch (error) {
    store.kill();
    throw error;
  } finally {
    releaseSignals();
  }
}
