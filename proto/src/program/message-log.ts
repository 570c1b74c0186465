import { shortened } from "../words/shortened.ts";
import { LineLimiter } from "./line-limiter.ts";
import type { FieldValue, Message, MessageLevel } from "./message.ts";

export type MessageTable = Readonly<Record<string, Message>>;

/** The fields that a call site must pass. */
export type MessageFields<Table extends MessageTable, Id extends keyof Table> = {
  readonly [Name in keyof Table[Id]["fields"]]: Name extends "err" ? unknown : FieldValue;
};

export type ShownFields = Readonly<Record<string, string | number | boolean>>;

export type WriteLine = (
  level: MessageLevel,
  fields: Readonly<Record<string, unknown>>,
  text: string,
) => void;

/** A message that its limit did not suppress. */
export interface RecordedMessage<Id> {
  readonly id: Id;
  readonly level: MessageLevel;
  readonly text: string;
  readonly fields: ShownFields;
  /** The number of similar messages that were suppressed before it. */
  readonly suppressed: number;
}

export interface MessageLogOptions<Table extends MessageTable> {
  readonly table: Table;
  readonly write: WriteLine;
  /** The minimum level of written lines. */
  readonly level: MessageLevel | "trace" | "silent";
  /** Messages that are written at any level. */
  readonly alwaysWritten?: readonly (keyof Table)[];
  readonly nowMs?: () => number;
  /** Receives every message above level debug, even if it is not written. */
  readonly recorded?: (message: RecordedMessage<keyof Table>) => void;
}

/** Limits fields and texts, because data from other programs may be long. */
const TEXT_MAX_CHARACTERS = 1000;

const severity: Readonly<Record<MessageLevel | "trace" | "silent", number>> = {
  trace: 0,
  debug: 1,
  info: 2,
  warn: 3,
  error: 4,
  fatal: 5,
  silent: 6,
};

/** Writes the messages of a table. Their length is limited, and repeated messages are suppressed. */
export class MessageLog<Table extends MessageTable> {
  readonly #options: MessageLogOptions<Table>;
  readonly #lowest: number;
  readonly #nowMs: () => number;
  readonly #limiters = new Map<keyof Table, LineLimiter>();

  constructor(options: MessageLogOptions<Table>) {
    this.#options = options;
    this.#lowest = severity[options.level];
    this.#nowMs = options.nowMs ?? (() => performance.now());
  }

  /** Whether debug lines are written. Check this in frequent code before creating the fields. */
  get isDebug(): boolean {
    return this.#lowest <= severity.debug;
  }

  record<Id extends keyof Table>(id: Id, given: MessageFields<Table, Id>): void {
    const { table, write, recorded, alwaysWritten } = this.#options;
    const message = table[id]!;
    const isWritten = severity[message.level] >= this.#lowest || alwaysWritten?.includes(id) === true;
    const isTold = recorded !== undefined && message.level !== "debug";
    if (!isWritten && !isTold) return;
    const { err, ...rest } = given as Readonly<Record<string, unknown>>;
    const fields = shownFields(rest as Readonly<Record<string, FieldValue>>);
    const suppressed = this.#admit(id, message, fields);
    if (suppressed === undefined) return;
    const text = fillIn(message.text, fields);
    if (isTold) recorded({ id, level: message.level, text, fields, suppressed });
    if (!isWritten) return;
    const line = {
      msgId: id,
      ...fields,
      ...(suppressed > 0 && { suppressed }),
      ...(err !== undefined && { err }),
    };
    write(message.level, line, text);
  }

  #admit(id: keyof Table, { repeats }: Message, fields: ShownFields): number | undefined {
    if (repeats === undefined) return 0;
    let limiter = this.#limiters.get(id);
    if (limiter === undefined) {
      limiter = new LineLimiter(repeats.everyMs);
      this.#limiters.set(id, limiter);
    }
    return limiter.admit(repeats.by.map((name) => fields[name]).join(" "), this.#nowMs());
  }
}

function shownFields(fields: Readonly<Record<string, FieldValue>>): ShownFields {
  const shown: Record<string, string | number | boolean> = {};
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    if (typeof value === "number") shown[name] = Math.round(value * 1000) / 1000;
    else shown[name] = typeof value === "boolean" ? value : bounded(String(value));
  }
  return shown;
}

function bounded(text: string): string {
  return shortened(text, TEXT_MAX_CHARACTERS);
}

/** The id that means "no member" or "no cluster". Only the text shows it as `none`, because programs read the fields. */
const NO_ID = "0".repeat(16);

function fillIn(text: string, fields: ShownFields): string {
  return text.replace(/\{(\w+)\}/g, (_, name: string) =>
    fields[name] === NO_ID ? "none" : bounded(String(fields[name] ?? "")),
  );
}
