import { assert } from "../assert.ts";
import type { Revision } from "../mvcc/history.ts";
import { keyValueOf } from "../mvcc/history-records.ts";
import { decodeEvent, type EventRecord, eventKeyText } from "../mvcc/records.ts";
import { type StepBudget, StepMeter } from "../mvcc/step-budget.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyValue } from "../mvcc/types.ts";
import { EventCopies } from "./event-copies.ts";
import { Watch, type WatchEvent, type WatchTarget } from "./watch.ts";
import type { WatchCall, WatchNote, WatchOutput } from "./watch-call.ts";
import { WatchGroup } from "./watch-group.ts";

/** The approximate size of an event in memory, without its keys and values. */
const EVENT_OVERHEAD_BYTES = 200;

export interface WatchesOptions {
  /** The maximum size of the events in a message. A single event may be larger. */
  readonly messageMaxBytes: number;
}

/**
 * The part of the store that watches read. Between two calls another store may replace it, when a snapshot was
 * installed.
 */
export type WatchedStore = Pick<
  Store,
  "revision" | "changesKeptFrom" | "changesLeftFrom" | "visitChanges" | "before"
>;

interface StoredEvent extends Revision {
  readonly record: Uint8Array;
}

/**
 * The watches of a member. Each is a cursor into the history of the store, which is the only source of events.
 * Therefore no event is missed or sent twice, however a watch reached its position (D1 to D5).
 *
 * Watches at the same position form a group, which reads in limited steps. The largest group is usually the one that is
 * up to date. Groups that reach the same position are merged. A watch leaves its group if its caller accepts no more
 * events, and continues later from its position.
 */
export class Watches {
  readonly #options: WatchesOptions;
  readonly #copies = new EventCopies();
  /** By the next revision, if the group is at its beginning. A group within a revision is not in this map. */
  readonly #groups = new Map<number, WatchGroup>();
  /** Groups that were up to date before the newest changes. They are read first. */
  readonly #fresh = new Set<WatchGroup>();
  /** Groups that read older history, in turn. */
  readonly #behind = new Set<WatchGroup>();
  /** The newest revision for which groups with new changes were determined. */
  #seen: number;
  #size = 0;

  constructor(store: WatchedStore, options: WatchesOptions) {
    this.#options = options;
    this.#seen = Number(store.revision);
  }

  get size(): number {
    return this.#size;
  }

  /** Whether any group has changes to read. */
  get isBehind(): boolean {
    return this.#fresh.size > 0 || this.#behind.size > 0;
  }

  /** Informs the call that the watch has started, or that it can't start. */
  add(store: WatchedStore, target: WatchTarget, call: WatchCall): void {
    const { id, start } = target;
    if (start < store.changesKeptFrom) {
      call.push({ type: "compacted", id, keptFrom: store.changesKeptFrom });
      return;
    }
    assert(!call.watches.has(id), "the ids of a call's watches differ");
    const watch = new Watch(target, call);
    call.watches.set(id, watch);
    this.#size++;
    call.push({ type: "started", id, start });
    this.#place(watch);
  }

  /** Ends all watches of a call. */
  remove(call: WatchCall): void {
    for (const watch of call.watches.values()) this.#remove(watch);
  }

  /**
   * Ends a watch and discards the outputs that its caller has not taken. Returns false if the watch does not exist, or
   * if the caller already knows of its end.
   */
  cancel(call: WatchCall, id: number): boolean {
    const watch = call.watches.get(id);
    if (watch !== undefined) {
      this.#remove(watch);
      watch.drop();
    }
    const isUntaken = call.drop(id);
    this.#resume(call);
    return watch !== undefined || isUntaken;
  }

