import { expect, onTestFinished, test, vi } from "vitest";
import type { WriteOperation } from "../apply/operation.ts";
import { systemClock } from "./clock.ts";
import { encodeOutcomes } from "./forwarding-codec.ts";
import { anyPut, openLoneReplica, silentTransport, soon } from "./lone-member-harness.ts";
import type { WriteOutcome } from "./replica-api.ts";

const LEADER = 2n;
const HOUR_MS = 3_600_000;

/** A member that is caught up. Its leader answers forwarded writes, but sends no entries. */
async function openFollower() {
  const { lifecycle, close } = await openLoneReplica({
    config: { heartbeatIntervalMs: HOUR_MS, electionTimeoutMs: 10 * HOUR_MS },
    limits: { catchUpWriteWaitMs: 1, drainMaxMs: 0 },
  });
  onTestFinished(close);
  const answers: WriteOutcome[] = [];
  lifecycle.start({ ...silentTransport, forward: async () => encodeOutcomes(answers.splice(0)) });
  await lifecycle.bootstrap(77n, lifecycle.identity().memberId);
  const member = lifecycle.expectMember();
  await vi.waitUntil(() => member.readiness.isCaughtUp, { timeout: 10_000 });

  const term = member.node.term + 1n;
  member.loop.receive([
    { type: "Heartbeat", from: LEADER, to: member.id, term, commit: 0n, readSequence: 0n },
  ]);
  await member.awaitLeader(LEADER, soon());
  const write = (operation: WriteOperation, answer: WriteOutcome) => {
    answers.push(answer);
    return member.writes.write([operation], { deadlineMs: systemClock.nowMs() + HOUR_MS, forward: true });
  };
  return { member, write };
}

const unappliedPut = { type: "put", revision: 1000n, previous: undefined } as const;
const compaction = { type: "compact", revision: 1n } as const;

test("a member that catches up answers forwarded writes before their callers' deadline", async () => {
  const { member, write } = await openFollower();
  member.readiness.snapshotOffered();
  expect(await write(anyPut(), unappliedPut)).toEqual([unappliedPut]);
  expect(await write(compaction, compaction)).toEqual([compaction]);
});

test("a member with a stalled disk answers a forwarded write before its caller's deadline (B12)", async () => {
  const { member, write } = await openFollower();
  vi.spyOn(member, "isDiskStalled", "get").mockReturnValue(true);
  expect(await write(anyPut(), unappliedPut)).toEqual([unappliedPut]);
});

test("a member that is caught up answers a forwarded compaction after it has applied it", async () => {
  const { member, write } = await openFollower();
  const answered = vi.fn();
  const compacted = write(compaction, compaction).then(answered);
  await member.onLoop(() => {});
  await write(anyPut(), { ...unappliedPut, revision: member.machine.store.revision });
  expect(answered).not.toHaveBeenCalled();

  vi.spyOn(member.machine.store, "compactedRevision", "get").mockReturnValue(compaction.revision);
  member.loop.schedule();
  await compacted;
  expect(answered).toHaveBeenCalledWith([compaction]);
});
