import { setInterval as every, setTimeout as pause } from "node:timers/promises";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { type Event, Event_EventType, type KeyValue } from "@rstore/proto/etcd/kv";
import type { WatchRequestSchema, WatchResponse } from "@rstore/proto/etcd/rpc";
import { mapKeyFrom } from "../../bytes.ts";
import type { PutWindow } from "../copy/put-window.ts";
import { exitCodes } from "../exit-codes.ts";
import { AdvisedError } from "./advised-error.ts";
import { CompactedError, problemOf } from "./etcd-client.ts";
import { type EtcdRange, withOwnBytes } from "./etcd-range.ts";
import type { Change } from "./mirror.ts";

/** Interval of progress requests. */
const progressEveryMs = 250;
/** A watch that has not advanced for this long may get no answers to its progress requests. */
const stalledMs = 2_000;
/** Interval in which a follower reads the revision of etcd. */
const pollEveryMs = 5_000;
/** Reconnects are tried for this long after a failure. A quiet etcd may send nothing for hours before it. */
const patienceMs = 60_000;

type WatchRequest = MessageInitShape<typeof WatchRequestSchema>;

/**
 * Watches etcd and writes its changes to rstore. Changes of one key keep their order. If a key changes faster than rstore
 * writes, values in between are skipped.
 */
export class Follower {
  readonly #range: EtcdRange;
  readonly #window: PutWindow<Change>;
  /** All changes up to this revision were received. */
  #received: bigint;
  /** The revision of the last change that was passed to the window. It exceeds `#received` in the middle of a message. */
  #taken = 0n;
  /** The value of `#received` when the window was last found idle. */
  #written: bigint;
  /** The newest revision in a message of the watch. */
  #seen: bigint;
  /** The revision of etcd by a read, while the connection is saturated or writes to rstore wait. Otherwise 0n. */
  #polled = 0n;
  /**
   * Revision of the last message if it answered a progress request: all changes up to it were sent. Before 3.4.25 and
   * 3.5.8, etcd may send some later, so the revision counts only if no change comes before the next answer.
   */
  #announced = 0n;
  #changes = 0;
  #problem: string | undefined;

  constructor(range: EtcdRange, window: PutWindow<Change>, revision: bigint) {
    this.#range = range;
    this.#window = window;
    this.#received = revision;
    this.#written = revision;
    this.#seen = revision;
  }

  /** Number of changes received. Several changes of a key in one message count once. */
  get changes(): number {
    return this.#changes;
  }

  /** All changes up to this revision were passed to the window. */
  get received(): bigint {
    return this.#received;
  }

