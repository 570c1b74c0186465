import { timestampDate } from "@bufbuild/protobuf/wkt";
import type { FollowResponse, Message } from "../gen/chat/v1/chat_pb.ts";
import type { Connection } from "./connection.ts";
import { byId, showList, timeText } from "./dom.ts";
import type { Outbox, OutgoingMessage } from "./outbox.ts";

/** The messages of one conversation. */
export class ConversationView {
  readonly partner: string;
  readonly #connection: Connection;
  readonly #outbox: Outbox;
  readonly #messages = new Map<number, Message>();
  readonly #deleted = new Set<number>();
  #hasEarlier = false;
  #loading = Promise.resolve();

  constructor(partner: string, connection: Connection, outbox: Outbox) {
    this.partner = partner;
    this.#connection = connection;
    this.#outbox = outbox;
  }

  /** Loads the messages before the oldest one that is shown. */
  loadEarlier(): Promise<void> {
    return this.#inTurn(async () => {
      const before = Math.min(...this.#messages.keys());
      this.#add(await this.#read(Number.isFinite(before) ? before : 0));
    });
  }

  /** Replaces the messages by the newest ones. Adding them would keep deleted messages, and could leave a gap. */
  reload(): Promise<void> {
    return this.#inTurn(async () => {
      const outdated = [...this.#messages.keys()];
      const newest = await this.#read(0);
      for (const number of outdated) this.#messages.delete(number);
      this.#add(newest);
    });
  }

  /** Otherwise a slow response could add outdated messages after a reload. */
  #inTurn(load: () => Promise<void>): Promise<void> {
    this.#loading = this.#loading.then(load, load);
    return this.#loading;
  }

  async #read(before: number): Promise<readonly Message[]> {
    const request = { partner: this.partner, before };
    const { messages } = await this.#connection.call((chat, options) => chat.getHistory(request, options));
    // The stream does not return the messages that were sent before it began.
    for (const message of messages) this.#outbox.remove(message);
    this.#hasEarlier = messages.length > 0 && messages[0]!.number > 1;
    return messages;
  }

  /** Responses may overlap with the history, so each message is identified by its number. */
  apply({ messages, deleted }: FollowResponse): void {
    this.#add(messages.filter(({ from, to }) => from === this.partner || to === this.partner));
    for (const { partner, number } of deleted) {
      if (partner !== this.partner) continue;
      this.#deleted.add(number);
      this.#messages.delete(number);
    }
  }

  #add(messages: readonly Message[]): void {
    for (const message of messages) {
      if (!this.#deleted.has(message.number)) this.#messages.set(message.number, message);
    }
  }

  show(): void {
    const scroller = byId("scroller");
    const isAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 50;
    const anchor = [...byId("messages").children].find((item) => topOf(item) >= topOf(scroller));
    const anchorTop = topOf(anchor ?? scroller);
    const delivered = [...this.#messages.values()].sort((a, b) => a.number - b.number);
    const waiting = this.#outbox.waiting.filter(({ to }) => to === this.partner);
    showList<Message | OutgoingMessage>(
      byId("messages"),
      "message-item",
      [...delivered, ...waiting],
      ({ session, sequence }) => `${session} ${sequence}`,
      (message, part) => this.#showMessage(message, part),
    );
    byId("earlier").hidden = !this.#hasEarlier;
    if (isAtEnd) scroller.scrollTop = scroller.scrollHeight;
    else if (anchor?.isConnected && topOf(anchor) !== anchorTop) {
      // Messages were added or deleted above the one that is being read.
      scroller.scrollTop += topOf(anchor) - anchorTop;
    }
  }

  #showMessage(message: Message | OutgoingMessage, part: (selector: string) => HTMLElement): void {
    const isOwn = message.to === this.partner;
    part("p").textContent = message.text;
    part("p").parentElement!.className = isOwn ? "own" : "";
    const isDelivered = "number" in message;
    const state = part(".state");
    state.textContent = isDelivered
      ? timeText(timestampDate(message.time!))
      : (message.problem ?? "Sending …");
    state.classList.toggle("danger", !isDelivered && message.problem !== undefined);
    const button = part("button");
    button.hidden = !isDelivered;
    button.onclick = () => {
      if (
        !isDelivered ||
        !confirm(isOwn ? "Delete this message for both of you?" : "Delete this message for you?")
      )
        return;
      const request = { partner: this.partner, number: message.number };
      void this.#connection.call((chat, options) => chat.deleteMessage(request, options));
    };
  }
}

function topOf(element: Element): number {
  return element.getBoundingClientRect().top;
}
