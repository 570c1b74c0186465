import { existsSync } from "node:fs";
import { LocalError, storeFolder } from "@rstore/operator/local";
import type { CliIo } from "../context.ts";
import { isUnlocked, readRun } from "./run-file.ts";

const pollMs = 100;

/** Stops the cluster of a folder and waits until it has ended. Returns false if none runs. */
export async function down(data: string, io: CliIo, timeoutMs = 40_000): Promise<boolean> {
  const folder = storeFolder(io.cwd, data);
  if (!existsSync(folder)) {
    throw new LocalError(`there is no local cluster in ${folder}: name its folder with --data`);
  }
  if (isUnlocked(folder)) return false;
  const pid = readRun(folder)?.pid;
  if (pid === undefined) {
    throw new LocalError(
      `the cluster in ${folder} is starting or stopping, or its run.json is lost: try again, or stop its process with Ctrl-C or kill`,
    );
  }
  // A process that Ctrl-Z has suspended handles SIGTERM only when it continues.
  // SIGCONT comes first, because after SIGTERM the process may be gone.
  process.kill(pid, "SIGCONT");
  process.kill(pid, "SIGTERM");
  const deadlineMs = performance.now() + timeoutMs;
  while (!isUnlocked(folder)) {
    if (performance.now() > deadlineMs) {
      throw new LocalError(`process ${pid} has not ended within ${timeoutMs / 1_000} s: check its output`);
    }
    await new Promise((wake) => setTimeout(wake, pollMs));
  }
  return true;
}
