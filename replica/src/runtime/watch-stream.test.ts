import { beforeEach, expect, test } from "vitest";
import { anyPut } from "./lone-member-harness.ts";
import type { WatchRequest, WatchRequestTarget, WatchStream } from "./replica-api.ts";
import { collect, DeskHarness } from "./watch-desk-harness.ts";

let harness: DeskHarness;
beforeEach(() => {
  harness = new DeskHarness();
});

function open(request: Partial<WatchRequest> = {}): WatchStream {
  return harness.desk.open({ targets: [], progressIntervalMs: undefined, isInteractive: true, ...request });
}

/** A watch of one key, or of every key. */
function watch(id: number, key?: string, options: Partial<WatchRequestTarget> = {}): WatchRequestTarget {
  const start = Buffer.from(key ?? "");
  const range = { start, end: key === undefined ? Buffer.alloc(0) : undefined };
  return { id, range, start: undefined, previous: false, puts: true, deletes: true, ...options };
}

test("an interactive stream without watches stays open, and other streams end with their last watch", async () => {
  const [waiting, fixed] = [open(), open({ isInteractive: false })];
  const outputs = collect(waiting);
  expect(await fixed.next()).toBeUndefined();
  await harness.put();
  expect(outputs).toEqual([]);
  waiting.add(watch(3));
  await harness.put("a");
  expect(outputs).toEqual(["3 from 3", "3: 3=a"]);
  waiting.cancel(3);
  await harness.put("b");
  waiting.close();
  await harness.turn();
  expect(outputs.slice(2)).toEqual(["the end"]);
});

test("a watch that is added later starts at its own revision, beside the existing ones", async () => {
  const stream = open({ targets: [watch(1, "a")] });
  const outputs = collect(stream);
  await harness.put("a");
  await harness.put("b");
  stream.add(watch(2, "a", { start: 1 }));
  stream.add(watch(3, "b"));
  await harness.clock.settle();
  await harness.put("a");
  await harness.put("b");
  expect(outputs).toEqual([
    "1 from 2",
    "1: 2=a",
    "2 from 1",
    "3 from 4",
    "2: 2=a",
    "1: 4=a",
    "2: 4=a",
    "3: 5=b",
  ]);
});

test("a refused watch changes nothing", async () => {
  const stream = open({ targets: Array.from({ length: 9 }, (_, id) => watch(id, "a")) });
  expect(() => stream.add(watch(3))).toThrow(
    expect.objectContaining({ reason: "invalid-argument", detail: { subject: "id" } }),
  );
  stream.add(watch(9));
  const refusal = { reason: "limit-exceeded", detail: { subject: "watches_per_stream_max", limit: 10 } };
  expect(() => stream.add(watch(10))).toThrow(expect.objectContaining(refusal));
  for (let id = 0; id < 90; id++) open({ targets: [watch(id)] });
  expect(() => open().add(watch(1))).toThrow(
    expect.objectContaining({ detail: { subject: "watches_max", limit: 100 } }),
  );
  expect(harness.desk.reading().open).toBe(100);
  stream.cancel(0);
  stream.add(watch(10));
});

test("nothing of a canceled watch is sent afterwards, and its id can be used again", async () => {
  const stream = open({ targets: [watch(1), watch(2)] });
  await harness.put("a");
  expect([stream.cancel(1), stream.cancel(1), stream.cancel(3)]).toEqual([true, false, false]);
  stream.add(watch(1));
  const outputs = collect(stream);
  await harness.put("b");
  expect(outputs).toEqual(["2 from 2", "2: 2=a", "1 from 3", "2: 3=b", "1: 3=b"]);
});

test("an ended watch can be canceled until its caller has taken the end", async () => {
  for (const key of ["a", "b", "c"]) await harness.put(key);
  harness.store.compact(3n, true);
  const stream = open({ targets: [watch(1, "a", { start: 2 }), watch(2, "a", { start: 2 })] });
  expect(stream.cancel(1)).toBe(true);
  expect(await stream.next()).toEqual({ type: "compacted", id: 2, keptFrom: 3 });
  expect(stream.cancel(2)).toBe(false);
});

