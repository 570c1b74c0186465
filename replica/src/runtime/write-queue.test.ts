import { expect, test } from "vitest";
import type { WriteOperation } from "../apply/operation.ts";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { ReplicaError } from "./replica-api.ts";
import { expiredError, type QueuedWrite, unknownOutcomeError, WriteQueue } from "./write-queue.ts";

const options = { deadlineMs: 1000, forward: true };
const repeatable = { ...anyPut(), request: { session: 1n, sequence: 1, floor: 1 } };
const unanswered = unknownOutcomeError("the leader did not answer");
const notLeader = new ReplicaError("not-leader", "leads no more", { outcome: "not-applied" });
const stopping = new ReplicaError("shutting-down", "the replica stops", { outcome: "not-applied" });

function takeAll(queue: WriteQueue): readonly QueuedWrite[] {
  const batch = queue.next("main", limits.entryTargetBytes);
  queue.take(batch);
  return batch.writes;
}

/** A queue whose only write is on its way to a leader. */
function sent(...operations: WriteOperation[]) {
  const queue = new WriteQueue(limits);
  const result = queue.add(operations, options).catch((error: unknown) => error);
  return { queue, write: takeAll(queue)[0]!, result };
}

test.each([
  ["one of its operations has no session", [repeatable, anyPut()], unanswered],
  ["its leader stopped", [anyPut()], new ReplicaError("shutting-down", "stops", { outcome: "unknown" })],
])("a write that may have been applied is not sent again if %s (D9)", async (_, operations, error) => {
  const { queue, write, result } = sent(...operations);
  expect(queue.failed(write, error)).toBe(false);
  expect(await result).toBe(error);
});

test.each<[string, (queue: WriteQueue) => void]>([
  ["its deadline passes", (queue) => queue.expire(options.deadlineMs, expiredError)],
  ["the replica stops", (queue) => queue.close(stopping)],
])("an outcome stays unknown if the next leader refuses the write and %s (D9)", async (_, end) => {
  const { queue, write, result } = sent(repeatable);
  queue.failed(write, unanswered);
  takeAll(queue);
  queue.failed(write, notLeader);
  end(queue);
  expect(await result).toBe(unanswered);
});

test("a write that two leaders have returned waits only once", () => {
  const { queue, write } = sent(repeatable);
  queue.failed(write, unanswered);
  queue.failed(write, notLeader);
  expect(takeAll(queue)).toEqual([write]);
});

test("a waiting write is not sent again after the late answer of its first leader", () => {
  const { queue, write } = sent(repeatable);
  queue.failed(write, unanswered);
  queue.answer(write, [{ type: "put", revision: 2n, previous: undefined }]);
  expect(takeAll(queue)).toEqual([]);
});

test("a closed queue fails new and returned writes, because nobody would answer them", async () => {
  const { queue, write, result } = sent(anyPut());
  queue.close(stopping);
  queue.failed(write, notLeader);
  const added = queue.add([anyPut()], options).catch((error: unknown) => error);
  expect(queue.waiting).toBe(0);
  expect([await result, await added]).toEqual([notLeader, stopping]);
});
