import { timestampDate, timestampMs } from "@bufbuild/protobuf/wkt";
import type { Conversation, FollowResponse } from "../gen/chat/v1/chat_pb.ts";
import { byId, showList, timeText } from "./dom.ts";

/** All conversations, the one with the newest message first. */
export class ConversationList {
  readonly #conversations = new Map<string, Conversation>();
  #online: ReadonlySet<string> = new Set();

  get(partner: string | undefined): Conversation | undefined {
    return this.#conversations.get(partner ?? "");
  }

  clear(): void {
    this.#conversations.clear();
  }

  apply({ conversations, online }: FollowResponse): void {
    for (const conversation of conversations) this.#conversations.set(conversation.partner, conversation);
    this.#online = new Set(online);
  }

  show(open: string | undefined): void {
    const sorted = [...this.#conversations.values()].sort((a, b) => timeOf(b) - timeOf(a));
    showList(
      byId("conversations"),
      "conversation-item",
      sorted,
      ({ partner }) => partner,
      ({ partner, newest, unread }, part) => {
        const link = part("a") as HTMLAnchorElement;
        link.href = `#${partner}`;
        link.ariaCurrent = partner === open ? "true" : null;
        showAvatar(part(".avatar"), partner, this.#online.has(partner));
        part(".name").textContent = partner;
        part("time").textContent = newest?.time === undefined ? "" : timeText(timestampDate(newest.time));
        part(".preview").textContent = newest?.text || "Deleted";
        part(".unread").textContent = unread === 0 ? "" : `${unread}`;
        part(".unread").ariaLabel = `${unread} unread`;
      },
    );
    const unread = sorted.reduce((sum, conversation) => sum + conversation.unread, 0);
    document.title = unread === 0 ? "Chat" : `(${unread}) Chat`;
    byId("partner").textContent = open ?? "";
    byId("partner-online").textContent = this.#online.has(open ?? "") ? "online" : "";
  }
}

function showAvatar(avatar: HTMLElement, name: string, isOnline: boolean): void {
  avatar.textContent = name.charAt(0).toUpperCase();
  avatar.classList.toggle("online", isOnline);
  const hue = [...name].reduce((sum, letter) => sum * 31 + letter.charCodeAt(0), 7) % 360;
  avatar.style.setProperty("--hue", `${hue}`);
}

function timeOf({ newest }: Conversation): number {
  return newest?.time === undefined ? 0 : timestampMs(newest.time);
}
