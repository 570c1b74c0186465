import { pino } from "pino";

/** The most that waits in memory while the output can't be written. */
const WAITING_MAX_BYTES = 4 * 1024 * 1024;
const RETRY_MS = 100;
/** How long a process that ends waits for a slow reader of its last lines. */
const EXIT_WAIT_MS = 2_000;

/**
 * Returns the function that writes a line of the log to standard output. It neither throws nor blocks: lines that can't be
 * written, as on a full disk or to a pipe that nobody reads, wait in memory. `onLost` is called when the output works again.
 */
export function openStandardOutput(onLost: (lines: number) => void): (text: string) => void {
  let waitUntilMs = 0;
  const output = pino.destination({
    // The first use of `process.stdout` also makes a pipe or socket non-blocking.
    dest: process.stdout.fd,
    sync: true,
    maxLength: WAITING_MAX_BYTES,
    // This retry blocks the event loop until a full pipe is read.
    retryEAGAIN: () => performance.now() < waitUntilMs,
  });
  let hasFailed = false;
  let lostLines = 0;
  let retry: NodeJS.Timeout | undefined;
  const write = (text: string): void => {
    hasFailed = false;
    output.write(text);
    if (hasFailed || lostLines === 0) return;
    const lines = lostLines;
    lostLines = 0;
    onLost(lines);
  };
  const writeAtExit = (): void => {
    waitUntilMs = performance.now() + EXIT_WAIT_MS;
    write("");
  };
  const writeAgain = (): void => {
    retry = undefined;
    process.off("exit", writeAtExit);
    write("");
  };
  output.on("error", () => {
    hasFailed = true;
    if (retry !== undefined) return;
    retry = setTimeout(writeAgain, RETRY_MS).unref();
    process.on("exit", writeAtExit);
  });
  output.on("drop", () => {
    lostLines += 1;
    // A dropped line causes no retry of the waiting ones. An empty write does.
    output.write("");
  });
  return write;
}
