import { describe, expect, test } from "vitest";
import { OutboundQueue } from "./outbound-queue.ts";
import { appendEntries, heartbeat } from "./transport-harness.ts";

describe("outbound queue", () => {
  test("is bounded in messages and keeps the older ones", () => {
    const queue = new OutboundQueue({ maxMessages: 2, maxBytes: 1_000_000, frameTargetBytes: 1_000_000 });
    expect([1n, 2n, 3n].map((commit) => queue.push(heartbeat(1n, 2n, commit)))).toEqual([true, true, false]);
    expect(queue.take()!.messages).toEqual([heartbeat(1n, 2n, 1n), heartbeat(1n, 2n, 2n)]);
    expect(queue.push(heartbeat(1n, 2n, 4n))).toBe(true);
  });

  test("is bounded in bytes, but accepts one message of any size", () => {
    const queue = new OutboundQueue({ maxMessages: 100, maxBytes: 10_000, frameTargetBytes: 1_000_000 });
    expect(queue.push(appendEntries(1n, 2n, [50_000]))).toBe(true);
    expect(queue.push(heartbeat(1n, 2n))).toBe(false);
    expect(queue.clear()).toBe(1);
    expect(queue.sizeBytes).toBe(0);
    expect(queue.push(appendEntries(1n, 2n, [5_000]))).toBe(true);
    expect(queue.push(appendEntries(1n, 2n, [5_000], 2n))).toBe(false);
  });

  test("keeps only the newest of repeated probes", () => {
    const queue = new OutboundQueue({ maxMessages: 100, maxBytes: 10_000, frameTargetBytes: 1_000_000 });
    const longer = appendEntries(1n, 2n, [5_000, 10]);
    for (const probe of [appendEntries(1n, 2n, [5_000]), appendEntries(1n, 2n, [5_000]), longer]) {
      expect(queue.push(probe)).toBe(true);
    }
    expect(queue.take()!.messages).toEqual([longer]);
    expect(queue.sizeBytes).toBe(0);
  });

  test("is not filled by empty appends", () => {
    const queue = new OutboundQueue({ maxMessages: 100, maxBytes: 10_000, frameTargetBytes: 1_000_000 });
    for (let count = 0; count < 200; count++) queue.push(appendEntries(1n, 2n, []));
    expect(queue.length).toBe(1);
  });

  test.each([
    ["fewer entries", appendEntries(1n, 2n, [10])],
    ["later entries", appendEntries(1n, 2n, [10, 10], 3n)],
    ["a later term", { ...appendEntries(1n, 2n, [10, 10]), term: 4n }],
  ])("does not replace an append by one with %s", (_, later) => {
    const queue = new OutboundQueue({ maxMessages: 100, maxBytes: 10_000, frameTargetBytes: 1_000_000 });
    const messages = [appendEntries(1n, 2n, [10, 10]), later];
    for (const message of messages) queue.push(message);
    expect(queue.take()!.messages).toEqual(messages);
  });

  test("splits messages into frames of the target size, in order and without loss", () => {
    const queue = new OutboundQueue({ maxMessages: 100, maxBytes: 1_000_000, frameTargetBytes: 10_000 });
    const messages = [4_000, 4_000, 50_000, 10, 10].map((size, at) =>
      appendEntries(1n, 2n, [size], BigInt(at + 1)),
    );
    for (const message of messages) queue.push(message);
    const frames = [queue.take()!, queue.take()!, queue.take()!].map((frame) => frame.messages.length);
    expect(frames).toEqual([2, 1, 2]);
    expect(queue.take()).toBeUndefined();
    expect(queue.sizeBytes).toBe(0);
  });
});
