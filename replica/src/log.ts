import { type DestinationStream, pino } from "pino";
import { prettyFactory } from "pino-pretty";
import { ReplicaEvents } from "./events.ts";

export type { Logger } from "./events.ts";

export const logLevels = ["trace", "debug", "info", "warn", "error", "fatal", "silent"] as const;
export type LogLevel = (typeof logLevels)[number];

export const logFormats = ["auto", "json", "text"] as const;
export type LogFormat = (typeof logFormats)[number];

/** The most that waits in memory while the output can't be written. */
const WAITING_MAX_BYTES = 4 * 1024 * 1024;
const RETRY_MS = 100;
/** How long a process that ends waits for a slow reader of its last lines. */
const EXIT_WAIT_MS = 2_000;

interface LoggerOptions {
  readonly level: LogLevel;
  readonly format: LogFormat;
  readonly name: string;
}

/**
 * Writes JSON lines to standard output, or readable lines on a terminal. `msgId` identifies the message.
 * It never throws. Lines that can't be written, as on a full disk or to a pipe that nobody reads, wait in memory.
 */
export function createLogger(options: LoggerOptions): ReplicaEvents {
  // The first use of `process.stdout` also makes a pipe or socket non-blocking.
  const { isTTY } = process.stdout;
  const text = options.format === "text" || (options.format === "auto" && isTTY);
  const base = options.name === "" ? null : { replica: options.name };
  const format = text
    ? prettyFactory({
        colorize: isTTY,
        translateTime: "SYS:HH:MM:ss.l",
        ignore: "pid,hostname,replica",
      })
    : (line: string) => line;
  const write = openOutput((lines) => events.record("replica.lines.lost", { lines }));
  const destination: DestinationStream = { write: (line) => write(format(line)) };
  const log = pino({ level: options.level, base, timestamp: pino.stdTimeFunctions.isoTime }, destination);
  const events: ReplicaEvents = new ReplicaEvents({
    level: options.level,
    write: (level, fields, line) => log[level](fields, line),
  });
  return events;
}

/** Returns the function that writes to standard output. `onLost` is called when the output works again. */
function openOutput(onLost: (lines: number) => void): (text: string) => void {
  let waitUntilMs = 0;
  const output = pino.destination({
    dest: 1,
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
