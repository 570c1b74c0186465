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

interface LoggerOptions {
  readonly level: LogLevel;
  readonly format: LogFormat;
  readonly name: string;
}

/**
 * Writes JSON lines to standard output, or readable lines on a terminal. `msgId` identifies the message.
 * It never throws: lines that can't be written, as on a full disk, wait until a later line can.
 */
export function createLogger(options: LoggerOptions): ReplicaEvents {
  const text = options.format === "text" || (options.format === "auto" && process.stdout.isTTY);
  const base = options.name === "" ? null : { replica: options.name };
  const format = text
    ? prettyFactory({
        colorize: process.stdout.isTTY,
        translateTime: "SYS:HH:MM:ss.l",
        ignore: "pid,hostname,replica",
      })
    : (line: string) => line;
  const output = pino.destination({ dest: 1, sync: true, maxLength: WAITING_MAX_BYTES });
  let hasFailed = false;
  let lostLines = 0;
  output.on("error", () => {
    hasFailed = true;
  });
  output.on("drop", () => {
    lostLines += 1;
    // A dropped line causes no retry of the waiting ones. An empty write does.
    output.write("");
  });
  const destination: DestinationStream = {
    write(line) {
      hasFailed = false;
      output.write(format(line));
      if (hasFailed || lostLines === 0) return;
      const lines = lostLines;
      lostLines = 0;
      events.record("replica.lines.lost", { lines });
    },
  };
  const log = pino({ level: options.level, base, timestamp: pino.stdTimeFunctions.isoTime }, destination);
  const events: ReplicaEvents = new ReplicaEvents({
    level: options.level,
    write: (level, fields, line) => log[level](fields, line),
  });
  return events;
}
