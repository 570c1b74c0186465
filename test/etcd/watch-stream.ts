import type { Message, MessageInitShape } from "@bufbuild/protobuf";
import { Event_EventType, EventSchema } from "@rstore/proto/etcd/kv";
import {
  WatchCreateRequest_FilterType,
  type WatchCreateRequestSchema,
  type WatchResponse,
  WatchResponseSchema,
} from "@rstore/proto/etcd/rpc";
import { eventually } from "../cluster/eventually.ts";
import { type FieldRules, type Readable, readable } from "./readable.ts";

export interface OpenStream {
  readonly send: (request: Record<string, unknown>) => void;
  /** No more requests. */
  readonly end: () => void;
  readonly close: () => void;
}

export type WatchCreate = MessageInitShape<typeof WatchCreateRequestSchema>;

export interface Change {
  readonly revision: bigint;
  readonly key: Uint8Array;
  readonly type: Event_EventType;
}

interface Watcher {
  readonly request: WatchCreate;
  /** The first revision that it receives. */
  readonly from: bigint;
  /** That of the store when it was created. */
  readonly compactedRevision: bigint;
  reached: bigint;
  ended: boolean;
}

const answerMaxMs = 30_000;

/** Its range is empty, so a server refuses it at once and keeps nothing of it. */
const barrier: WatchCreate = { key: Buffer.from("b"), rangeEnd: Buffer.from("a") };

/** A stream of watches to one server. What the server sends is kept for each watch, since watches have no order. */
export class WatchStream {
  readonly #stream: OpenStream;
  readonly #rules: FieldRules;
  readonly #watchers = new Map<bigint, Watcher>();
  /** Requests for watches that the server has not answered. */
  readonly #asked: WatchCreate[] = [];
  #compactedRevision = 0n;
  /** Answers to requests, in order. */
  readonly #answers: WatchResponse[] = [];
  /** What each watch has received since the last comparison. */
  #received = new Map<string, Readable[]>();
  readonly #changes: Change[] = [];
  #progress = 0;
  #halfClosed = false;
  #error: Error | undefined;

