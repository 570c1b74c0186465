import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bytesFromText, textFromBytes } from "../mvcc/bytes.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import type { KeyRange, KeyValue } from "../mvcc/types.ts";
import { spanOfRange } from "./range-index.ts";
import type { WatchTarget } from "./watch.ts";
import { WatchCall, type WatchOutput } from "./watch-call.ts";
import { Watches } from "./watches.ts";

const MESSAGE_MAX_BYTES = 450;
const CALL_MAX_BYTES = 900;
/** For a call that needs complete revisions. */
const REVISION_MAX_BYTES = 900;
const EVENT_MAX_BYTES = 215;

/** What happens to a watch that needs more memory for a revision than its call has. */
type ClaimAnswer = "wait" | "grant" | "split";

const keys = ["a", "a\0", "b", "bb", "c"] as const;
const key = fc.constantFrom(...keys);
const range = fc.record({
  start: fc.oneof(fc.constant(""), key),
  end: fc.option(fc.oneof(fc.constant(""), key)),
});

const target = fc.record({
  range,
  /** The distance of the start from the newest revision. Null: the watch starts with new changes. */
  offset: fc.option(fc.integer({ min: -12, max: 4 }), { freq: 3 }),
  previous: fc.boolean(),
  filter: fc.constantFrom("none", "none", "puts", "deletes"),
});

const step = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({ do: fc.constant("put" as const), keys: fc.uniqueArray(key, { minLength: 1 }) }),
  },
  { weight: 4, arbitrary: fc.record({ do: fc.constant("delete" as const), range, steps: fc.nat(3) }) },
  {
    weight: 2,
    arbitrary: fc.record({ do: fc.constant("compact" as const), back: fc.nat(6), keeps: fc.boolean() }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constant("remove compacted" as const),
      records: fc.integer({ min: 1, max: 9 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant("flush" as const) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("install" as const) }) },
  {
    weight: 3,
    arbitrary: fc.record({
      do: fc.constant("open" as const),
      targets: fc.array(target, { minLength: 1, maxLength: 4 }),
      isInteractive: fc.boolean(),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant("add" as const), call: fc.nat(5), target }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant("cancel" as const), call: fc.nat(5), id: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("close" as const), call: fc.nat(5) }) },
  {
    weight: 10,
    arbitrary: fc.record({ do: fc.constant("read" as const), records: fc.integer({ min: 1, max: 6 }) }),
  },
  {
    weight: 10,
    arbitrary: fc.record({
      do: fc.constant("take" as const),
      call: fc.nat(5),
      outputs: fc.integer({ min: 1, max: 5 }),
    }),
  },
  { weight: 3, arbitrary: fc.record({ do: fc.constant("progress" as const), call: fc.nat(5) }) },
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constant("share" as const), share: fc.constantFrom(0.1, 0.3, 1) }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant("answer claims" as const),
      call: fc.nat(5),
      answer: fc.constantFrom<ClaimAnswer>("wait", "grant", "split"),
    }),
  },
);

type Target = typeof target extends fc.Arbitrary<infer T> ? T : never;
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

interface Change {
  readonly revision: number;
  readonly key: string;
  /** Undefined if the key was deleted. */
  readonly value: string | undefined;
  readonly previous: string | undefined;
}

function isWithin(
  key: string,
  { start, end }: { readonly start: string; readonly end: string | null },
): boolean {
  return end === null ? key === start : key >= start && (end === "" || key < end);
}

function rangeOf({ start, end }: { readonly start: string; readonly end: string | null }): KeyRange {
  return { start: bytesFromText(start), end: end === null ? undefined : bytesFromText(end) };
}

/** A watch from its caller's perspective. It checks the guarantees at each output. */
class Caller {
  readonly call: WatchCall;
  readonly watches = new Map<
    number,
    {
      readonly start: number;
      /** Progress must not contain an earlier revision. */
      readonly progressFrom: number;
      readonly wants: (change: Change) => boolean;
      readonly previous: boolean;
      /** Whether its start was compacted when it was opened. */
      readonly isCompacted: boolean;
      seen: number;
      open: number;
      state: "new" | "started" | "ended";
    }
  >();

