import { expect, test } from "vitest";
import { DeadlineQueue } from "./deadline-queue.ts";

test("a skipped item is removed when its caller disconnects", () => {
  const late = { call: { deadlineMs: 100, caller: { isClosed: false } } };
  const timely = { call: { deadlineMs: 1000 } };
  const queue = new DeadlineQueue<typeof timely>();
  queue.add(late, 0);
  queue.add(timely, 0);
  expect(queue.take(60)).toBe(timely);
  expect(queue.takeEnded(60)).toEqual([]);
  late.call.caller.isClosed = true;
  expect(queue.takeEnded(60)).toEqual([late]);
  expect(queue.size).toBe(0);
});
