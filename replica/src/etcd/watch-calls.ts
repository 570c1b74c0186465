import { Code } from "@connectrpc/connect";
import type { Event } from "@rstore/proto/etcd/kv";
import { Event_EventType as EventType } from "@rstore/proto/etcd/kv";
import {
  WatchCreateRequest_FilterType as FilterType,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from "@rstore/proto/etcd/rpc";
import type { KeyRange } from "../mvcc/types.ts";
import { isOfAccess, rightsUncertain } from "../runtime/access-errors.ts";
import { ReplicaError, type WatchStream } from "../runtime/replica-api.ts";
import type { WatchEvent } from "../watch/watch.ts";
import type { WatchOutput } from "../watch/watch-call.ts";
import type { LongContext } from "./call-table.ts";
import { headerFrom, messageFromKeyValue } from "./convert.ts";
import { etcdError, etcdErrorFrom, isKeyUnknown, isTokenInvalid } from "./errors.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { keyRangeFrom } from "./key-range.ts";
import { countRefusedToken } from "./repeated-tokens.ts";

/** The watch id of responses that don't belong to a single watch. */
const NO_WATCH = -1n;

/** Clients look for the whole text that Go has for an error of access control. */
function cancelReasonOf(error: ReplicaError): string {
  const { code, rawMessage } = etcdErrorFrom(error);
  return isOfAccess(error) ? `rpc error: code = ${Code[code]} desc = ${rawMessage}` : rawMessage;
}

/** So many watches whose history was compacted keep their ids. */
const ENDED_MAX = 1000;

/** gRPC clients in most languages limit messages to 4 MiB. */
const FRAGMENT_MAX_BYTES = 2 * 1024 * 1024;

const FIRST_KEY = new Uint8Array(1);

/** A caller with so many responses to take can't send more requests. */
const UNTAKEN_MAX = 1_000;

/**
 * Earlier events follow the response to the request after this time. In etcd it is up to 100 ms, and some clients, such
 * as the npm package etcd3, lose events that arrive together with the response.
 */
const EARLIER_EVENTS_AFTER_MS = 50;

/**
 * A stream of etcd's Watch service. The caller can create and cancel watches and request progress at any time.
 * Responses have the order of the requests, because they are inserted into the event stream. A response loses its events
 * when the next one is requested, so it must be encoded before.
 */
export async function* answerWatches(
  parts: EtcdParts,
  requests: AsyncIterable<WatchRequest>,
  { needsLeader, signal, callOptions, isJson, userAgent }: LongContext,
): AsyncGenerator<WatchResponse> {
  const stream = await parts.api.watch<WatchResponse>(
    { targets: [], progressIntervalMs: undefined, isInteractive: true, needsLeader },
    callOptions(),
  );
  const session = new WatchSession(parts, stream, userAgent?.includes("grpc-go/") === true);
  const close = (): void => stream.close();
  signal.addEventListener("abort", close);
  // jetcd opens a stream for each watch. When the watch ends, it stops sending but leaves the stream open. A connection
  // permits 4,096 open streams, and further calls wait, so the replica ends such a stream. Callers of the JSON API don't
  // need this, because they disconnect.
  let isSpent = false;
  const closeIfSpent = (): undefined => {
    if (isJson || !session.isSpent) return;
    isSpent = true;
    close();
  };
  try {
    // The caller may have disconnected while its password or token was checked.
    signal.throwIfAborted();
    // After a caller has ended its requests, it still receives events.
    const failed = session.take(requests).then(closeIfSpent, (thrown: unknown) => {
      close();
      return { thrown };
    });
    for (let output = await stream.next(); output !== undefined; output = await stream.next()) {
      if (output.type === "note") {
        yield output.note;
        session.taken();
      } else {
        if (output.type === "events") await session.mayReceive(output.id);
        yield* session.responses(output);
      }
      closeIfSpent();
    }
    signal.throwIfAborted();
    session.end();
    const problem = await failed;
    if (problem !== undefined) throw problem.thrown;
    if (!isSpent) return;
    // jetcd ignores an error on the stream of a closed watch. A normal end would make it report the end of the watch twice.
    // After a refused token its watch is not closed: jetcd logs in and resumes the watch, unless it gets Canceled.
    // A missing right or a fixed token may last, and Unavailable would then double the retries of jetcd each time.
    const mayLogIn =
      session.needsLogin && countRefusedToken(callOptions().requests?.[0]?.credentials) === "new";
    throw etcdError(mayLogIn ? "watchCanceledForLogin" : "watchCanceled");
  } finally {
    signal.removeEventListener("abort", close);
    session.end();
    close();
  }
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms).unref());

interface OpenWatch {
  /** Chosen by the caller, or the next free one. The stream has numbers instead, which can't hold 64 bits. */
  readonly id: bigint;
  /** The caller accepts several messages for the events of one revision. */
  readonly takesFragments: boolean;
  /** The caller has received the response to its request. */
  isCreated: boolean;
  /** Resolves when the caller may receive earlier events. Undefined after that, and if there are none. */
  isReady: Promise<void> | undefined;
}

