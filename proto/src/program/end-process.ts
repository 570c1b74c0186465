import { accessSync, constants } from "node:fs";

let pendingReads = 0;

/** Marks a read of a file whose mount may hang. `endProcess` does not wait for it. */
export async function abandonAtExit<T>(read: Promise<T>): Promise<T> {
  pendingReads++;
  try {
    return await read;
  } finally {
    pendingReads--;
  }
}

/**
 * Like `process.exit`, but does not wait for DNS lookups or for reads that `abandonAtExit` has marked.
 *
 * `process.exit` joins the threads of libuv, and their calls can't be canceled. A lookup without an answer can take
 * 40 seconds, and a read on a hanging mount may never return. Meanwhile the process keeps its ports and locks, and no
 * supervisor restarts it.
 */
export function endProcess(exitCode: number): never {
  // This listener is the last one, so the others still write the log and close the files.
  process.once("exit", () => {
    const isLookingUp = process.getActiveResourcesInfo().includes("GetAddrInfoReqWrap");
    if (isLookingUp || pendingReads > 0) endThreads(exitCode);
  });
  process.exit(exitCode);
}

/** `execve` ends all threads. A signal would do that too, but supervisors and the operator need the exit code. */
function endThreads(exitCode: number): void {
  const { execPath, env } = process;
  try {
    // Node.js 24 aborts the process if `execve` fails.
    accessSync(execPath, constants.X_OK);
    process.execve?.(execPath, [execPath, "-e", `process.exit(${exitCode})`], { ...env, NODE_OPTIONS: "" });
  } catch {
    // An upgrade may have deleted the Node.js binary. `process.exit` then continues, and waits for the threads.
  }
}
