import { create } from "@bufbuild/protobuf";
import { RangeRequestSchema } from "@rstore/proto/rstore/v1/kv";
import {
  type WatchEvents,
  type WatchResponse,
  WatchService,
  type WatchTarget,
  type Event as WireEvent,
} from "@rstore/proto/rstore/v1/watch";
import { anySignal } from "./any-signal.ts";
import { AttemptError, attemptErrorFromAnswer, lateLogin } from "./attempt-error.ts";
import { keyAfter } from "./bytes.ts";
import { flagField, invalidField, revisionField } from "./call-fields.ts";
import type { Calls } from "./calls.ts";
import { asyncDispose, dispose } from "./disposal.ts";
import type { Endpoint } from "./endpoints.ts";
import { RstoreError } from "./errors.ts";
import type { KeyScope, WireTarget } from "./key-scope.ts";
import { checkNames } from "./known-names.ts";
import { streamMessages } from "./message-stream.ts";
import { keyValueFrom, maybeKeyValue } from "./operations.ts";
import { canceled } from "./pause.ts";
import { resume, type StreamAttempt, type StreamOptions } from "./resume.ts";
import { SameCluster } from "./same-cluster.ts";
import { scanRange } from "./scan.ts";
import { stoppable } from "./stoppable.ts";
import type { KeyTarget, KeyValue, WatchChanges, WatchEvent, WatchOptions } from "./types.ts";
import { withinSilence } from "./within-silence.ts";

/** A replica reports the progress of a watch at this interval, unless it may be cut off from changes. */
const progressIntervalMs = 3_000;
/** The watch moves to another replica after this time without any part of a message. */
const silenceMaxMs = 3 * progressIntervalMs;
/** The number of keys of a state per group. */
const stateStepKeys = 1_000;

type Groups = AsyncGenerator<WatchChanges, void, undefined>;

/** The changes of some keys. It can be read by one loop. See {@link Keyspace.watch}. */
export class Watch implements AsyncIterable<WatchEvent> {
  /** @internal Whether the watch waits, instead of failing, if the replicas are at their limit when it starts. */
  waitsForPlace = false;
  readonly #calls: Calls;
  readonly #scope: KeyScope;
  readonly #target: WireTarget;
  readonly #options: WatchOptions;
  readonly #position: Position;
  readonly #started = Promise.withResolvers<bigint>();
  /** Aborted when the caller ends the loop or disposes of the watch. */
  readonly #stopping = new AbortController();
  readonly #changes = this.#run();
  /** The first group, which is read ahead to start the watch. */
  #first: Promise<IteratorResult<WatchChanges, void>> | undefined;
  /** The first iterator that was read or ended. Only this one can read or end the watch. */
  #owner: symbol | undefined;
  /** Whether the owner has been read. */
  #isLooped = false;
  #revision: bigint;
  /** In another cluster, the watch would miss all changes until that cluster reaches its position. */
  readonly #cluster = new SameCluster("watch");

  /** @internal Made by {@link Keyspace.watch}. */
  constructor(calls: Calls, scope: KeyScope, target: KeyTarget, options: WatchOptions) {
    checkNames(target, "the keys of a watch");
    checkNames(options, "the options of watch");
    const { startRevision, only } = options;
    this.#calls = calls;
    this.#scope = scope;
    this.#target = scope.target(target);
    this.#options = { ...options };
    if (flagField(options.current, "current") && startRevision !== undefined) {
      throw invalidField("current", "is not allowed together with startRevision");
    }
    if (only !== undefined && only !== "puts" && only !== "deletes") {
      throw invalidField("only", 'must be "puts" or "deletes"');
    }
    this.#position = new Position(revisionField(startRevision ?? 0n, "startRevision"));
    this.#revision = this.#position.next === 0n ? 0n : this.#position.next - 1n;
    // `started` need not be called.
    this.#started.promise.catch(() => {});
  }

