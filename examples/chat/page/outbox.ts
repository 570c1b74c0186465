import { ConnectError } from "@connectrpc/connect";
import type { Connection } from "./connection.ts";

export interface OutgoingMessage {
  readonly to: string;
  readonly text: string;
  readonly session: string;
  readonly sequence: number;
  /** Why it can't be delivered. */
  problem?: string;
}

/** Sends messages one after the other. One that is sent again after a failure has the same sequence. */
export class Outbox {
  /** Messages that have not come back in the conversation yet. */
  waiting: readonly OutgoingMessage[] = [];
  readonly #connection: Connection;
  readonly #onChange: () => void;
  readonly #session = randomUuid();
  #sequence = 0;
  #sent: Promise<void> = Promise.resolve();

  constructor(connection: Connection, onChange: () => void) {
    this.#connection = connection;
    this.#onChange = onChange;
  }

  add(to: string, text: string): void {
    const message = { to, text, session: this.#session, sequence: ++this.#sequence };
    this.waiting = [...this.waiting, message];
    this.#sent = this.#sent.then(() => this.#send(message));
    this.#onChange();
  }

  remove({ session, sequence }: { readonly session: string; readonly sequence: number }): void {
    if (session === this.#session) this.waiting = this.waiting.filter((one) => one.sequence !== sequence);
  }

  async #send(message: OutgoingMessage): Promise<void> {
    try {
      await this.#connection.call((chat, options) => chat.sendMessage(message, options));
    } catch (error) {
      message.problem = ConnectError.from(error).rawMessage;
      this.#onChange();
    }
  }
}

/** A page from another machine has `crypto.randomUUID` only with HTTPS. */
function randomUuid(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  const digits = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return digits.replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
