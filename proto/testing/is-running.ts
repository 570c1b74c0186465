import { readFileSync } from "node:fs";

/**
 * Whether a thread of the process still runs, and may hold its ports and locks. Linux shows a process as a zombie as
 * soon as its main thread has ended.
 */
export function isRunning(pid: number): boolean {
  try {
    if (process.platform !== "linux") return process.kill(pid, 0);
    const status = readFileSync(`/proc/${pid}/status`, "utf8");
    return !(/^State:\tZ/m.test(status) && /^Threads:\t1$/m.test(status));
  } catch {
    return false;
  }
}
