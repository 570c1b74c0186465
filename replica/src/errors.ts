import { nameSystemErrors } from "@rstore/proto/words/system-errors";

/** The reasons why the process ends, with their exit codes. See docs/reference/exit-codes.md. */
export const exitCodes = {
  ok: 0,
  internal: 1,
  invalidConfiguration: 64,
  directoryLocked: 70,
  wrongDirectory: 71,
  directoryUnusable: 72,
  corruptLog: 73,
  corruptStore: 74,
  diskFailed: 75,
  diskFull: 76,
  unknownFormat: 77,
  unknownCommand: 78,
  addressInUse: 79,
  diverged: 80,
} as const;

export type FatalReason = Exclude<keyof typeof exitCodes, "ok">;

/** Keeps the advice for a member of a running cluster apart, because a recovery needs other advice. */
export interface Advised {
  readonly problem: string;
  readonly advice: string;
}

/** The replica cannot continue. Nothing is retried in the same process. */
export class FatalError extends Error {
  readonly reason: FatalReason;
  /** The message without its separate advice. */
  readonly problem: string;

  constructor(reason: FatalReason, message: string | Advised, options?: { cause?: unknown }) {
    super(typeof message === "string" ? message : `${message.problem}. ${message.advice}`, options);
    this.problem = typeof message === "string" ? message : message.problem;
    this.name = "FatalError";
    this.reason = reason;
  }

  get exitCode(): number {
    return exitCodes[this.reason];
  }
}

interface FatalFields {
  readonly reason: FatalReason;
  readonly exitCode: number;
  readonly message: string;
  /** Only for a bug, whose stack is needed to find it. */
  readonly err: unknown;
}

/** The fields of the last log line of a process that this error ends. */
export function fatalFields(error: unknown): FatalFields {
  const isFatal = error instanceof FatalError;
  const reason = isFatal ? error.reason : "internal";
  const original = isFatal ? (error.cause ?? error) : error;
  return {
    reason,
    exitCode: exitCodes[reason],
    message: error instanceof Error ? nameSystemErrors(error.message, error) : String(error),
    err: reason === "internal" ? original : undefined,
  };
}
