import {
  create,
  type DescMessage,
  fromJsonString,
  type MessageShape,
  toJsonString,
} from "@bufbuild/protobuf";
import { timestampNow } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";
import { type Keyspace, RstoreError, type Transaction, textFrom, type WatchEvent } from "@rstore/client";
import {
  type Conversation,
  ConversationSchema,
  type FollowResponse,
  type Message,
  MessageSchema,
  type SendMessageRequest,
} from "../gen/chat/v1/chat_pb.ts";

export type Changes = Pick<FollowResponse, "revision"> &
  Partial<Pick<FollowResponse, "conversations" | "messages">> & {
    readonly deleted?: { readonly partner: string; readonly number: number }[];
  };

const historyPageSize = 50;
/** In code points. A cut within one would make the text invalid. */
const previewLength = 100;
/** The last sequences of this many sessions are kept for each account. */
const sessionsMax = 20;

/**
 * Everyone has a box with copies of their messages, so that one watch delivers all that concerns a person. A message is
 * put into both boxes in one transaction:
 *
 *     boxes/ada/conversations/bob          the newest message, and how many are unread
 *     boxes/ada/messages/bob/0000000001
 *     boxes/bob/conversations/ada
 *     boxes/bob/messages/ada/0000000001
 *     sent/ada                             the last sequence of each session
 */
export class Messages {
  readonly #store: Keyspace;

  constructor(store: Keyspace) {
    this.#store = store;
  }

  async send(from: string, { to, text, session, sequence }: SendMessageRequest): Promise<void> {
    await this.#store.transact(async (tx) => {
      const [sender, receiver, sentBefore = [], own, theirs] = await Promise.all([
        tx.get(`accounts/${from}`),
        tx.get(`accounts/${to}`),
        tx.getJson<[session: string, sequence: number][]>(`sent/${from}`),
        readConversation(tx, from, to),
        readConversation(tx, to, from),
      ]);
      const sent = new Map(sentBefore);
      // An earlier attempt was successful, and its response was lost.
      if (sequence <= (sent.get(session) ?? 0)) return;
      // Nothing may be written for an account that is being deleted.
      if (sender === undefined) throw new ConnectError("the account was deleted", Code.Unauthenticated);
      if (receiver === undefined) throw new ConnectError(`there is no account ${to}`, Code.NotFound);

      const number = (own.newest?.number ?? 0) + 1;
      const time = timestampNow();
      const message = create(MessageSchema, { number, from, to, text, time, session, sequence });
      tx.put(messageKey(from, to, number), toJsonString(MessageSchema, message));
      tx.put(messageKey(to, from, number), toJsonString(MessageSchema, message));
      const newest = { ...message, text: [...text].slice(0, previewLength).join("") };
      writeConversation(tx, from, { ...own, newest });
      writeConversation(tx, to, { ...theirs, newest, unread: theirs.unread + 1 });

      sent.delete(session);
      sent.set(session, sequence);
      tx.putJson(`sent/${from}`, [...sent].slice(-sessionsMax));
    });
  }

  /** The newest messages before a number, the oldest first. */
  async history(name: string, partner: string, before: number): Promise<Message[]> {
    const { keyValues } = await this.#store.range({
      key: messageKey(name, partner, 0),
      rangeEnd: messageKey(name, partner, before === 0 ? 2 ** 32 : before),
      reverse: true,
      limit: historyPageSize,
    });
    return keyValues.map(({ value }) => parse(MessageSchema, value)).reverse();
  }

  async markRead(name: string, partner: string, number: number): Promise<void> {
    await this.#store.transact(async (tx) => {
      const conversation = await readConversation(tx, name, partner);
      // If there is a newer message, the caller is about to see it, and marks again.
      if (conversation.unread === 0 || conversation.newest?.number !== number) return;
      writeConversation(tx, name, { ...conversation, unread: 0, read: number });
    });
  }

  async delete(name: string, partner: string, number: number): Promise<void> {
    await this.#store.transact(async (tx) => {
      const value = await tx.get(messageKey(name, partner, number));
      if (value === undefined) return;
      const { from } = parse(MessageSchema, value);
      await deleteCopy(tx, name, partner, number, false);
      if (from === name) await deleteCopy(tx, partner, name, number, true);
    });
  }

  async deleteBox(name: string): Promise<void> {
    await this.#store.delete(`boxes/${name}/`, { prefix: true });
    await this.#store.delete(`sent/${name}`);
  }

  /** All conversations, then every change after this revision, or after the state of the conversations if it is 0n. */
  async *follow(name: string, after: bigint, signal: AbortSignal): AsyncGenerator<Changes> {
    const box = this.#store.prefix(`boxes/${name}/`);
    let stateRevision = 0n;
    for await (const page of box.rangePages({ prefix: "conversations/" })) {
      stateRevision = page.revision;
      const conversations = page.keyValues.map(({ value }) => parse(ConversationSchema, value));
      yield { revision: after === 0n ? page.revision : after, conversations };
    }
    const startRevision = (after === 0n ? stateRevision : after) + 1n;
    try {
      for await (const { revision, events, partial } of box
        .watch({ prefix: "" }, { startRevision, signal })
        .changes()) {
        // The state was newer than these changes of conversations.
        const news = events.filter(({ key, revision }) => revision > stateRevision || isMessage(key));
        yield { revision: partial ? revision - 1n : revision, ...changesFrom(news) };
      }
    } catch (error) {
      if (!(error instanceof RstoreError && error.reason === "compacted")) throw error;
      throw new ConnectError("the revision is too old: follow from 0", Code.OutOfRange);
    }
  }
}

