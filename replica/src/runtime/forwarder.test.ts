import { expect, test, vi } from "vitest";
import { decodeCommandBatch } from "../apply/command.ts";
import type { WriteOperation } from "../apply/operation.ts";
import { ForwardError } from "../transport/types.ts";
import { Forwarder } from "./forwarder.ts";
import { encodeOutcomes } from "./forwarding-codec.ts";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { ReplicaError, type WriteOutcome } from "./replica-api.ts";
import { RequestContext } from "./request-context.ts";
import { expiredError, WriteQueue } from "./write-queue.ts";

interface Asked {
  readonly leader: bigint;
  readonly operations: number;
  readonly answer: (outcomes?: readonly WriteOutcome[]) => Promise<void>;
  /** Breaks the connection. */
  readonly fail: (sent?: boolean) => Promise<void>;
}

/** A follower of member 2. */
function follower() {
  const clock = new ManualClock();
  const queue = new WriteQueue(limits);
  const asked: Asked[] = [];
  const silent = { leader: false };
  const forward = (leader: bigint, payload: Uint8Array): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      const operations = decodeCommandBatch(payload).operations.length;
      const applied = Array.from({ length: operations }, (): WriteOutcome => {
        return { type: "put", revision: 2n, previous: undefined };
      });
      const answer = (outcomes: readonly WriteOutcome[] = applied): Promise<void> => {
        resolve(encodeOutcomes(outcomes));
        return clock.settle();
      };
      const fail = (sent = true): Promise<void> => {
        reject(new ForwardError("the connection is lost", sent));
        return clock.settle();
      };
      asked.push({ leader, operations, answer, fail });
    });
  const awaitRevision = vi.fn(async () => true);
  const forwarder = new Forwarder({
    queue,
    transport: { forward },
    clock,
    limits,
    wakeLoop: () => clock.soon(turn),
    isLeaderSilent: () => silent.leader,
    awaitRevision,
  });
  const turn = (): void => {
    forwarder.expire(clock.nowMs());
    forwarder.sendWaiting(clock.nowMs());
  };
  forwarder.leaderIs(2n, 0);
  const write = (operation: WriteOperation = anyPut(), canFailOver = false): Promise<unknown> => {
    const requests = [Object.assign(new RequestContext("id", undefined, undefined), { canFailOver })];
    const outcomes = queue.add([operation], { deadlineMs: 60_000, forward: true, requests });
    return outcomes.catch((error: unknown) => error);
  };
  return { clock, queue, asked, silent, forwarder, turn, write, awaitRevision };
}

test("range deletes of several callers do not use up each other's share of an entry", () => {
  const { asked, turn, write } = follower();
  const key = Buffer.from("k");
  const range = { start: key, end: Buffer.from("l"), previous: false, expectedModRevision: undefined };
  for (let at = 0; at < 5; at++) void write({ type: "delete", ...range });
  turn();
  expect(asked.map(({ operations }) => operations)).toEqual([2, 2, 1]);
});

test("writes to a new leader do not wait for responses of an unreachable former leader", async () => {
  const { clock, asked, forwarder, turn, write } = follower();
  const sent: Promise<unknown>[] = [];
  for (let at = 0; at < limits.forwardsUnderWayMax; at++) {
    sent.push(write());
    turn();
  }
  const waiting = write();
  turn();
  expect(asked).toHaveLength(limits.forwardsUnderWayMax);
  forwarder.leaderIs(3n, clock.nowMs());
  turn();
  expect(asked.at(-1)!.leader).toBe(3n);
  await asked.at(-1)!.answer();
  expect(await waiting).toMatchObject([{ type: "put" }]);

  forwarder.expire(limits.formerLeaderAnswerMs);
  for (const error of await Promise.all(sent)) expect(error).toMatchObject({ outcome: "unknown" });
});

test("a write that is too late to be sent does not report a missing leader, or delay others", async () => {
  const { clock, asked, turn, write } = follower();
  const late = write();
  await clock.advance(59_999.5);
  turn();
  await asked[0]!.fail(false);
  void write();
  turn();
  expect(asked).toHaveLength(2);
  expect(await late).toMatchObject({ reason: "deadline-exceeded", outcome: "not-applied" });
});

test.each([
  ["no member", 0n],
  ["another member", 3n],
])("a member that leads again after %s still answers earlier writes", async (_, between) => {
  const { asked, forwarder, turn, write } = follower();
  const written = write();
  turn();
  for (const leader of [between, 2n]) forwarder.leaderIs(leader, 0);
  forwarder.expire(limits.formerLeaderAnswerMs);
  await asked[0]!.answer([{ type: "put", revision: 3n, previous: undefined }]);
  expect(await written).toMatchObject([{ revision: 3n }]);
});

const putAt = (revision: bigint): WriteOutcome => ({ type: "put", revision, previous: undefined });

test("each caller gets the results of its own operations in a shared message", async () => {
  const { queue, asked, turn, write } = follower();
  const written = [queue.add([anyPut(), anyPut()], { deadlineMs: 60_000, forward: true }), write()];
  turn();
  await asked[0]!.answer([2n, 3n, 4n].map(putAt));
  expect(await Promise.all(written)).toEqual([[putAt(2n), putAt(3n)], [putAt(4n)]]);
});