  /**
   * Starts the watch before the loop begins. Resolves to the first revision whose changes it returns, so no write from
   * that revision on is missed.
   */
  started(): Promise<bigint> {
    if (!this.#isLooped) this.#first ??= this.#changes.next();
    this.#first?.catch(() => {});
    return this.#started.promise;
  }

  /**
   * The loop has got all changes up to this revision, so a program that has dealt with them can continue with the next
   * one. 0n until the loop has got the whole state of a watch with `current`.
   */
  get revision(): bigint {
    return this.#revision;
  }

  [Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void, undefined> {
    return this.#iterator((groups) => this.#events(groups));
  }

  /** Returns the events in groups. An empty group means that nothing has changed up to its revision. */
  changes(): AsyncGenerator<WatchChanges, void, undefined> {
    return this.#iterator((groups) => groups);
  }

  /** For `using`: ends the watch, also if it has no loop. A loop that waits for a change ends without an error. */
  [dispose](): void {
    this.#stopping.abort(new RstoreError("canceled", "the watch has ended"));
  }

  /** For `await using`: the same as for `using`. */
  async [asyncDispose](): Promise<void> {
    this[dispose]();
  }

  #iterator<T>(
    read: (groups: Groups) => AsyncGenerator<T, void, undefined>,
  ): AsyncGenerator<T, void, undefined> {
    const id = Symbol();
    const claim = (): boolean => {
      this.#owner ??= id;
      return this.#owner === id;
    };
    return stoppable(read(this.#groups(claim)), this.#stopping, claim);
  }

  async *#events(groups: Groups): AsyncGenerator<WatchEvent, void, undefined> {
    for await (const { events, isState } of groups) {
      const end = this.#revision;
      for (const [index, event] of events.entries()) {
        const next = events[index + 1];
        // A state is in the order of its keys, a change in that of revisions.
        if (next === undefined) this.#revision = end;
        else this.#revision = isState ? 0n : next.revision - 1n;
        yield event;
        this.#throwIfEnded();
      }
    }
  }

  async *#groups(claim: () => boolean): Groups {
    if (!claim()) throw invalidField("watch", "can be used by only one loop: create another watch");
    this.#isLooped = true;
    const changes = this.#changes;
    try {
      let group = await (this.#first ?? changes.next());
      while (group.done !== true) {
        this.#throwIfEnded();
        const { revision, isState, partial } = group.value;
        if (!partial) this.#revision = revision;
        else if (!isState) this.#revision = revision - 1n;
        yield group.value;
        group = await changes.next();
      }
    } finally {
      await changes.return();
    }
  }

  /** The stream notices an abort only at its next read, and one message can have thousands of events. */
  #throwIfEnded(): void {
    const { signal } = this.#options;
    if (signal?.aborted === true) throw canceled(signal);
    if (this.#stopping.signal.aborted) throw canceled(this.#stopping.signal);
  }

  async *#run(): Groups {
    const { current, signal: given } = this.#options;
    const stopped = this.#stopping.signal;
    const ended = new AbortController();
    try {
      const signal = given === undefined ? stopped : anySignal([given, stopped, ended.signal]);
      const stream = { signal, waitsForPlace: this.waitsForPlace };
      if (current === true) yield* this.#state(stream);
      yield* resume(this.#calls, stream, (attempt) => this.#follow(attempt));
    } catch (error) {
      this.#started.reject(error);
      throw error;
    } finally {
      ended.abort();
    }
  }

  /** Returns the present keys. The watch continues with the revision after them. */
  async *#state(stream: StreamOptions): Groups {
    const { prefix, key, rangeEnd, toEnd } = this.#target;
    const isOne = !prefix && !toEnd && rangeEnd.length === 0;
    const range = create(RangeRequestSchema, { key, rangeEnd: isOne ? keyAfter(key) : rangeEnd, prefix });
    let revision = 0n;
    let keyValues: KeyValue[] = [];
    const takeGroup = (partial: boolean): WatchChanges => {
      const events = keyValues.map((keyValue) => eventOf(keyValue, undefined));
      keyValues = [];
      return { revision, events, isState: true, partial };
    };
    const state = scanRange(this.#calls, range, {
      ...stream,
      cut: this.#scope.prefix.length,
      cluster: this.#cluster,
      onRead: (at) => {
        revision = at;
        this.#position.next = at + 1n;
        this.#started.resolve(at + 1n);
      },
    });
    for await (const keyValue of state) {
      if (keyValues.length === stateStepKeys) yield takeGroup(true);
      keyValues.push(keyValue);
    }
    yield takeGroup(false);
  }

