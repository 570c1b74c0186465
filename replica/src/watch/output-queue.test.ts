import { isCollected } from "@rstore/proto/testing/is-collected";
import { expect, test } from "vitest";
import { OutputQueue } from "./output-queue.ts";

test("a queue that never becomes empty keeps its order, and no output that was taken", async () => {
  const queue = new OutputQueue(true);
  const push = (id: number) => queue.push({ type: "started", id, start: 1 });
  for (let id = 0; id < 10; id++) push(id);
  for (let id = 0; id < 25; id++) {
    push(id + 10);
    expect(queue.take()?.id).toBe(id);
  }
  const takeWeakly = () => new WeakRef(queue.take()!);
  expect(await isCollected(takeWeakly())).toBe(true);
  expect([...queue].map(({ id }) => id)).toEqual([26, 27, 28, 29, 30, 31, 32, 33, 34]);
});