  readonly isInteractive: boolean;
  /** The watch whose last output was a part of a revision. */
  #partOf: number | undefined;
  /** A caller that has found no output asks again only after it was woken. */
  isAsleep = false;
  /** The lowest limit for a revision that the call has had after a claim. */
  #leastRevisionBytes = REVISION_MAX_BYTES;
  claimAnswer: ClaimAnswer = "wait";
  /** Whether the call has the whole limit for a revision, whatever its share is. */
  isGranted = false;

  /** `share` returns the fraction of its limits that the call has at present. */
  constructor(isInteractive: boolean, share: () => number) {
    this.isInteractive = isInteractive;
    const revisionMaxBytes = (): number =>
      this.isGranted ? REVISION_MAX_BYTES : Math.max(MESSAGE_MAX_BYTES, share() * REVISION_MAX_BYTES);
    const claimMemory = (): boolean => {
      if (this.claimAnswer === "wait") return false;
      this.isGranted = this.claimAnswer === "grant";
      this.#leastRevisionBytes = Math.min(this.#leastRevisionBytes, revisionMaxBytes());
      return true;
    };
    this.call = new WatchCall({
      maxBytes: () => share() * CALL_MAX_BYTES,
      messageMaxBytes: MESSAGE_MAX_BYTES,
      ...(isInteractive && { revisionMaxBytes, claimMemory }),
      wake: () => {
        this.isAsleep = false;
      },
    });
  }