  constructor(
    open: (receive: (received: { message: Message } | { error: Error }) => void) => OpenStream,
    rules: FieldRules,
  ) {
    this.#rules = rules;
    this.#stream = open((received) => {
      if ("error" in received) this.#error ??= received.error;
      else this.#receive(received.message as WatchResponse);
    });
  }

  /** All changes that its watches have received. */
  get changes(): readonly Change[] {
    return this.#changes;
  }

  async create(requests: readonly WatchCreate[], compactedRevision: bigint): Promise<Readable> {
    if (this.#halfClosed) return "half-closed";
    this.#compactedRevision = compactedRevision;
    const answers = await this.#ask(requests);
    return answers.map((answer) => this.#show(answer));
  }

  /** A server does not answer the cancellation of a watch that it does not know; the barrier shows that. */
  async cancel(watchId: bigint): Promise<Readable> {
    if (this.#halfClosed) return "half-closed";
    this.#stream.send({ requestUnion: { case: "cancelRequest", value: { watchId } } });
    const answers = await this.#ask([barrier]);
    if (answers.some((answer) => answer.canceled && answer.watchId === watchId))
      this.#watchers.delete(watchId);
    return answers.map((answer) => this.#show(answer));
  }

  /** Repeated, since a server does not answer while one of the watches is behind. */
  async progress(newest: bigint): Promise<Readable> {
    if (this.#halfClosed) return "half-closed";
    const watchers = [...this.#watchers.values()];
    if (watchers.some(({ ended }) => ended)) return "not compared: see known-differences.ts";
    const isExpected =
      watchers.length > 0 && watchers.every(({ request }) => (request.startRevision ?? 0n) <= newest);
    const before = this.#progress;
    const request = { requestUnion: { case: "progressRequest", value: {} } };
    if (!isExpected) {
      this.#stream.send(request);
      await this.#ask([barrier]);
      return "no answer expected";
    }
    await eventually(
      "progress is answered",
      () => {
        if (this.#progress > before) return true;
        this.#stream.send(request);
        return false;
      },
      { timeoutMs: answerMaxMs },
    );
    return "answered";
  }

  halfClose(): void {
    if (!this.#halfClosed) this.#stream.end();
    this.#halfClosed = true;
  }

  close(): void {
    this.#stream.close();
  }

  /** Whether each watch has received its part of these changes. */
  hasCaughtUp(changes: readonly Change[]): boolean {
    return [...this.#watchers.values()].every((watcher) => {
      if (watcher.from < watcher.compactedRevision) return watcher.ended;
      const last = changes.findLast((change) => isWatched(change, watcher));
      return last === undefined || watcher.reached >= last.revision;
    });
  }

  /** What each watch has received since the last call. */
  takeReceived(): Readable {
    const received = Object.fromEntries([...this.#received].sort(([a], [b]) => (a < b ? -1 : 1)));
    this.#received = new Map();
    // See known-differences.ts.
    const isSpent = this.#halfClosed && [...this.#watchers.values()].every(({ ended }) => ended);
    if (isSpent && String(this.#error).includes("etcdserver: watch canceled")) return received;
    if (this.#error !== undefined) return { ...received, error: String(this.#error) };
    return received;
  }

  async #ask(requests: readonly WatchCreate[]): Promise<WatchResponse[]> {
    const before = this.#answers.length;
    const created = (): number => this.#answers.slice(before).filter((answer) => answer.created).length;
    this.#asked.push(...requests);
    for (const value of requests) this.#stream.send({ requestUnion: { case: "createRequest", value } });
    await eventually(
      "watches are created",
      () => {
        if (this.#error !== undefined) throw this.#error;
        return created() >= requests.length;
      },
      { timeoutMs: answerMaxMs, intervalMs: 1 },
    );
    return this.#answers.slice(before);
  }

  #receive(message: WatchResponse): void {
    const { watchId, created, canceled, compactRevision, events } = message;
    if (message.header === undefined) this.#note(watchId, "no header");
    if (created) this.#add(message);
    if (created || (canceled && compactRevision === 0n)) {
      this.#answers.push(message);
    } else if (canceled) {
      const watcher = this.#watchers.get(watchId);
      if (watcher !== undefined) watcher.ended = true;
      this.#note(watchId, this.#show(message));
    } else if (events.length === 0) {
      this.#progress++;
      const isEarly = [...this.#watchers.values()].some(
        ({ request }) => (request.startRevision ?? 0n) > (message.header?.revision ?? 0n),
      );
      if (isEarly) this.#note(watchId, "progress before the start of a watch");
    } else {
      this.#receiveEvents(message);
    }
  }

  #add({ watchId, canceled, header }: WatchResponse): void {
    const request = this.#asked.shift();
    if (canceled || request === undefined) return;
    const { startRevision = 0n } = request;
    // See known-differences.ts.
    if (startRevision > 0n && header !== undefined) header.revision = 0n;
    this.#watchers.set(watchId, {
      request,
      from: startRevision > 0n ? startRevision : (header?.revision ?? 0n) + 1n,
      compactedRevision: this.#compactedRevision,
      reached: 0n,
      ended: false,
    });
  }

  #receiveEvents({ watchId, events, header }: WatchResponse): void {
    const watcher = this.#watchers.get(watchId);
    const last = events.at(-1)!.kv!.modRevision;
    if ((header?.revision ?? 0n) < last) this.#note(watchId, "the header is older than the events");
    const first = events[0]!.kv!.modRevision;
    if (watcher !== undefined && first <= watcher.reached && !watcher.request.fragment)
      this.#note(watchId, `the events of revision ${first} came in several messages`);
    if (watcher !== undefined) watcher.reached = last;
    for (const event of events) {
      this.#changes.push({ revision: event.kv!.modRevision, key: event.kv!.key, type: event.type });
      // See known-differences.ts.
      if (watcher !== undefined && event.kv!.modRevision <= watcher.compactedRevision) delete event.prevKv;
      this.#note(watchId, readable(EventSchema, event, this.#rules));
    }
  }

  #note(watchId: bigint, what: Readable): void {
    const name = `watch ${watchId}`;
    const received = this.#received.get(name);
    if (received === undefined) this.#received.set(name, [what]);
    else received.push(what);
  }

  #show(message: WatchResponse): Readable {
    return readable(WatchResponseSchema, message, this.#rules);
  }
}

function isWatched({ revision, key, type }: Change, { request, from }: Watcher): boolean {
  const filter =
    type === Event_EventType.PUT
      ? WatchCreateRequest_FilterType.NOPUT
      : WatchCreateRequest_FilterType.NODELETE;
  if (revision < from || request.filters?.includes(filter) === true) return false;
  const start = request.key === undefined || request.key.length === 0 ? Buffer.of(0) : request.key;
  const end = request.rangeEnd ?? Buffer.alloc(0);
  if (end.length === 0) return Buffer.compare(key, start) === 0;
  if (Buffer.compare(key, start) < 0) return false;
  return (end.length === 1 && end[0] === 0) || Buffer.compare(key, end) < 0;
}
