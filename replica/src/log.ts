import { openStandardOutput } from "@rstore/proto/program/standard-output";
import { type DestinationStream, pino } from "pino";
import { prettyFactory } from "pino-pretty";
import { ReplicaEvents } from "./events.ts";

export type { Logger } from "./events.ts";

export const logLevels = ["trace", "debug", "info", "warn", "error", "fatal", "silent"] as const;
export type LogLevel = (typeof logLevels)[number];

export const logFormats = ["auto", "json", "text"] as const;
export type LogFormat = (typeof logFormats)[number];

interface LoggerOptions {
  readonly level: LogLevel;
  readonly format: LogFormat;
  readonly name: string;
  readonly hasAuditLog?: boolean;
}

/** The audit log, and the lines that report what it lacks. The level of the log must not hide them. */
const auditTrail = ["audit.request", "peer.access", "replica.lines.lost"] as const;

/** Writes JSON lines to standard output, or readable lines on a terminal. `msgId` identifies the message. It never throws. */
export function createLogger(options: LoggerOptions): ReplicaEvents {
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
  const write = openStandardOutput((lines) => events.record("replica.lines.lost", { lines }));
  const destination: DestinationStream = { write: (line) => write(format(line)) };
  // ReplicaEvents applies the level.
  const log = pino({ level: "trace", base, timestamp: pino.stdTimeFunctions.isoTime }, destination);
  const events: ReplicaEvents = new ReplicaEvents({
    level: options.level,
    ...(options.hasAuditLog && { alwaysWritten: auditTrail }),
    write: (level, fields, line) => log[level](fields, text ? escaped(line) : line),
  });
  return events;
}

/** Callers choose names and keys. With control characters, they could forge lines of the text format. */
function escaped(line: string): string {
  return line.replace(/\p{Cc}/gu, (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