test.each<[string, (asked: Asked) => Promise<void>]>([
  ["the connection breaks after it was sent", ({ fail }) => fail()],
  ["the leader returns too few results", ({ answer }) => answer([])],
  ["the leader returns too many results", ({ answer }) => answer([2n, 3n].map(putAt))],
])("the outcome of a write is unknown if %s (D9)", async (_, end) => {
  const { asked, turn, write } = follower();
  const written = write();
  turn();
  await end(asked[0]!);
  expect(await written).toMatchObject({ outcome: "unknown" });
});

test("a compaction is answered when this member has applied it, although it takes no revision", async () => {
  const { asked, turn, write, awaitRevision } = follower();
  const written = write({ type: "compact", revision: 5n });
  turn();
  await asked[0]!.answer([{ type: "compact", revision: 5n }]);
  await written;
  expect(awaitRevision).toHaveBeenCalledExactlyOnceWith(5n, 60_000, 5n);
});

const repeatable = { ...anyPut(), request: { session: 1n, sequence: 1, floor: 1 } };

test("a write of a session is sent to the next leader at once, and the first response counts (D9)", async () => {
  const { asked, forwarder, turn, write } = follower();
  const written = write(repeatable);
  turn();
  forwarder.leaderIs(3n, 0);
  turn();
  expect(asked.map(({ leader }) => leader)).toEqual([2n, 3n]);
  forwarder.expire(limits.formerLeaderAnswerMs);
  await asked[0]!.fail();
  await asked[1]!.answer([{ type: "put", revision: 3n, previous: undefined }]);
  expect(await written).toMatchObject([{ revision: 3n }]);
});

test("a write of a session is sent again if the leader did not answer", async () => {
  const { clock, asked, turn, write } = follower();
  const written = write(repeatable);
  turn();
  await asked[0]!.fail();
  await clock.advance(limits.leaderRetryMs);
  turn();
  expect(asked).toHaveLength(2);
  await asked[1]!.answer();
  expect(await written).toMatchObject([{ type: "put" }]);
});

test("a member that is cut off returns only writes that their caller may send to another member", async () => {
  const { queue, forwarder, turn, write } = follower();
  const sent = write(repeatable, true);
  void write(repeatable);
  void write(anyPut(), true);
  turn();
  const waiting = write(anyPut(), true);
  void write(anyPut());
  forwarder.expire(0, true);
  queue.expire(0, expiredError, true);
  expect(queue.unanswered).toBe(3);
  expect(await sent).toMatchObject({ outcome: "unknown" });
  expect(await waiting).toMatchObject({ outcome: "not-applied" });
});

test.each<[string, WriteOutcome]>([
  ["refuses it", { type: "failed", error: new ReplicaError("no-space", "full", { outcome: "not-applied" }) }],
  ["knows no such session", { type: "refused", refusal: { reason: "session-not-found", session: 1n } }],
  ["has forgotten its result", { type: "refused", refusal: { reason: "request-forgotten", floor: 2 } }],
  ["no longer permits it", { type: "refused", refusal: { reason: "permission-denied" } }],
  ["no longer knows the login", { type: "refused", refusal: { reason: "login-ended" } }],
])("what one leader may have applied is not reported as refused when the next one %s", async (_, outcome) => {
  const { asked, forwarder, turn, write } = follower();
  const written = write(repeatable);
  turn();
  forwarder.leaderIs(3n, 0);
  turn();
  await asked[1]!.answer([outcome]);
  expect(await written).toMatchObject([{ error: { reason: "outcome-unknown", outcome: "unknown" } }]);
});

test("a silent leader is sent nothing until it is heard from again or another one leads", async () => {
  const { asked, silent, forwarder, turn, write } = follower();
  silent.leader = true;
  const [first, second] = [write(), write()];
  turn();
  expect(asked).toEqual([]);
  silent.leader = false;
  turn();
  await asked[0]!.answer();
  expect(await first).toMatchObject([{ type: "put" }]);
  expect(await second).toMatchObject([{ type: "put" }]);

  silent.leader = true;
  void write();
  turn();
  forwarder.leaderIs(3n, 0);
  silent.leader = false;
  turn();
  expect(asked.map(({ leader }) => leader)).toEqual([2n, 3n]);
});

test("responses of a leader that was silent before its replacement are not awaited", async () => {
  const { silent, forwarder, turn, write } = follower();
  const sent = write();
  turn();
  silent.leader = true;
  turn();
  for (const leader of [0n, 3n]) {
    forwarder.leaderIs(leader, 0);
    silent.leader = false;
    turn();
  }
  expect(await sent).toMatchObject({ outcome: "unknown" });
});

test("a refused write is sent again after a moment, but not one that may have been applied", async () => {
  const { clock, asked, turn, write } = follower();
  const refused = write();
  turn();
  const error = new ReplicaError("not-leader", "leads no more", { outcome: "not-applied" });
  await asked[0]!.answer([{ type: "failed", error }]);
  expect(asked).toHaveLength(1);
  await clock.advance(limits.leaderRetryMs);
  expect(asked).toHaveLength(2);
  await asked[1]!.answer();
  expect(await refused).toMatchObject([{ type: "put" }]);

  const unknown = write();
  turn();
  const lost = new ReplicaError("outcome-unknown", "nobody knows", { outcome: "unknown" });
  await asked[2]!.answer([{ type: "failed", error: lost }]);
  expect(await unknown).toMatchObject([{ type: "failed", error: { outcome: "unknown" } }]);
  await clock.advance(limits.leaderRetryMs);
  expect(asked).toHaveLength(3);
});