  /** Number of revisions that rstore lacks. */
  get behind(): bigint {
    if (this.#window.isIdle) return this.newest - this.#received;
    return this.newest - BigInt(Math.max(Number(this.#written), this.#window.doneLine));
  }

  /** Why the follower gets no changes at the moment. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** The newest known revision of etcd. */
  get newest(): bigint {
    return this.#polled > this.#seen ? this.#polled : this.#seen;
  }

  /**
   * Runs until rstore has all changes up to `until`, and no later ones, or until `isOver`. Both are evaluated
   * several times a second. Throws CompactedError if etcd has compacted changes that were not received, and
   * AnswerTooLargeError if it does not split a large message.
   */
  async run(until: () => bigint | undefined, isOver: () => boolean): Promise<void> {
    const ending = new AbortController();
    // A failure ends the watch first, which may still add changes to the window.
    this.#skipQuietRevisions(until, ending.signal).catch((error: unknown) => ending.abort(error));
    void this.#poll(ending.signal);
    try {
      const hasFailed = (): boolean => ending.signal.aborted || this.#window.failedLine !== undefined;
      await this.#follow(until, () => hasFailed() || isOver());
      ending.signal.throwIfAborted();
    } finally {
      ending.abort();
      // A pending put may not overwrite what is copied after this.
      await this.#window.settled();
    }
  }

  /**
   * etcd's gRPC proxy ignores progress requests, so a watch can't tell that the last revisions changed none of its keys.
   * This finds it out by reading the keys at both revisions. These reads miss a key that was created and deleted in between,
   * so rstore must get either all changes of the skipped revisions or none.
   */
  async #skipQuietRevisions(until: () => bigint | undefined, signal: AbortSignal): Promise<void> {
    for (;;) {
      const [from, to] = [this.#received, until()];
      await pause(stalledMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
      if (to === undefined || !this.#isAt(from) || from >= to) continue;
      if ((await this.#range.revision()) < to) continue;
      const isQuiet = await isEmpty(this.#range.changes(from, to));
      if (isQuiet && this.#isAt(from)) this.#received = to;
    }
  }

  /** Whether the window has got all changes up to a revision, and no later one. */
  #isAt(revision: bigint): boolean {
    return this.#received === revision && this.#taken <= revision;
  }

  /**
   * A watch reports old revisions while its connection is saturated, while it waits for writes to rstore, and while its
   * member is stalled. At a stalled member this read fails, which moves the watch to another member.
   */
  async #poll(signal: AbortSignal): Promise<void> {
    const isBusy = this.#range.client.trafficMeter();
    for (;;) {
      await pause(pollEveryMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
      const mayLag = isBusy() || !this.#window.isIdle;
      // The watch reports failures of etcd.
      const revision = await this.#range.revision().catch(() => 0n);
      this.#polled = mayLag ? revision : 0n;
    }
  }

  async #follow(until: () => bigint | undefined, isOver: () => boolean): Promise<void> {
    const isDone = () => isOver() || this.#received >= (until() ?? this.#received + 1n);
    let failedMs: number | undefined;
    while (!isDone()) {
      const ending = new AbortController();
      try {
        const requests = this.#requests(ending, isDone);
        for await (const response of this.#range.client.watch(requests, ending.signal)) {
          // The revisions of this message may have been skipped meanwhile.
          if (isDone()) break;
          await this.#take(response, until());
          failedMs = undefined;
          this.#problem = undefined;
          if (isDone()) break;
        }
        if (!isDone()) throw new ConnectError("the watch has ended", Code.Unavailable);
      } catch (error) {
        if (!ending.signal.aborted) this.#problem = problemOf(error);
        failedMs ??= performance.now();
        if (!isDone()) await this.#range.client.recover(error, failedMs + patienceMs);
      } finally {
        ending.abort();
        this.#announced = 0n;
      }
    }
  }

  /** Ends the watch when it is done, because etcd answers nothing until a revision after the start of the watch. */
  async *#requests(
    ending: AbortController,
    isDone: () => boolean,
  ): AsyncGenerator<WatchRequest, void, undefined> {
    const { signal } = ending;
    const value = { ...this.#range.bounds, startRevision: this.#received + 1n, fragment: true };
    yield { requestUnion: { case: "createRequest", value } };
    try {
      for await (const _ of every(progressEveryMs, undefined, { signal })) {
        if (isDone()) return ending.abort();
        yield { requestUnion: { case: "progressRequest", value: {} } };
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #take(response: WatchResponse, until: bigint | undefined): Promise<void> {
    const { header, created, canceled, compactRevision, cancelReason, events, fragment } = response;
    if (canceled) {
      if (compactRevision > 0n) throw new CompactedError(cancelReason);
      throw new ConnectError(cancelReason || "the watch was cancelled", Code.Unavailable);
    }
    const revision = header?.revision ?? 0n;
    if (created && revision < this.#received) await this.#checkHistory();
    if (revision > this.#seen) this.#seen = revision;
    if (this.#window.isIdle) this.#written = this.#received;
    for (const { kv, isDeleted } of newestOfEach(events, until)) {
      this.#changes++;
      this.#taken = kv.modRevision;
      const change = withOwnBytes({ ...this.#range.name(kv), isDeleted });
      await this.#window.addNewest(Number(kv.modRevision), change);
    }
    const last = events.at(-1)?.kv?.modRevision;
    const sent = last === undefined ? this.#announced : fragment ? last - 1n : last;
    const received = until !== undefined && until < sent ? until : sent;
    if (received > this.#received) this.#received = received;
    this.#announced = last === undefined && !created ? revision : 0n;
  }

  /** A member may lag, but a linearizable read is never behind the changes that were received. */
  async #checkHistory(): Promise<void> {
    const revision = await this.#range.revision();
    if (revision >= this.#received) return;
    const message = `etcd went back from revision ${this.#received} to ${revision}: it was restored, or has lost data. rstore has the keys of revision ${this.#received}, which another import would replace`;
    throw new AdvisedError(exitCodes.error, message);
  }
}

async function isEmpty(items: AsyncIterable<unknown>): Promise<boolean> {
  for await (const _ of items) return false;
  return true;
}

interface KeyChange {
  readonly kv: KeyValue;
  readonly isDeleted: boolean;
}

/** The last change of each key, in ascending order of revisions. */
function newestOfEach(events: readonly Event[], until: bigint | undefined): Iterable<KeyChange> {
  const byKey = new Map<string, KeyChange>();
  for (const { type, kv } of events) {
    if (kv === undefined || (until !== undefined && kv.modRevision > until)) continue;
    const id = mapKeyFrom(kv.key);
    // Moves the key to the end of the map.
    byKey.delete(id);
    byKey.set(id, { kv, isDeleted: type === Event_EventType.DELETE });
  }
  return byKey.values();
}