test("requested progress is sent after all watches have caught up, and after their events (etcd#15220)", async () => {
  const stream = open({ targets: [watch(1, "a")] });
  harness.store.put({ ...anyPut(), key: Buffer.from("a") });
  stream.requestProgress();
  stream.requestProgress();
  const outputs = collect(stream);
  await harness.clock.settle();
  expect(outputs).toEqual(["1 from 2", "1: 2=a", "progress 2"]);
  await harness.put("b");
  expect(outputs.slice(3)).toEqual([]);
  stream.requestProgress();
  await harness.clock.settle();
  expect(outputs.slice(3)).toEqual(["progress 3"]);
});

test("progress never contains a revision before the requested start of a watch (etcd#20221)", async () => {
  const stream = open({ targets: [watch(1), watch(2, "a", { start: 3 })] });
  stream.requestProgress();
  const outputs = collect(stream);
  await harness.put("b");
  expect(outputs).toEqual(["1 from 2", "2 from 3", "1: 2=b"]);
  await harness.put("b");
  expect(outputs.slice(3)).toEqual(["1: 3=b", "progress 3"]);
});

test("requested progress waits for a leader, and for a watch that reads older changes", async () => {
  for (const key of ["a", "b"]) await harness.put(key);
  const stream = open({ targets: [watch(1)] });
  const outputs = collect(stream);
  harness.isLongCutOff = true;
  stream.requestProgress();
  stream.add(watch(2, "a", { start: 1 }));
  await harness.turn();
  expect(outputs).toEqual(["1 from 4", "2 from 1", "2: 2=a"]);
  harness.isLongCutOff = false;
  await harness.turn();
  expect(outputs.slice(3)).toEqual(["progress 3"]);
});

test("after the only late watch was canceled, requested progress is sent", async () => {
  const stream = open({ targets: [watch(1), watch(2, "a", { start: 9 })] });
  const outputs = collect(stream);
  stream.requestProgress();
  await harness.turn();
  stream.cancel(2);
  await harness.clock.settle();
  expect(outputs).toEqual(["1 from 2", "2 from 9", "progress 1"]);
});

test("a stream without watches does not answer a request for progress", async () => {
  const stream = open();
  stream.requestProgress();
  const outputs = collect(stream);
  stream.add(watch(1));
  await harness.put();
  expect(outputs).toEqual(["1 from 2", "1: 2=k"]);
});

test("a watch with the option `progress` gets it after each interval without events", async () => {
  const { clock } = harness;
  const targets = [watch(1, "a", { progress: true }), watch(2, "b", { progress: true }), watch(3)];
  const outputs = collect(open({ targets: [...targets, watch(4, "a", { progress: true, start: 3 })] }));
  await clock.idle(1000);
  expect(outputs.slice(4)).toEqual(["1 progress 1", "2 progress 1"]);
  await harness.put("b");
  await clock.idle(1000);
  expect(outputs.slice(6)).toEqual(["2: 2=b", "3: 2=b", "1 progress 2"]);
  await harness.put("c");
  await clock.idle(1000);
  expect(outputs.slice(9)).toEqual(["3: 3=c", "1 progress 3", "2 progress 3", "4 progress 3"]);
});

test("a slow caller has at most one progress per watch to take, however long it waits", async () => {
  const stream = open({ targets: [watch(1, "a", { progress: true })] });
  await harness.clock.idle(5000);
  await harness.put("b");
  stream.requestProgress();
  stream.requestProgress();
  const outputs = collect(stream);
  await harness.clock.settle();
  expect(outputs).toEqual(["1 from 2", "1 progress 1", "progress 2"]);
});

test("a stream that needs a leader ends without one, and other streams continue", async () => {
  const [needy, other] = [open({ needsLeader: true }), open()].map(collect);
  await harness.turn();
  expect(needy).toEqual([]);
  harness.isLongCutOff = true;
  await harness.turn();
  expect([needy, other]).toEqual([["no-leader"], []]);
});

test("a stream that has ended ignores requests", async () => {
  const stream = open({ targets: [watch(1)] });
  stream.close();
  stream.add(watch(2));
  stream.requestProgress();
  expect([stream.cancel(1), await stream.next()]).toEqual([false, undefined]);
  expect(harness.desk.reading().open).toBe(0);
});