class WatchSession {
  readonly #parts: EtcdParts;
  readonly #stream: WatchStream<WatchResponse>;
  /** Go's client joins fragments even if it has not asked for them. The result has the header of the first one. */
  readonly #isGo: boolean;
  /** By number. If the history of a watch is compacted, it keeps its id until the caller cancels it, as in etcd. */
  readonly #watches = new Map<number, OpenWatch>();
  readonly #numbers = new Map<bigint, number>();
  /** The numbers of watches whose history was compacted, the oldest first. */
  readonly #ended = new Set<number>();
  #nextNumber = 0;
  #nextId = 0n;
  /** Responses to requests that the caller has not taken yet. */
  #untaken = 0;
  #room = Promise.withResolvers<void>();
  #hasAllRequests = false;
  #needsLogin = false;

  constructor(parts: EtcdParts, stream: WatchStream<WatchResponse>, isGo: boolean) {
    this.#parts = parts;
    this.#stream = stream;
    this.#isGo = isGo;
  }

  /** True if the caller has stopped sending, has received all responses, and has no active watch. */
  get isSpent(): boolean {
    return this.#hasAllRequests && this.#untaken === 0 && this.#watches.size === this.#ended.size;
  }

  /** True if a watch was refused because of the caller's token. */
  get needsLogin(): boolean {
    return this.#needsLogin;
  }