function changesFrom(events: readonly WatchEvent[]): Omit<Changes, "revision"> {
  const messages = events.filter(({ key }) => isMessage(key));
  return {
    conversations: events
      .filter(({ key, type }) => type === "put" && !isMessage(key))
      .map(({ value }) => parse(ConversationSchema, value)),
    messages: messages.filter(({ type }) => type === "put").map(({ value }) => parse(MessageSchema, value)),
    deleted: messages
      .filter(({ type }) => type === "delete")
      .map(({ key }) => {
        const [, partner = "", number] = textFrom(key).split("/");
        return { partner, number: Number(number) };
      }),
  };
}

async function deleteCopy(
  tx: Transaction,
  owner: string,
  partner: string,
  number: number,
  isReceived: boolean,
): Promise<void> {
  const conversation = await readConversation(tx, owner, partner);
  // The owner may have deleted the account.
  if (conversation.newest === undefined) return;
  tx.delete(messageKey(owner, partner, number));
  const { newest, read, unread } = conversation;
  writeConversation(tx, owner, {
    ...conversation,
    newest: newest.number === number ? { ...newest, text: "" } : newest,
    unread: isReceived && number > read ? unread - 1 : unread,
  });
}

async function readConversation(tx: Transaction, owner: string, partner: string): Promise<Conversation> {
  const value = await tx.get(`boxes/${owner}/conversations/${partner}`);
  return value === undefined ? create(ConversationSchema, { partner }) : parse(ConversationSchema, value);
}

function writeConversation(tx: Transaction, owner: string, conversation: Conversation): void {
  const key = `boxes/${owner}/conversations/${conversation.partner}`;
  tx.put(key, toJsonString(ConversationSchema, conversation));
}

/** The number has leading zeros, so that the order of the keys is the order of the messages. */
function messageKey(owner: string, partner: string, number: number): string {
  return `boxes/${owner}/messages/${partner}/${String(number).padStart(10, "0")}`;
}

function isMessage(keyInBox: Uint8Array): boolean {
  return textFrom(keyInBox).startsWith("messages/");
}

function parse<Schema extends DescMessage>(schema: Schema, value: Uint8Array): MessageShape<Schema> {
  return fromJsonString(schema, textFrom(value));
}
