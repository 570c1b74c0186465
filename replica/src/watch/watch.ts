import type { Revision } from "../mvcc/history.ts";
import type { KeyValue } from "../mvcc/types.ts";
import type { KeySpan } from "./range-index.ts";
import type { WatchCall } from "./watch-call.ts";
import type { WatchGroup } from "./watch-group.ts";

export interface WatchTarget {
  /** Unique within its call. */
  readonly id: number;
  readonly span: KeySpan;
  /** The first revision whose changes are sent. */
  readonly start: number;
  /** Whether events contain the previous key-value. */
  readonly previous: boolean;
  readonly puts: boolean;
  readonly deletes: boolean;
  /** Whether its own progress is reported after each interval without events. */
  readonly progress?: boolean;
  /** The first revision that progress may contain. By default, the one before `start`. */
  readonly progressFrom?: number;
}

export interface WatchEvent {
  /** The key-value after the change. The version of a deleted key is 0. */
  readonly keyValue: KeyValue;
  readonly previous: KeyValue | undefined;
  /** The approximate size in memory. */
  readonly bytes: number;
}

/** A watch of a call. It is a cursor into the history, which it shares with the other watches of its group. */
export class Watch {
  readonly target: WatchTarget;
  readonly call: WatchCall;
  /** Undefined if the call accepts no more events at present, or if the watch has ended. */
  group: WatchGroup | undefined;
  /** The next change to send, for a watch without a group. */
  next: Revision;
  /** Events that the call has not received yet, in order. */
  #events: WatchEvent[] = [];
  #bytes = 0;
  /** The number of those events that belong to earlier revisions than the last one. */
  #earlierEvents = 0;
  /** The call has already received a part of the present revision. */
  #isInParts = false;
  /** Whether the call has received no events since the end of the last progress interval. */
  isIdle = true;

  constructor(target: WatchTarget, call: WatchCall) {
    this.target = target;
    this.call = call;
    this.next = { main: target.start, sub: 0 };
  }

  /** The call has received every change up to this revision. The watch holds only events of the next one. */
  get sentThrough(): number {
    return (this.group?.next ?? this.next).main - 1;
  }

  /** The first revision that progress may contain. A watch reports nothing before its start (D5). */
  get progressFrom(): number {
    return this.target.progressFrom ?? this.target.start - 1;
  }

  /** The size of the events that the call has not received yet. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the watch holds events of this revision. */
  isGathering(revision: number): boolean {
    return Number(this.#events.at(-1)?.keyValue.modRevision) === revision;
  }

  get isInParts(): boolean {
    return this.#isInParts;
  }

  /**
   * An output contains complete revisions, unless one is larger than the call accepts at once. Returns false, without
   * the event, if the watch must wait for the memory for this revision.
   */
  gather(event: WatchEvent, messageMaxBytes: number): boolean {
    const revision = Number(event.keyValue.modRevision);
    if (!this.isGathering(revision)) this.#earlierEvents = this.#events.length;
    if (this.#bytes + event.bytes > messageMaxBytes) this.handEarlier();
    const neededBytes = this.#bytes + event.bytes;
    if (this.#bytes > 0 && neededBytes > this.call.revisionMaxBytes) {
      if (!this.#isInParts && !this.call.claimMemory(this, revision)) return false;
      if (neededBytes > this.call.revisionMaxBytes) this.hand(true);
    }
    this.#events.push(event);
    this.#bytes += event.bytes;
    this.call.reserve(event.bytes);
    return true;
  }

  /**
   * Called if the call has no space for this change. The watch later continues from here, or reads the whole revision
   * again.
   */
  stopAt({ main, sub }: Revision): void {
    const isInRevision = this.isGathering(main);
    const isToBeWhole = isInRevision && this.call.hasWholeRevisions;
    if (isToBeWhole) this.handEarlier();
    const readsAgain = isToBeWhole && !this.#isInParts;
    if (readsAgain) this.drop();
    else this.hand(isInRevision);
    this.next = { main, sub: readsAgain ? 0 : sub };
  }

  /** Passes on the events before the last revision. */
  handEarlier(): void {
    if (this.#earlierEvents === 0) return;
    const rest = this.#events.splice(this.#earlierEvents);
    this.hand(false);
    this.#events = rest;
    this.#bytes = bytesOf(rest);
  }

  /** `partial`: more events of the last revision follow. */
  hand(partial: boolean): void {
    const events = this.#events;
    if (events.length > 0) {
      const revision = Number(events.at(-1)!.keyValue.modRevision);
      const { id } = this.target;
      this.call.push({ type: "events", id, revision, events, partial, bytes: bytesOf(events) });
      this.isIdle = false;
      this.#isInParts = partial;
    }
    this.#clear();
  }

  /** Discards the events that the call has not received yet. */
  drop(): void {
    this.call.reserve(-this.#bytes);
    this.#clear();
  }

  #clear(): void {
    this.#events = [];
    this.#bytes = 0;
    this.#earlierEvents = 0;
  }
}

function bytesOf(events: readonly WatchEvent[]): number {
  return events.reduce((sum, { bytes }) => sum + bytes, 0);
}
