import { MessageLog } from "@rstore/proto/program/message-log";
import { openStandardOutput } from "@rstore/proto/program/standard-output";
import { pino } from "pino";
import { messages } from "./messages/messages.ts";

export type Logger = MessageLog<typeof messages>;

export const logLevels = ["debug", "info", "warn", "error"] as const;

/** Logs JSON lines to standard output or to a file. `msgId` identifies the message. */
export function createLogger(level: (typeof logLevels)[number], file?: string): Logger {
  const options = { level, base: {}, timestamp: pino.stdTimeFunctions.isoTime };
  const destination =
    file === undefined
      ? { write: openStandardOutput((lines) => log.record("operator.lines.lost", { lines })) }
      : pino.destination(file);
  const output = pino(options, destination);
  const log: Logger = new MessageLog({
    table: messages,
    level,
    write: (at, fields, text) => output[at](fields, text),
  });
  return log;
}
