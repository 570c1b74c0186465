import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "./clock.ts";
import { encodeOutcomes } from "./forwarding-codec.ts";
import { anyPut, openLoneReplica, silentTransport, soon } from "./lone-member-harness.ts";

const LEADER = 2n;
const HOUR_MS = 3_600_000;

test("a member that catches up answers a forwarded write before its caller's deadline", async () => {
  const { lifecycle, close } = await openLoneReplica({
    config: { heartbeatIntervalMs: HOUR_MS, electionTimeoutMs: 10 * HOUR_MS },
    limits: { catchUpWriteWaitMs: 1, drainMaxMs: 0 },
  });
  onTestFinished(close);
  const outcomes = [{ type: "put", revision: 1000n, previous: undefined }] as const;
  lifecycle.start({ ...silentTransport, forward: async () => encodeOutcomes(outcomes) });
  await lifecycle.bootstrap(77n, lifecycle.identity().memberId);
  const member = lifecycle.expectMember();
  await member.reads.add(soon(), () => {});

  // The new leader answers forwarded writes, but its entries never arrive.
  const term = member.node.term + 1n;
  member.loop.receive([
    { type: "Heartbeat", from: LEADER, to: member.id, term, commit: 0n, readSequence: 0n },
  ]);
  await member.awaitLeader(LEADER, soon());
  member.readiness.snapshotOffered();

  const deadlineMs = systemClock.nowMs() + HOUR_MS;
  expect(await member.writes.write([anyPut()], { deadlineMs, forward: true })).toEqual(outcomes);
});
