import { accessSync, constants } from "node:fs";

const IDLE_CHECK_MS = 50;
const LOOKUP = "GetAddrInfoReqWrap";
/** Node.js lists the standard streams even when they are idle. A write in progress is a resource of its own. */
const STANDARD_STREAMS = ["PipeWrap", "TTYWrap"];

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
    const isLookingUp = process.getActiveResourcesInfo().includes(LOOKUP);
    if (isLookingUp || pendingReads > 0) endThreads(exitCode);
  });
  process.exit(exitCode);
}

/**
 * For a program that has finished its work. The process still writes its output and closes its connections, but it ends
 * as soon as only DNS lookups keep it alive.
 */
export function endDespiteLookups(exitCode: number): void {
  setInterval(() => {
    const busy = process.getActiveResourcesInfo().filter((name) => !STANDARD_STREAMS.includes(name));
    if (busy.length > 0 && busy.every((name) => name === LOOKUP)) endProcess(exitCode);
  }, IDLE_CHECK_MS).unref();
}

/** `execve` ends all threads. A signal would do that too, but supervisors and the operator need the exit code. */
function endThreads(exitCode: number): void {
  const { execPath, env } = process;
  try {
    // Node.js 24 aborts the process if `execve` fails.
    accessSync(execPath, constants.X_OK);
    makeStreamsBlocking();
    process.execve?.(execPath, [execPath, "-e", `process.exit(${exitCode})`], { ...env, NODE_OPTIONS: "" });
  } catch {
    // `execve` needs the Node.js binary, which an upgrade may have deleted. The process then exits when its threads finish.
  }
}

/**
 * Node.js makes the pipes of its standard streams non-blocking. A normal exit makes them blocking again, but `execve` does
 * not, so the next program on the same pipe could fail with EAGAIN. Node.js has no public API to set the mode of a pipe.
 */
function makeStreamsBlocking(): void {
  for (const stream of [process.stdin, process.stdout, process.stderr]) {
    (stream as { _handle?: { setBlocking?(isBlocking: boolean): void } })._handle?.setBlocking?.(true);
  }
}
