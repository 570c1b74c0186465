import { expect, onTestFinished, test, vi } from "vitest";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import type { KeyValue, RangeQuery } from "../mvcc/types.ts";
import { type Clock, systemClock } from "./clock.ts";
import { limits } from "./limits.ts";
import { LongReads } from "./long-reads.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { RangePlaces } from "./range-places.ts";
import { ReadMemory } from "./read-memory.ts";
import { ReadPacer } from "./read-pacer.ts";
import type { RangeRequest } from "./replica-api.ts";
import { ScanTurns } from "./scan-turns.ts";
import type { StateMachine } from "./state-machine.ts";

function longReads(clock: Clock): LongReads {
  const memory = new ReadMemory(1_000_000, limits);
  return new LongReads(
    clock,
    1000,
    { ...limits, smallReadMaxBytes: 0 },
    {
      pacer: new ReadPacer(clock, memory, limits),
      scans: new ScanTurns(clock),
      places: new RangePlaces(clock, memory, limits),
    },
  );
}

/** A store with two keys, which returns one in each step. */
function fakeStore(revision: bigint, compacted: bigint): Store {
  const keyValue = (key: string, mod: bigint): KeyValue => ({
    key: Buffer.from(key),
    value: Buffer.of(),
    createRevision: 1n,
    modRevision: mod,
    version: 1n,
    lease: 0n,
  });
  const rangeStep = (query: RangeQuery) => {
    const at = query.revision ?? revision;
    if (at < compacted) return { reason: "compacted", compactedRevision: compacted };
    const first = Buffer.from(query.start).toString() === "a";
    return {
      keyValues: [keyValue(first ? "a" : "b", at)],
      count: 1,
      next: first ? { start: Buffer.from("b"), end: Buffer.from("c") } : undefined,
    };
  };
  return { revision, rangeStep } as unknown as Store;
}

const request: RangeRequest = {
  start: Buffer.from("a"),
  end: Buffer.from("c"),
  revision: undefined,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};

async function rangeAcrossInstall(installed: Store, asked: RangeRequest) {
  const machine = { store: fakeStore(5n, 0n) };
  const clock: Clock = {
    ...systemClock,
    soon: (callback) =>
      systemClock.soon(() => {
        machine.store = installed;
        callback();
      }),
  };
  const deadlineMs = clock.nowMs() + 60_000;
  const answer = await longReads(clock).range(machine, asked, { deadlineMs });
  return { revision: answer.revision, mods: answer.keyValues.map(({ modRevision }) => modRevision) };
}

test("a range read continues at its revision in the new store after the installation of a snapshot", async () => {
  expect(await rangeAcrossInstall(fakeStore(9n, 4n), request)).toEqual({ revision: 5n, mods: [5n, 5n] });
});

test("a range read of the newest revision starts again if the snapshot has compacted it", async () => {
  expect(await rangeAcrossInstall(fakeStore(9n, 8n), request)).toEqual({ revision: 9n, mods: [9n, 9n] });
});

test("a range read at a revision that the snapshot has compacted is refused", async () => {
  const asked = { ...request, revision: 5n };
  await expect(rangeAcrossInstall(fakeStore(9n, 8n), asked)).rejects.toMatchObject({ reason: "compacted" });
});

test("a page of an older revision reports more keys only if that revision has some", async () => {
  const store = new Store(new MemoryBackend());
  const put = (key: string) => {
    const change = { key: Buffer.from(key), value: Buffer.from("v"), lease: 0n, previous: false };
    store.put({ ...change, expectedModRevision: undefined });
  };
  put("a");
  const { revision } = store;
  put("b");
  const reads = longReads(systemClock);
  const page = (at: bigint | undefined) =>
    reads.range(
      { store },
      { ...request, revision: at, limit: 1 },
      { deadlineMs: systemClock.nowMs() + 60_000 },
    );
  expect(await page(revision)).toMatchObject({ count: 1, more: false });
  expect(await page(undefined)).toMatchObject({ count: 1, more: true });
});

test("during a delete of several turns, a page does not take a key that was deleted earlier for a further key", async () => {
  const store = new Store(new MemoryBackend());
  const plain = { previous: false, expectedModRevision: undefined };
  for (const key of ["a", "b", "x"].map((text) => Buffer.from(text)))
    store.put({ key, value: key, lease: 0n, ...plain });
  store.delete({ start: Buffer.from("b"), end: undefined, ...plain });
  store.openRevision();
  store.deleteFirst({ start: Buffer.from("x"), end: undefined }, 1);
  store.hideOpenRevision();
  const reads = longReads(systemClock);
  const page = await reads.range(
    { store },
    { ...request, limit: 1 },
    { deadlineMs: systemClock.nowMs() + 60_000 },
  );
  expect(page).toMatchObject({ count: 1, more: false });
});

test("only a few ranges go on after their first step, and those that fail make room for the others", async () => {
  const store = fakeStore(5n, 0n);
  const clock = new ManualClock();
  const turns = vi.spyOn(clock, "soon");
  const steps = vi.spyOn(store, "rangeStep");
  const reads = longReads(clock);
  const machine = { store };
  const ranges = Array.from({ length: 3 * limits.longRangesMax }, () =>
    reads.range(machine, { ...request, revision: 5n }, { deadlineMs: 1 }).catch(({ reason }) => reason),
  );
  await new Promise(setImmediate);
  expect(turns).toHaveBeenCalledTimes(limits.longRangesMax);
  expect(steps.mock.lastCall?.[0].maxKeys, "a short step before a long wait").toBe(100);
  machine.store = fakeStore(9n, 8n);
  await clock.settle();
  expect(new Set(await Promise.all(ranges))).toEqual(new Set(["compacted"]));
});

test.each([
  [1, "allow more time"],
  [2, "each of 2 compactions started the hash again"],
])("a hash that %i compactions have delayed until its deadline says: %s", async (compactions, advice) => {
  let steps = 0;
  const step = () => (steps++ < compactions ? { reason: "compacted" } : undefined);
  const machine = { store: { hash: () => ({ step }) } } as unknown as StateMachine;
  const reads = longReads({ ...systemClock, nowMs: () => steps });
  await expect(reads.hash(machine, undefined, { deadlineMs: 5 })).rejects.toThrow(advice);
});

test("a hash and the search for more keys share their turns with other scans", async () => {
  const open = vi
    .spyOn(ScanTurns.prototype, "open")
    .mockReturnValue(() => Promise.reject(new Error("waits")));
  onTestFinished(() => open.mockRestore());
  const rangeStep = vi.fn(() => ({ keyValues: [], count: 0, next: request }));
  rangeStep.mockReturnValueOnce({ keyValues: [], count: 1, next: request });
  const machine = { store: { rangeStep, hash: () => ({ step: () => {} }) } } as unknown as StateMachine;
  const reads = longReads(systemClock);
  await expect.soft(reads.hash(machine, 1n, { deadlineMs: 0 })).rejects.toThrow("waits");
  await expect(reads.range(machine, { ...request, limit: 1 }, { deadlineMs: 0 })).rejects.toThrow("waits");
});