  #remove(watch: Watch): void {
    const { group, call } = watch;
    group?.remove(watch);
    if (group?.watches.size === 0) this.#leave(group);
    call.watches.delete(watch.target.id);
    call.parked.delete(watch);
    call.claiming.delete(watch);
    this.#size--;
  }

  /** The next output. Watches that waited for space continue when the caller has taken enough. */
  take(call: WatchCall): WatchOutput | WatchNote | undefined {
    const output = call.take();
    this.#resume(call);
    return output;
  }

  /** Watches that waited for the memory for a large revision read it again, as soon as their call has space. */
  retryClaims(call: WatchCall): void {
    for (const watch of call.claiming) call.parked.add(watch);
    call.claiming.clear();
    this.#resume(call);
  }

  #resume(call: WatchCall): void {
    for (const watch of call.resume()) this.#place(watch);
  }

  /**
   * The revision up to which every watch of the call has been sent every change. Undefined if all of them wait for
   * their start, because nothing is reported before it (D5).
   */
  sentThrough(call: WatchCall): number | undefined {
    let through = this.#seen;
    for (const watch of call.watches.values()) through = Math.min(through, watch.sentThrough);
    for (const watch of call.watches.values()) if (watch.progressFrom <= through) return through;
    return undefined;
  }

  /**
   * The newest revision, if every watch of the call has been sent every change up to it, and none waits for its start.
   */
  caughtUpThrough(call: WatchCall): number | undefined {
    const newest = this.#seen;
    const isLate = (watch: Watch): boolean => watch.sentThrough < newest || watch.progressFrom > newest;
    const { late, watches } = call;
    if (late !== undefined && watches.get(late.target.id) === late && isLate(late)) return undefined;
    call.late = undefined;
    for (const watch of watches.values()) {
      if (!isLate(watch)) continue;
      call.late = watch;
      return undefined;
    }
    return watches.size === 0 ? undefined : newest;
  }

  /**
   * Called at the end of an interval. Reports the progress of each watch that requested it and got no events in the
   * interval.
   */
  reportIdle(call: WatchCall): void {
    const idle: Watch[] = [];
    for (const watch of call.watches.values()) {
      const { target, isIdle, progressFrom, sentThrough } = watch;
      if (target.progress && isIdle && progressFrom <= sentThrough) idle.push(watch);
      watch.isIdle = true;
    }
    if (idle.length > 0) call.pushProgressOf(idle);
  }

  /** Determines the groups with new changes. */
  follow(store: WatchedStore): void {
    const from = this.#seen + 1;
    const revision = Number(store.revision);
    if (revision < from) return;
    this.#seen = revision;
    if (revision - from < this.#groups.size) {
      for (let main = from; main <= revision; main++) {
        const group = this.#groups.get(main);
        if (group !== undefined) this.#fresh.add(group);
      }
      return;
    }
    for (const [main, group] of this.#groups) if (main >= from && main <= revision) this.#fresh.add(group);
  }

  /** Reads a part of the history for the groups that were up to date, and for one of the others. */
  step(store: WatchedStore, budget: StepBudget): void {
    this.follow(store);
    // With a time limit, one watch that reads previous values from the disk would let a compaction overtake its whole group.
    const meter = new StepMeter({ ...budget, time: undefined });
    for (const group of this.#fresh) {
      if (meter.spent) break;
      this.#read(store, group, meter);
    }
    for (const group of this.#behind) {
      this.#read(store, group, new StepMeter(budget));
      break;
    }
  }

  #place(watch: Watch): void {
    const { next } = watch;
    const present = next.sub === 0 ? this.#groups.get(next.main) : undefined;
    const group = present ?? new WatchGroup(next);
    group.add(watch);
    if (present === undefined) this.#enter(group, false);
  }

  /** Adds the group at its position, or merges it with the group that is already there. */
  #enter(group: WatchGroup, isFresh: boolean): void {
    const { main, sub } = group.next;
    const merged = sub === 0 ? this.#mergeAt(main, group) : { group, isFresh: false };
    if (merged.group.watches.size === 0) return;
    if (sub === 0) this.#groups.set(main, merged.group);
    if (main > this.#seen) return;
    if (isFresh || merged.isFresh) this.#fresh.add(merged.group);
    else this.#behind.add(merged.group);
  }

  #leave(group: WatchGroup): boolean {
    if (group.next.sub === 0) this.#groups.delete(group.next.main);
    this.#behind.delete(group);
    return this.#fresh.delete(group);
  }

  /** Merges the smaller group into the larger one. */
  #mergeAt(main: number, group: WatchGroup): { readonly group: WatchGroup; readonly isFresh: boolean } {
    const other = this.#groups.get(main);
    if (other === undefined) return { group, isFresh: false };
    const isFresh = this.#leave(other);
    const [large, small] = other.watches.size > group.watches.size ? [other, group] : [group, other];
    large.absorb(small);
    return { group: large, isFresh };
  }

  #read(store: WatchedStore, reader: WatchGroup, meter: StepMeter): void {
    let isFresh = this.#leave(reader);
    const from = reader.next;
    if (isBefore(from, store.changesLeftFrom)) {
      this.#endCompacted(store, reader);
      return;
    }
    let group = reader;
    let main = from.main;
    let next: Revision = { main: this.#seen + 1, sub: 0 };
    store.visitChanges(from, (atMain, sub, record) => {
      if (atMain !== main) {
        const merged = this.#mergeAt(atMain, group);
        group = merged.group;
        isFresh ||= merged.isFresh;
        main = atMain;
      }
      if (meter.spent || group.watches.size === 0) {
        next = { main: atMain, sub };
        return false;
      }
      meter.spend(record.length);
      this.#deliver(store, group, { main: atMain, sub, record }, meter);
      return true;
    });
    group.next = next;
    group.hand(next.sub > 0 ? next.main : 0);
    this.#enter(group, isFresh);
  }

  #endCompacted(store: WatchedStore, group: WatchGroup): void {
    for (const watch of group.watches) {
      const { call, target } = watch;
      if (call.hasWholeRevisions) watch.drop();
      else watch.hand(true);
      call.push({ type: "compacted", id: target.id, keptFrom: store.changesKeptFrom });
      call.watches.delete(target.id);
      watch.group = undefined;
      this.#size--;
    }
  }

  #deliver(
    store: WatchedStore,
    group: WatchGroup,
    { main, sub, record }: StoredEvent,
    meter: StepMeter,
  ): void {
    const { messageMaxBytes } = this.#options;
    let event: EventRecord | undefined;
    let plain: WatchEvent | undefined;
    let full: WatchEvent | undefined;
    let stopped: Watch[] | undefined;
    const stop = (watch: Watch, waiting: Set<Watch>): void => {
      watch.stopAt({ main, sub });
      waiting.add(watch);
      stopped ??= [];
      stopped.push(watch);
    };
    // No watch matches most events, so only the key is decoded first.
    group.index.match(eventKeyText(record), (watch) => {
      const { target, call } = watch;
      event ??= decodeEvent(main, sub, record);
      const { state, key, value } = event;
      if (state.deleted ? !target.deletes : !target.puts) return;
      meter.spend(0);
      if (!call.hasRoom(watch, watch.isGathering(main))) {
        stop(watch, call.parked);
        return;
      }
      plain ??= plainEvent(this.#copies.of(keyValueOf(state, key, value)));
      if (target.previous) full ??= withPrevious(plain, store.before(event), this.#copies);
      if (watch.gather(target.previous ? full! : plain, messageMaxBytes)) group.gathering.add(watch);
      else stop(watch, call.claiming);
    });
    for (const watch of stopped ?? []) group.remove(watch);
  }
}

function isBefore(a: Revision, b: Revision): boolean {
  return a.main < b.main || (a.main === b.main && a.sub < b.sub);
}

function plainEvent(keyValue: KeyValue): WatchEvent {
  const bytes = EVENT_OVERHEAD_BYTES + keyValue.key.length + keyValue.value.length;
  return { keyValue, previous: undefined, bytes };
}

function withPrevious(event: WatchEvent, previous: KeyValue | undefined, copies: EventCopies): WatchEvent {
  if (previous === undefined) return event;
  const bytes = event.bytes + previous.key.length + previous.value.length;
  return { keyValue: event.keyValue, previous: copies.of(previous), bytes };
}