  cancelled(id: number): void {
    this.watches.delete(id);
    this.isAsleep = false;
    if (this.#partOf === id) this.#partOf = undefined;
  }

  /** Whether the caller has not taken its end yet. */
  isKnown(id: number): boolean {
    return (this.watches.get(id)?.state ?? "ended") !== "ended";
  }

  isAllSent(changes: readonly Change[]): boolean {
    return [...this.watches.values()].every(
      (watch) =>
        watch.state === "ended" || (watch.open === 0 && watch.seen === changes.filter(watch.wants).length),
    );
  }

  receive(output: WatchOutput, changes: readonly Change[], store: Store): void {
    if (this.#partOf !== undefined) expect(output.id).toBe(this.#partOf);
    this.#partOf = this.isInteractive && output.type === "events" && output.partial ? output.id : undefined;
    if (output.type === "progress") {
      this.#progressed(output, changes);
      return;
    }
    const watch = this.watches.get(output.id)!;
    if (output.type === "started") {
      expect([watch.state, watch.isCompacted]).toEqual(["new", false]);
      expect(output.start).toBe(watch.start);
      watch.state = "started";
      return;
    }
    if (output.type === "compacted") {
      expect(watch.state).not.toBe("ended");
      const reached = changes.filter(watch.wants)[watch.seen - 1]?.revision ?? watch.start;
      expect(reached).toBeLessThan(store.changesKeptFrom);
      watch.state = "ended";
      return;
    }
    expect(watch.state).toBe("started");
    const wanted = changes.filter(watch.wants);
    for (const { keyValue, previous } of output.events) {
      const change = wanted[watch.seen++];
      // Checks that the events are ordered, unique and complete, and that none is from before the start.
      expect(shown(keyValue)).toEqual(
        change && { revision: change.revision, key: change.key, value: change.value },
      );
      if (watch.open !== 0) expect(change!.revision).toBe(watch.open);
      watch.open = 0;
      const isKept = change!.revision - 1 >= Number(store.compactedRevision);
      if (!watch.previous) expect(previous).toBeUndefined();
      else if (isKept || previous !== undefined)
        expect(previous && textFromBytes(previous.value)).toBe(change!.previous);
    }
    // Checks that revisions are complete.
    const last = wanted[watch.seen - 1]!.revision;
    expect(output.revision).toBe(last);
    const sameRevision = wanted.filter(({ revision }) => revision === last);
    if (this.isInteractive && output.partial)
      expect(sameRevision.length * EVENT_MAX_BYTES).toBeGreaterThan(this.#leastRevisionBytes);
    if (!output.partial) expect(wanted[watch.seen]?.revision).not.toBe(last);
    watch.open = output.partial ? last : 0;
  }

  #progressed(
    { id, revision }: Extract<WatchOutput, { type: "progress" }>,
    changes: readonly Change[],
  ): void {
    const started = [...this.watches].filter(([_, { state }]) => state === "started");
    const watches = started.filter(([one]) => id === undefined || id === one).map(([_, watch]) => watch);
    const isNamed = ({ progressFrom }: { readonly progressFrom: number }): boolean =>
      progressFrom <= revision;
    expect(this.isInteractive ? watches.every(isNamed) : watches.some(isNamed)).toBe(true);
    for (const watch of watches) {
      const through = changes.filter((change) => watch.wants(change) && change.revision <= revision);
      expect(watch.seen).toBeGreaterThanOrEqual(through.length);
    }
  }
}

function shown({ key, value, modRevision, version }: KeyValue) {
  return {
    revision: Number(modRevision),
    key: textFromBytes(key),
    value: version === 0n ? undefined : textFromBytes(value),
  };
}

class World {
  #backend = new MemoryBackend();
  store = new Store(this.#backend);
  readonly changes: Change[] = [];
  readonly #now = new Map<string, string>();
  readonly watches = new Watches(this.store, { messageMaxBytes: MESSAGE_MAX_BYTES });
  readonly callers: Caller[] = [];
  /** The limits of a call shrink when other streams open. */
  #share = 1;

  run(step: Step): void {
    switch (step.do) {
      case "put":
        this.#put(step.keys);
        break;
      case "delete":
        this.#delete(step.range, step.steps);
        break;
      case "compact": {
        const revision = this.store.revision - BigInt(step.back);
        if (revision >= 1n) this.store.compact(revision, step.keeps);
        break;
      }
      case "remove compacted":
        this.store.compactStep({ maxRecords: step.records, maxBytes: 1000 });
        break;
      case "flush":
        this.#flush();
        break;
      case "install":
        // The store of another member: with the same history, and without compacted changes.
        while (this.store.compactStep({ maxRecords: 10, maxBytes: 1000 }));
        this.#flush();
        this.#backend = this.#backend.fork();
        this.store = new Store(this.#backend);
        break;
      case "open":
        this.#open(step.targets, step.isInteractive);
        break;
      case "read":
        this.watches.step(this.store, { maxRecords: step.records, maxBytes: 10_000 });
        break;
      case "share":
        this.#share = step.share;
        break;
      default:
        this.#runCaller(step);
    }
  }

  #runCaller(step: Extract<Step, { readonly call: number }>): void {
    const caller = this.callers[step.call % Math.max(1, this.callers.length)];
    if (caller === undefined) return;
    if (!caller.isInteractive && (step.do === "add" || step.do === "cancel")) return;
    switch (step.do) {
      case "take":
        this.take(caller, step.outputs);
        break;
      case "close":
        this.watches.remove(caller.call);
        this.callers.splice(this.callers.indexOf(caller), 1);
        break;
      case "add": {
        const id = [0, 1, 2, 3].find((id) => !caller.watches.has(id));
        if (id !== undefined) this.#add(caller, id, step.target);
        break;
      }
      case "cancel":
        expect(this.watches.cancel(caller.call, step.id)).toBe(caller.isKnown(step.id));
        caller.cancelled(step.id);
        break;
      case "answer claims":
        this.#answerClaims(caller, step.answer);
        break;
      case "progress":
        this.#report(caller);
    }
  }

  #answerClaims(caller: Caller, answer: ClaimAnswer): void {
    caller.claimAnswer = answer;
    caller.isGranted = false;
    this.watches.retryClaims(caller.call);
  }

  #report({ call, isInteractive }: Caller): void {
    if (isInteractive) this.watches.reportIdle(call);
    const revision = isInteractive ? this.watches.caughtUpThrough(call) : this.watches.sentThrough(call);
    if (revision !== undefined) call.pushProgress(revision);
  }

  /** Returns false if there were fewer outputs. */
  take(caller: Caller, outputs: number): boolean {
    for (let i = 0; i < outputs; i++) {
      const output = caller.isAsleep ? undefined : this.watches.take(caller.call);
      caller.isAsleep = output === undefined;
      if (output === undefined) return false;
      caller.receive(output as WatchOutput, this.changes, this.store);
    }
    return true;
  }

  #put(keys: readonly string[]): void {
    const revision = Number(this.store.revision) + 1;
    this.store.openRevision();
    for (const key of keys) {
      const value = `${revision}`;
      const plain = { lease: 0n, previous: false, expectedModRevision: undefined };
      this.store.put({ key: bytesFromText(key), value: bytesFromText(value), ...plain });
      this.changes.push({ revision, key, value, previous: this.#now.get(key) });
      this.#now.set(key, value);
    }
    this.store.closeRevision();
  }

  /** Deletes one key at a time, while watches are read and data is flushed. */
  #delete(range: { readonly start: string; readonly end: string | null }, steps: number): void {
    const revision = Number(this.store.revision) + 1;
    const victims = [...this.#now.keys()].filter((key) => isWithin(key, range)).sort();
    if (victims.length === 0) return;
    for (let i = 0; i < steps; i++) {
      this.store.openRevision();
      this.store.deleteFirst(rangeOf(range), 1);
      this.store.hideOpenRevision();
      this.watches.step(this.store, { maxRecords: 5, maxBytes: 1000 });
      if (i === 1) this.#flush();
    }
    this.store.openRevision();
    this.store.deleteFirst(rangeOf(range), 100);
    this.store.closeRevision();
    for (const key of victims) {
      this.changes.push({ revision, key, value: undefined, previous: this.#now.get(key) });
      this.#now.delete(key);
    }
  }

  #flush(): void {
    this.#backend.write(this.store.freeze().writes);
    this.store.release();
  }

  #open(targets: readonly Target[], isInteractive: boolean): void {
    const caller = new Caller(isInteractive, () => this.#share);
    this.callers.push(caller);
    targets.forEach((target, id) => void this.#add(caller, id, target));
  }

  #add(
    { call, watches, isInteractive }: Caller,
    id: number,
    { range, offset, previous, filter }: Target,
  ): void {
    const newest = Number(this.store.revision);
    const start = offset === null ? newest + 1 : Math.max(1, newest + offset);
    const progressFrom = isInteractive && offset !== null ? start : start - 1;
    const wanted: WatchTarget = {
      id,
      span: spanOfRange(rangeOf(range)),
      start,
      previous,
      puts: filter !== "deletes",
      deletes: filter !== "puts",
      progress: true,
      progressFrom,
    };
    const wants = ({ revision, key, value }: Change) =>
      revision >= start && isWithin(key, range) && (value === undefined ? wanted.deletes : wanted.puts);
    const isCompacted = start < this.store.changesKeptFrom;
    watches.set(id, { start, progressFrom, wants, previous, isCompacted, seen: 0, open: 0, state: "new" });
    this.watches.add(this.store, wanted, call);
  }

  /** Lets the readers catch up with all changes. */
  finish(): void {
    for (const caller of this.callers) this.#answerClaims(caller, "grant");
    for (let round = 0; round < 10_000; round++) {
      this.watches.step(this.store, { maxRecords: 3, maxBytes: 10_000 });
      const isMore = this.callers.map((caller) => this.take(caller, 3)).includes(true);
      if (!isMore && !this.watches.isBehind) return;
    }
    throw new Error("the watches did not catch up");
  }
}

test("watches are ordered, unique, complete, complete per revision, resumable and bookmarkable, however slow their callers are (D1 to D5)", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 120, size: "max" }), (steps) => {
      const world = new World();
      for (const step of steps) {
        world.run(step);
        for (const { call, isInteractive } of world.callers) {
          const mostBytes =
            CALL_MAX_BYTES + (isInteractive ? 2 * REVISION_MAX_BYTES : MESSAGE_MAX_BYTES) + 500;
          expect(call.bytes).toBeLessThanOrEqual(mostBytes);
        }
      }
      world.finish();
      for (const caller of world.callers) expect(caller.isAllSent(world.changes)).toBe(true);
      for (const caller of world.callers) world.watches.remove(caller.call);
      expect([world.watches.size, world.watches.isBehind]).toEqual([0, false]);
    }),
    { numRuns: 400 },
  );
});
