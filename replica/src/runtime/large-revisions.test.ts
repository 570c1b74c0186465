import { beforeEach, expect, test } from "vitest";
import { anyPut } from "./lone-member-harness.ts";
import { collect, DeskHarness } from "./watch-desk-harness.ts";

const keys = 200;
const everything = { start: Buffer.alloc(0), end: Buffer.alloc(0) };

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

function openIdle(count: number): void {
  for (let i = 0; i < count; i += 1)
    harness.desk.open({ targets: [], progressIntervalMs: undefined, isInteractive: true });
}

/** The outputs of a new stream that watches deletes. */
function watchDeletes(start?: number): string[] {
  const target = { id: 1, range: everything, start, previous: false, puts: false, deletes: true };
  return collect(
    harness.desk.open({ targets: [target], progressIntervalMs: undefined, isInteractive: true }),
  );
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

test("only a limited number of streams exceed their share at once, and the others get parts", async () => {
  const streams = [watchDeletes(), watchDeletes(), watchDeletes(), watchDeletes()];
  deleteKeys();
  await harness.turn();
  expect(streams.map((outputs) => sizesOf(outputs).length > 1).sort()).toEqual([false, false, true, true]);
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
