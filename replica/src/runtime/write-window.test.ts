import { expect, test } from "vitest";
import type { WriteOperation } from "../apply/operation.ts";
import { limits, type RuntimeLimits } from "./limits.ts";
import { put } from "./raft-loop-harness.ts";
import { expiredError, type QueuedWrite, WriteQueue } from "./write-queue.ts";
import { type WindowPlace, WriteWindow } from "./write-window.ts";

/** Fills a batch, and is a backlog on its own. */
const large = { ...put(), value: new Uint8Array(limits.entryTargetBytes) };
const small = put();
const renewal: WriteOperation = { type: "lease-renew", lease: 1n };
const expiry: WriteOperation = { type: "expire", kind: "lease", id: 1n };
const SLOW_MS = limits.passingAfterMs;

/** A window that starts with room for one batch. */
function narrowWindow(changes: Partial<RuntimeLimits> = {}) {
  const own = { ...limits, writeWindowMinBytes: 1, ...changes };
  const queue = new WriteQueue(own);
  const window = new WriteWindow({ queue, limits: own, targetBytes: own.entryTargetBytes, batchesMax: 100 });
  const places: WindowPlace[] = [];
  /** Each operation is a call. */
  const add = (operations: readonly WriteOperation[], deadlineMs = 60_000, forward = true): void => {
    for (const operation of operations) queue.add([operation], { deadlineMs, forward }).catch(() => {});
  };
  const send = (nowMs: number): QueuedWrite[] => {
    const sent: QueuedWrite[] = [];
    for (let batch = window.next(nowMs); batch !== undefined; batch = window.next(nowMs)) {
      // An empty batch would be an endless loop.
      expect(batch.writes.length).toBeGreaterThan(0);
      queue.take(batch);
      places.push(window.enter(batch, nowMs));
      sent.push(...batch.writes);
    }
    return sent;
  };
  const end = (nowMs: number, outcome: "applied" | "failed" = "applied"): void => {
    for (const place of places.splice(0)) {
      if (outcome === "applied") window.completed(place, nowMs);
      window.leave(place, nowMs);
    }
  };
  return { queue, window, add, send, end };
}

/** At 1000 ms, the only batch has ended after 1000 ms, and a write has expired behind it. */
function overloadedWindow(outcome?: "applied" | "failed") {
  const parts = narrowWindow();
  parts.add([large, large], 1000);
  parts.send(0);
  parts.end(1000, outcome);
  parts.queue.expire(1000, expiredError);
  return parts;
}

const lanesOf = (writes: readonly QueuedWrite[]) => writes.map(({ lane }) => lane);
const deadlinesOf = (writes: readonly QueuedWrite[]) => writes.map(({ deadlineMs }) => deadlineMs);

test("renewals, expiries and then small writes pass a backlog only when writes are slow", () => {
  const { add, send } = narrowWindow();
  add([large, large, small, renewal, expiry]);
  expect(lanesOf(send(0))).toEqual(["main"]);
  expect(lanesOf(send(SLOW_MS - 1))).toEqual([]);
  expect(send(SLOW_MS).flatMap(({ operations }) => operations)).toEqual([renewal, expiry, small]);
});

test.each([{ passingBatchesMax: 1 }, { passingMaxBytes: 1 }])(
  "each passing lane is limited by %o",
  (limit) => {
    const { add, send } = narrowWindow(limit);
    add([large, small]);
    send(0);
    expect(lanesOf(send(SLOW_MS))).toEqual(["small"]);
    add([small, renewal]);
    expect(lanesOf(send(SLOW_MS))).toEqual(["lease"]);
  },
);

test.each([
  [10, "small"],
  [100, "main"],
])("a call with %i small writes is in the %s lane", (count, lane) => {
  const { queue, send } = narrowWindow();
  void queue.add(Array(count).fill({ ...small, value: new Uint8Array(1000) }), { deadlineMs: 1000 });
  expect(lanesOf(send(0))).toEqual([lane]);
});

test("a renewal does not share a batch with a large write", () => {
  const { window, add } = narrowWindow();
  add([{ ...small, value: new Uint8Array(limits.smallWriteMaxBytes) }, renewal]);
  expect(lanesOf(window.next(0)!.writes)).toEqual(["lease"]);
});

test("an expiry does not pass a renewal that was forwarded with other writes", () => {
  const { queue, add, send } = narrowWindow();
  add([large, large]);
  send(0);
  void queue.add([small, renewal], { deadlineMs: 1000 });
  add([expiry]);
  expect(send(SLOW_MS).flatMap(({ operations }) => operations)).toEqual([small, renewal, expiry]);
});

test("a full queue has a limited reserve for renewals only", () => {
  const { queue, add } = narrowWindow({ proposalQueueMaxBytes: 0, passingMaxBytes: 100 });
  add([small]);
  expect(queue.waiting).toBe(0);
  add(Array(100).fill(renewal));
  expect(queue.waiting).toBeGreaterThan(0);
  expect(queue.waiting).toBeLessThan(100);
});

test("the window grows with completed bytes up to its maximum, and shrinks after a pause", () => {
  const { add, send, end } = narrowWindow({ unappliedMaxBytes: 5 * large.value.length });
  add(Array(30).fill(large));
  const counts = [0, 1, 2, 3, 4, 10 * limits.writeWindowMs].map((nowMs) => {
    const { length } = send(nowMs);
    end(nowMs);
    return length;
  });
  expect(counts).toEqual([1, 1, 2, 4, 5, 1]);
});

test.each(["applied", "failed"] as const)(
  "a write with less time than the last %s batch took lets others go first, and is sent later",
  (outcome) => {
    const { add, send, end } = overloadedWindow(outcome);
    for (const deadlineMs of [1500, 9000]) add([large], deadlineMs);
    expect(deadlinesOf(send(1000))).toEqual([9000]);
    end(1000, "failed");
    expect(deadlinesOf(send(1000))).toEqual([1500]);
  },
);

test("a backlog of overdue writes does not cause an endless loop", () => {
  const { add, send } = overloadedWindow();
  add([large], 999);
  expect(deadlinesOf(send(1000))).toEqual([999]);
});

test("an expiry does not pass an earlier renewal, whatever their deadlines", () => {
  const { queue, add } = overloadedWindow();
  add([renewal], 1001, false);
  add([renewal], 9000, false);
  add([expiry], 6000, false);
  expect(deadlinesOf(queue.next("main", 1000, 2000).writes)).toEqual([1001, 9000, 6000]);
});

test.each([
  [limits.overloadLastsMs - 1, [20_000, 30_000, 10_000]],
  [limits.overloadLastsMs, [30_000, 20_000, 10_000]],
])("only forwarded writes are placed by deadline, and only during an overload (%i ms)", (afterMs, order) => {
  const { queue, add, send } = overloadedWindow();
  queue.expire(1000 + afterMs, expiredError);
  add([small], 30_000);
  add([small], 20_000, false);
  add([small], 10_000);
  expect(deadlinesOf(send(1000 + afterMs))).toEqual(order);
});

test("a write that expires without a backlog does not start an overload", () => {
  const { queue, add, send } = narrowWindow();
  add([small], 0);
  queue.expire(0, expiredError);
  for (const deadlineMs of [2000, 1000]) add([small], deadlineMs, false);
  expect(deadlinesOf(send(0))).toEqual([2000, 1000]);
});
