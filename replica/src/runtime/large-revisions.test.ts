import { beforeEach, describe, expect, test } from "vitest";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import type { WatchRequestTarget, WatchStream } from "./replica-api.ts";
import { collect, DeskHarness } from "./watch-desk-harness.ts";

const keys = 200;
const everything = { start: Buffer.alloc(0), end: Buffer.alloc(0) };
const deletes = { id: 1, range: everything, start: undefined, previous: false, puts: false, deletes: true };

let harness: DeskHarness;
beforeEach(() => {
  // The delete of all keys has about 50,000 bytes. With three streams it exceeds the share of each.
  harness = new DeskHarness({
    watchStepMaxRecords: keys / 2,
    watchMessageMaxBytes: 1_000,
    watchStreamMaxBytes: 1_000,
    watchRevisionMaxBytes: 100_000,
    watchRevisionsMaxBytes: 100_000,
    watchLargeStreamsMax: 2,
  });
  for (let i = 0; i < keys; i += 1) harness.store.put({ ...anyPut(), key: Buffer.from(`k${i}`) });
});

function deleteKeys(): void {
  harness.store.delete({ ...everything, previous: false, expectedModRevision: undefined });
}

function open(targets: readonly WatchRequestTarget[]): WatchStream {
  return harness.desk.open({ targets, progressIntervalMs: undefined, isInteractive: true });
}

function openIdle(count: number): void {
  for (let i = 0; i < count; i += 1) open([]);
}

/** The outputs of a new stream that watches deletes. */
function watchDeletes(start?: number): string[] {
  return collect(open([{ ...deletes, start }]));
}

/** The number of events in each output with events. */
function sizesOf(outputs: readonly string[]): number[] {
  return outputs.map((output) => output.split("=").length - 1).filter((size) => size > 0);
}

test("a large revision arrives in one output, although many other streams are open", async () => {
  openIdle(100);
  const outputs = watchDeletes();
  deleteKeys();
  await harness.turn();
  expect(sizesOf(outputs)).toEqual([keys]);
});

test("each stream gets a large revision in one output, although only a few may exceed their share at once", async () => {
  const streams = Array.from({ length: 7 }, () => watchDeletes());
  deleteKeys();
  await harness.turn();
  expect(streams.map(sizesOf)).toEqual(streams.map(() => [keys]));
});

test("each watch of a stream gets a large revision in one output", async () => {
  const targets = [1, 2, 3].map((id) => ({ ...deletes, id }));
  const streams = Array.from({ length: 5 }, () => collect(open(targets)));
  deleteKeys();
  await harness.turn();
  expect(streams.map(sizesOf)).toEqual(streams.map(() => [keys, keys, keys]));
});

describe("while callers that don't read hold all memory for large revisions", () => {
  let stalled: WatchStream[];
  let outputs: string[];

  beforeEach(async () => {
    openIdle(100);
    stalled = [open([deletes]), open([deletes])];
    deleteKeys();
    await harness.turn();
    outputs = watchDeletes(keys + 2);
    await harness.turn();
  });

  test("another stream waits, and gets the revision in parts after a limited time", async () => {
    expect(sizesOf(outputs)).toEqual([]);
    await harness.clock.idle(limits.watchLargeStallMaxMs);
    expect(sizesOf(outputs).length).toBeGreaterThan(1);
    expect(sizesOf(outputs).reduce((sum, size) => sum + size, 0)).toBe(keys);
  });

  test.each<[string, (stream: WatchStream) => unknown]>([
    ["reads", collect],
    ["closes its stream", (stream) => stream.close()],
    ["cancels its watch", (stream) => stream.cancel(deletes.id)],
  ])("another stream gets the revision in one output when one of them %s", async (_, act) => {
    act(stalled[0]!);
    await harness.turn();
    expect(sizesOf(outputs)).toEqual([keys]);
  });

  test("a watch that waits for the memory counts as waiting", () => {
    expect(harness.desk.reading().waiting).toBe(1);
  });

  test("a waiting watch that is cancelled takes no memory from later ones", async () => {
    const waiting = open([{ ...deletes, start: keys + 2 }]);
    await harness.turn();
    const later = watchDeletes(keys + 2);
    await harness.turn();
    waiting.cancel(deletes.id);
    stalled[0]!.close();
    await harness.turn();
    expect(sizesOf(later)).toEqual([keys]);
  });
});

describe("while callers have taken a large revision and can't send it", () => {
  let stalled: WatchStream[];
  /** The number of events in the first output of each of those callers. */
  let sizes: number[];

  async function takeFirstEvents(stream: WatchStream): Promise<void> {
    let output = await stream.next();
    while (output !== undefined && output.type !== "events") output = await stream.next();
    if (output !== undefined) sizes.push(output.events.length);
  }

  beforeEach(async () => {
    sizes = [];
    stalled = Array.from({ length: 20 }, () => open([deletes]));
    for (const stream of stalled) void takeFirstEvents(stream);
    deleteKeys();
    await harness.turn();
  });

  test("only a limited number of them hold all of it", async () => {
    await harness.clock.idle(limits.watchLargeStallMaxMs);
    expect(sizes).toHaveLength(stalled.length);
    expect(sizes.filter((size) => size === keys)).toHaveLength(5);
  });

  test.each<[string, (stream: WatchStream) => unknown]>([
    ["has sent it", (stream) => stream.next()],
    ["closes its stream", (stream) => stream.close()],
  ])("another stream gets it when one of them %s", async (_, act) => {
    const before = sizes.length;
    act(stalled[0]!);
    await harness.turn();
    expect(sizes.slice(before)).toEqual([keys]);
  });
});

test("another stream may exceed its share when the earlier ones have taken their revisions", async () => {
  openIdle(100);
  watchDeletes();
  watchDeletes();
  deleteKeys();
  await harness.turn();
  const outputs = watchDeletes(keys + 2);
  await harness.turn();
  expect(sizesOf(outputs)).toEqual([keys]);
});

test("a watch gets all of a large revision although new streams shrink its share while the revision is read", async () => {
  const outputs = watchDeletes();
  await harness.turn();
  deleteKeys();
  harness.desk.turnEnded();
  harness.clock.soon(() => openIdle(100));
  await harness.clock.settle();
  expect(sizesOf(outputs).reduce((sum, size) => sum + size, 0)).toBe(keys);
});
