import { expect, test } from "vitest";
import { bytesFromText, textFromBytes } from "../mvcc/bytes.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import { spanOfRange } from "./range-index.ts";
import type { WatchEvent } from "./watch.ts";
import { WatchCall, type WatchOutput } from "./watch-call.ts";
import { Watches } from "./watches.ts";

const everything = spanOfRange({ start: bytesFromText(""), end: bytesFromText("") });
const plain = { previous: true, puts: true, deletes: true };

function put(store: Store, value: string, key = "k"): void {
  const options = { lease: 0n, previous: false, expectedModRevision: undefined };
  store.put({ key: bytesFromText(key), value: bytesFromText(value), ...options });
}

function deleteRange(store: Store, start: string, end: string): void {
  const range = { start: bytesFromText(start), end: bytesFromText(end) };
  store.delete({ ...range, previous: false, expectedModRevision: undefined });
}

function newCall(): WatchCall {
  return new WatchCall({ maxBytes: () => 1_000_000, messageMaxBytes: 1_000_000, wake: () => {} });
}

function takeAll(watches: Watches, call: WatchCall): WatchOutput[] {
  const outputs: WatchOutput[] = [];
  for (let one = watches.take(call); one !== undefined; one = watches.take(call)) {
    outputs.push(one as WatchOutput);
  }
  return outputs;
}

test("a change reaches watches that are up to date even if it is compacted immediately", () => {
  const store = new Store(new MemoryBackend());
  const watches = new Watches(store, { messageMaxBytes: 1_000_000 });
  const call = newCall();
  put(store, "1");
  watches.add(store, { id: 1, span: everything, start: 3, ...plain }, call);
  put(store, "2");
  put(store, "3");
  store.compact(store.revision);
  watches.step(store, { maxRecords: 100, maxBytes: 100_000 });
  const [, events] = takeAll(watches, call);
  expect(events).toMatchObject({ type: "events", revision: 4 });
  const shown = events?.type === "events" ? events.events : [];
  expect(
    shown.map(({ keyValue, previous }) => [keyValue, previous!].map(({ value }) => textFromBytes(value))),
  ).toEqual([
    ["2", "1"],
    ["3", "2"],
  ]);
});

test("a watch from the compacted revision gets its deletes without the previous values (etcd#19179)", () => {
  const store = new Store(new MemoryBackend());
  for (const key of ["a", "b", "a"]) put(store, "old", key);
  deleteRange(store, "a", "c");
  for (const value of ["1", "2"]) put(store, value, "a");
  store.compact(5n, true);
  const watches = new Watches(store, { messageMaxBytes: 1_000_000 });
  const sentFrom = (start: number): unknown[] => {
    const call = newCall();
    watches.add(store, { id: 1, span: everything, start, ...plain }, call);
    while (watches.isBehind) watches.step(store, { maxRecords: 100, maxBytes: 100_000 });
    return takeAll(watches, call).flatMap<unknown>((output) =>
      output.type === "events" ? output.events.map(show) : output,
    );
  };
  const later = ["6 a=1", "7 a=2 was 1"];
  // The previous values are available until the history is removed.
  expect(sentFrom(5)).toEqual([expect.anything(), "5 a deleted was old", "5 b deleted was old", ...later]);
  // A watch also starts while compaction is in the middle of that revision.
  store.compactStep({ maxRecords: 10, maxBytes: 1000, maxRemovals: 2 });
  expect(sentFrom(5)).toEqual([expect.anything(), "5 a deleted", "5 b deleted was old", ...later]);
  while (store.compactStep({ maxRecords: 10, maxBytes: 1000 }));
  expect(sentFrom(5)).toEqual([expect.anything(), "5 a deleted", "5 b deleted", ...later]);
  expect(sentFrom(4)).toEqual([{ type: "compacted", id: 1, keptFrom: 5 }]);
});

test("a lagging watch ends as compacted if compaction has removed some events of its next revision", () => {
  const store = new Store(new MemoryBackend());
  const watches = new Watches(store, { messageMaxBytes: 1_000_000 });
  for (const key of ["a", "b"]) put(store, "old", key);
  const call = newCall();
  watches.add(store, { id: 1, span: everything, start: 4, ...plain }, call);
  deleteRange(store, "a", "c");
  put(store, "new");
  store.compact(5n, true);
  store.compactStep({ maxRecords: 100, maxBytes: 100_000, maxRemovals: 1 });
  expect(store.changesLeftFrom).toEqual({ main: 4, sub: 1 });
  watches.step(store, { maxRecords: 100, maxBytes: 100_000 });
  expect(takeAll(watches, call)).toEqual([
    { type: "started", id: 1, start: 4 },
    { type: "compacted", id: 1, keptFrom: 5 },
  ]);
});

function show({ keyValue, previous }: WatchEvent): string {
  const { key, value, modRevision, version } = keyValue;
  const change = version === 0n ? " deleted" : `=${textFromBytes(value)}`;
  return `${modRevision} ${textFromBytes(key)}${change}${previous ? ` was ${textFromBytes(previous.value)}` : ""}`;
}

test("watches that start at different revisions read the history together after they meet", () => {
  const store = new Store(new MemoryBackend());
  const revisions = 2000;
  for (let i = 0; i < revisions; i++) put(store, "x");
  let visited = 0;
  const counted = {
    get revision() {
      return store.revision;
    },
    changesKeptFrom: store.changesKeptFrom,
    changesLeftFrom: store.changesLeftFrom,
    before: store.before.bind(store),
    visitChanges: ((from, visit) =>
      store.visitChanges(from, (main, sub, record) => {
        visited++;
        return visit(main, sub, record);
      })) satisfies Store["visitChanges"],
  };
  const watches = new Watches(counted, { messageMaxBytes: 1_000_000 });
  const calls = Array.from({ length: 100 }, (_, at) => {
    const call = newCall();
    watches.add(counted, { id: 1, span: everything, start: 2 + at, ...plain }, call);
    return call;
  });
  while (watches.isBehind) {
    watches.step(counted, { maxRecords: 1000, maxBytes: 1_000_000 });
    for (const call of calls) takeAll(watches, call);
  }
  // Separate reads would visit almost 200,000 changes.
  expect(visited).toBeLessThan(10_000);
});