  #insert(response: WatchResponse): void {
    this.#untaken++;
    this.#stream.insert(response);
  }

  /** The caller has taken a response to a request. */
  taken(): void {
    this.#untaken--;
    this.#room.resolve();
  }

  /** No more responses are taken. */
  end(): void {
    this.#untaken = Number.NEGATIVE_INFINITY;
    this.#room.resolve();
  }

  async take(requests: AsyncIterable<WatchRequest>): Promise<void> {
    for await (const { requestUnion: request } of requests) {
      while (this.#untaken >= UNTAKEN_MAX) {
        this.#room = Promise.withResolvers();
        await this.#room.promise;
      }
      if (request.case === "createRequest") {
        await this.#stream.awaitRights?.(rangeOf(request.value));
        this.#create(request.value);
      } else if (request.case === "cancelRequest") this.#cancel(request.value.watchId);
      else if (request.case === "progressRequest") this.#stream.requestProgress();
    }
    this.#hasAllRequests = true;
  }

  /** The checks have the same order as in etcd. A refused watch uses no id. */
  #create(request: WatchCreateRequest): void {
    if (request.startRevision < 0n) {
      this.#refuse(etcdError("compacted").rawMessage);
      return;
    }
    const range = rangeOf(request);
    if (range.end !== undefined && range.end.length > 0 && Buffer.compare(range.start, range.end) >= 0) {
      this.#refuse("mvcc: watcher range is empty");
      return;
    }
    const id = request.watchId === 0n ? this.#freeId() : request.watchId;
    if (this.#numbers.has(id)) {
      this.#refuse("mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    const number = this.#nextNumber++;
    try {
      this.#stream.add({
        id: number,
        range,
        start: request.startRevision === 0n ? undefined : Number(request.startRevision),
        previous: request.prevKv,
        puts: !request.filters.includes(FilterType.NOPUT),
        deletes: !request.filters.includes(FilterType.NODELETE),
        progress: request.progressNotify,
      });
    } catch (thrown) {
      if (!(thrown instanceof ReplicaError)) throw thrown;
      this.#failIfOthersMayAccept(thrown);
      this.#needsLogin ||= isTokenInvalid(thrown);
      this.#refuse(cancelReasonOf(thrown));
      return;
    }
    const isReady = request.startRevision === 0n ? undefined : pause(EARLIER_EVENTS_AFTER_MS);
    this.#numbers.set(id, number);
    this.#watches.set(number, { id, takesFragments: request.fragment, isCreated: false, isReady });
  }

  /** Clients give up a cancelled watch and show the reason. They retry a failed stream for ever, and show nothing. */
  #failIfOthersMayAccept(error: ReplicaError): void {
    const { api } = this.#parts;
    const mayBeOutdated = api.answerState().leaderId === 0n || api.readiness().length > 0;
    if (error.reason === "not-ready" && (mayBeOutdated || !isKeyUnknown(error))) throw error;
    if (isOfAccess(error) && mayBeOutdated) throw rightsUncertain();
  }

  #freeId(): bigint {
    while (this.#numbers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #refuse(cancelReason: string): void {
    this.#insert(this.#response(NO_WATCH, { created: true, canceled: true, cancelReason }));
  }

  #cancel(id: bigint): void {
    const number = this.#numbers.get(id);
    if (number === undefined) return;
    const watch = this.#forget(number);
    this.#stream.cancel(number);
    if (!watch.isCreated) this.#insert(this.#response(id, { created: true }));
    this.#insert(this.#response(id, { canceled: true }));
  }

  #forget(number: number): OpenWatch {
    const watch = this.#watches.get(number)!;
    this.#watches.delete(number);
    this.#ended.delete(number);
    this.#numbers.delete(watch.id);
    return watch;
  }

  #end(number: number): void {
    this.#ended.add(number);
    if (this.#ended.size > ENDED_MAX) this.#forget(this.#ended.values().next().value!);
  }

  async mayReceive(number: number): Promise<void> {
    const watch = this.#watches.get(number);
    if (watch?.isReady === undefined) return;
    await watch.isReady;
    watch.isReady = undefined;
  }

  *responses(output: WatchOutput): Generator<WatchResponse> {
    if (output.type === "progress" && output.id === undefined) {
      yield this.#response(NO_WATCH, {}, output.revision);
      return;
    }
    const watch = this.#watches.get(output.id!);
    // The caller has cancelled it meanwhile.
    if (watch === undefined) return;
    switch (output.type) {
      case "started":
        yield* this.#created(watch, output.start);
        break;
      case "progress":
        yield this.#response(watch.id, {}, output.revision);
        break;
      case "compacted":
        this.#end(output.id);
        // "created" and "canceled" are separate messages, because python-etcd3 waits for ever if one message contains
        // both.
        yield* this.#created(watch);
        // As in etcd, the header has no revision, which the caller would interpret as progress.
        yield this.#response(watch.id, { canceled: true, compactRevision: BigInt(output.keptFrom) }, 0);
        break;
      case "events":
        yield* this.#events(watch, output);
    }
  }

  /**
   * Some clients resume a watch from this response if they receive no event, so its revision is never newer than the
   * events that follow. In etcd it can be, and such clients lose events.
   */
  *#created(watch: OpenWatch, start = Number.POSITIVE_INFINITY): Generator<WatchResponse> {
    if (watch.isCreated) return;
    watch.isCreated = true;
    const newest = Number(this.#parts.api.answerState().revision);
    yield this.#response(watch.id, { created: true }, Math.min(newest, Math.max(start - 1, 1)));
  }

  *#events(
    { id, takesFragments }: OpenWatch,
    { revision, events, partial }: Extract<WatchOutput, { type: "events" }>,
  ) {
    while (takesFragments) {
      const count = countInFragment(events);
      if (count === events.length) break;
      yield* this.#withEvents(id, takeMessages(events, count), true, revision);
    }
    // A caller that does not join fragments may resume after the header of any response, as the npm package etcd3 does.
    // It must then get the rest of this revision.
    const isIncomplete = partial && !takesFragments && !this.#isGo;
    const rest = takeMessages(events, events.length);
    yield* this.#withEvents(id, rest, partial, isIncomplete ? revision - 1 : revision);
  }

  /** The loops that pass on a response keep it until the next one, so an idle stream would keep its last events. */
  *#withEvents(id: bigint, events: Event[], fragment: boolean, revision: number): Generator<WatchResponse> {
    yield this.#response(id, { events, fragment }, revision);
    events.length = 0;
  }

  /** All changes up to `revision` have been sent. By default, it is the revision of the store. */
  #response(watchId: bigint, fields: Partial<WatchResponse>, revision?: number): WatchResponse {
    const header = headerFrom(
      this.#parts.api.answerState(),
      revision === undefined ? undefined : BigInt(revision),
    );
    return {
      $typeName: "etcdserverpb.WatchResponse",
      header,
      watchId,
      created: false,
      canceled: false,
      compactRevision: 0n,
      cancelReason: "",
      fragment: false,
      events: [],
      ...fields,
    };
  }
}

function rangeOf({ key, rangeEnd }: WatchCreateRequest): KeyRange {
  return keyRangeFrom(key.length === 0 ? FIRST_KEY : key, rangeEnd);
}

/** The number of events from the beginning that fit into a fragment. The first one always does. */
function countInFragment(events: readonly WatchEvent[]): number {
  let bytes = 0;
  for (const [at, event] of events.entries()) {
    bytes += event.bytes;
    if (at > 0 && bytes > FRAGMENT_MAX_BYTES) return at;
  }
  return events.length;
}

/** Removes the first events from their output, which an idle stream keeps in memory. */
function takeMessages(events: WatchEvent[], count: number): Event[] {
  return events.splice(0, count).map(messageFromEvent);
}

function messageFromEvent({ keyValue, previous }: WatchEvent): Event {
  const isDeletion = keyValue.version === 0n;
  const event: Event = {
    $typeName: "mvccpb.Event",
    type: isDeletion ? EventType.DELETE : EventType.PUT,
    kv: messageFromKeyValue(keyValue),
  };
  if (previous !== undefined) event.prevKv = messageFromKeyValue(previous);
  return event;
}
