import type { MessageLevel } from "@rstore/proto/program/message";
import { MessageLog, type RecordedMessage, type WriteLine } from "@rstore/proto/program/message-log";
import { auditMessages } from "./messages/audit-messages.ts";
import { type FieldsOf, type MessageId, messages } from "./messages/messages.ts";
import { requestMessages } from "./messages/request-messages.ts";

export type { WriteLine } from "@rstore/proto/program/message-log";

/** Records a message as a line of the log and, unless it is a debug message, as an event. */
export interface Logger {
  record<Id extends MessageId>(id: Id, fields: FieldsOf<Id>): void;
  /** Whether debug lines are written. Check this on a hot path before creating their fields. */
  readonly isDebug: boolean;
}

/** An event as the console shows it. Contains no keys or values. */
export interface ReplicaEvent extends RecordedMessage<MessageId> {
  /** Wall-clock milliseconds since 1970. */
  readonly atMs: number;
}

interface ReplicaEventsOptions {
  readonly write: WriteLine;
  /** The lowest level that is written. */
  readonly level: MessageLevel | "trace" | "silent";
  /** Messages that are written at any level. */
  readonly alwaysWritten?: readonly MessageId[];
  readonly nowMs?: () => number;
  readonly wallMs?: () => number;
}

/**
 * Most events of each kind that are kept. Frequent events of slow disks and busy clients do not displace the others.
 */
const eventsMax = { ofRequests: 50, repeated: 200, others: 200 } as const;

/** The log of a replica. Keeps the last events for the console. */
export class ReplicaEvents implements Logger {
  readonly #log: MessageLog<typeof messages>;
  readonly #events: ReplicaEvent[] = [];
  readonly #counts = { ofRequests: 0, repeated: 0, others: 0 };

  constructor({ wallMs = Date.now, ...options }: ReplicaEventsOptions) {
    this.#log = new MessageLog({
      ...options,
      table: messages,
      recorded: (message) => this.#keep({ atMs: wallMs(), ...message }),
    });
  }

  get isDebug(): boolean {
    return this.#log.isDebug;
  }

  /** The last events of each kind, oldest first. */
  get recent(): readonly ReplicaEvent[] {
    return this.#events;
  }

  record<Id extends MessageId>(id: Id, fields: FieldsOf<Id>): void {
    this.#log.record(id, fields);
  }

  #keep(event: ReplicaEvent): void {
    if (event.id in auditMessages) return;
    const kind = kindOf(event);
    if (this.#counts[kind] < eventsMax[kind]) this.#counts[kind] += 1;
    else
      this.#events.splice(
        this.#events.findIndex((kept) => kindOf(kept) === kind),
        1,
      );
    this.#events.push(event);
  }
}

function kindOf({ id }: ReplicaEvent): keyof typeof eventsMax {
  if (id in requestMessages) return "ofRequests";
  return "repeats" in messages[id] ? "repeated" : "others";
}