  async *#follow({ endpoint, signal, canFailOver, heard, accepted }: StreamAttempt): Groups {
    const { previous, only } = this.#options;
    const position = this.#position;
    const target: Omit<WatchTarget, "$typeName" | "$unknown"> = {
      ...this.#target,
      id: 1,
      startRevision: position.next,
      previous: flagField(previous, "previous"),
      noPuts: only === "deletes",
      noDeletes: only === "puts",
    };
    position.resume();
    const request = { watches: [target], progressIntervalMs: BigInt(progressIntervalMs) };
    const responses = (onProgress: () => void) =>
      streamMessages(endpoint, WatchService.method.watch, request, signal, canFailOver, onProgress);
    /** The revision of the member, while the watch waits for a later start. A member reports no progress before that. */
    let behindAt: bigint | undefined;
    let hasAnswered = false;
    const silence = (): AttemptError =>
      behindAt === undefined ? silent(endpoint, hasAnswered) : notReached(endpoint, behindAt, position.next);
    for await (const { header, response } of withinSilence(responses, silenceMaxMs, silence)) {
      hasAnswered = true;
      const isBehind =
        response.case === "started" && header !== undefined && header.revision + 1n < position.next;
      behindAt = isBehind ? header.revision : undefined;
      if (response.case === "started") accepted();
      else heard();
      switch (response.case) {
        case "started":
          this.#cluster.expect(header?.clusterId ?? 0n);
          if (position.next === 0n) {
            position.next = response.value.startRevision;
            this.#revision = position.next - 1n;
          }
          this.#started.resolve(position.next);
          break;
        case "progress":
          if (position.progress(response.value.revision)) {
            yield { revision: response.value.revision, events: [], isState: false, partial: false };
          }
          break;
        case "events": {
          const events = position.unseen(response.value);
          if (events.length > 0) yield this.#changesOf(response.value, events);
          break;
        }
        case "ended":
          throw endOf(response.value);
      }
    }
    throw new AttemptError("unavailable", `${endpoint.url} ended the watch`, { applied: "no" });
  }

  #changesOf({ revision, partial }: WatchEvents, events: readonly WireEvent[]): WatchChanges {
    const cut = this.#scope.prefix.length;
    return {
      revision,
      events: events.map(({ keyValue, previous }) =>
        eventOf(keyValueFrom(keyValue!, cut), maybeKeyValue(previous, cut)),
      ),
      isState: false,
      partial,
    };
  }
}

/** The position of a watch. With it the watch continues at another replica without missing or repeating a change. */
class Position {
  /** The first revision that was not returned completely; 0n if unknown. */
  next: bigint;
  /** The number of returned events of revision `next`. */
  #returned = 0;
  /** The number of those events that the present stream sends again. */
  #again = 0;

  constructor(next: bigint) {
    this.next = next;
  }

  /** Called when a new stream begins at `next`. */
  resume(): void {
    this.#again = this.#returned;
  }

  /** Returns false if this revision was already reached. */
  progress(revision: bigint): boolean {
    if (revision < this.next) return false;
    this.#pass(revision + 1n);
    return true;
  }

  unseen({ revision, events, partial }: WatchEvents): readonly WireEvent[] {
    // Every replica sends the events of a revision in the same order.
    const again = Math.min(this.#again, events.length);
    this.#again -= again;
    const unseen = events.slice(again);
    if (!partial) this.#pass(revision + 1n);
    else {
      if (revision !== this.next) this.#pass(revision);
      const ofRevision = unseen.filter(({ keyValue }) => keyValue?.modRevision === revision);
      this.#returned += ofRevision.length;
    }
    return unseen;
  }

  #pass(next: bigint): void {
    this.next = next;
    this.#returned = 0;
    this.#again = 0;
  }
}

function eventOf(keyValue: KeyValue, previous: KeyValue | undefined): WatchEvent {
  const { key, value, modRevision: revision, version } = keyValue;
  if (version > 0n) return { type: "put", key, value, revision, keyValue, previous };
  return { type: "delete", key, value, revision, keyValue: undefined, previous };
}

function endOf({ error }: Extract<WatchResponse["response"], { case: "ended" }>["value"]): Error {
  const cause = attemptErrorFromAnswer(error?.code ?? 13, error?.message ?? "ended", error?.detail);
  if (cause.reason !== "compacted") return cause;
  const message =
    "changes that the watch has not returned are compacted, because it was too far behind or the store was restored: read the keys again and watch from there, as a watch with { current: true } does";
  return new RstoreError("compacted", message, { facts: cause.facts, cause });
}

function silent({ url, connection }: Endpoint, hasAnswered: boolean): AttemptError {
  if (!hasAnswered && connection.waitsForSecret) return lateLogin(connection);
  const cause = hasAnswered
    ? "it may be cut off from changes, or a majority may be down"
    : "it may hang or be cut off, a proxy may buffer its responses, or no connection to it may be free";
  const message = `${url} sent nothing for ${silenceMaxMs} ms: ${cause}`;
  return new AttemptError("unavailable", message, { applied: "no", endpointFailed: true });
}

function notReached({ url }: Endpoint, revision: bigint, start: bigint): AttemptError {
  const message = `the watch waits for revision ${start}, but ${url} had only reached revision ${revision}: that member lags, or the watch starts in the future, for example at a revision of a store that was wiped`;
  return new AttemptError("unavailable", message, { applied: "no", endpointFailed: true });
}
