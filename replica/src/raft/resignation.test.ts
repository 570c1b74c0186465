import { expect, test } from "vitest";
import { SoloMember } from "./solo-member.ts";
import { TRANSCRIPT_OPTIONS } from "./transcript-cluster.ts";
import type { MemberId, Message } from "./types.ts";

function leaderOf(others: readonly MemberId[]): SoloMember {
  const member = SoloMember.born([1n, ...others]);
  member.lead(others);
  return member;
}

/** The leader appends an entry, and its connections to the members in `lost` are blocked. */
function write(member: SoloMember, lost: readonly MemberId[]): void {
  member.node.propose(Buffer.from("x"));
  member.drain();
  for (const id of lost) member.node.peerBlocked(id);
}

/** Lets election timeouts pass in which the members in `active` answer only heartbeats. Returns the messages that were sent. */
function pass(member: SoloMember, timeouts: number, active: readonly MemberId[]): Message[] {
  return Array.from({ length: timeouts * TRANSCRIPT_OPTIONS.electionTimeoutTicks }).flatMap(() => {
    for (const from of active)
      member.node.step({ type: "HeartbeatResponse", from, to: 1n, term: 2n, readSequence: 0n });
    member.node.tick();
    return member.drain();
  });
}

test("a leader whose appends reach no quorum steps down, and asks the best voter beyond the faulty link to campaign (A19)", () => {
  const others = [2n, 3n, 4n, 5n];
  const member = leaderOf(others);
  write(member, []);
  member.acknowledge(3n, 3n);
  write(member, [2n, 3n, 5n]);
  member.acknowledge(4n, 4n);
  pass(member, 4, others);
  expect(member.node.role).toBe("leader");
  // Further losses don't postpone it.
  write(member, [2n, 3n, 5n]);
  expect(pass(member, 2, others).filter(({ type }) => type === "TimeoutNow")).toMatchObject([{ to: 3n }]);
  expect(member.node.role).not.toBe("leader");
});

test.each([
  ["the followers are only slow", [], [2n, 3n]],
  ["its appends to a minority are lost", [2n], [2n, 3n]],
  ["the others are too few to elect a leader", [2n, 3n], [2n]],
])("a leader that commits nothing stays if %s", (_, lost, active) => {
  const member = leaderOf([2n, 3n]);
  write(member, lost);
  pass(member, 10, active);
  expect(member.node.role).toBe("leader");
});

test("a leader stays while no entry waits, and serves reads", () => {
  const member = leaderOf([2n, 3n]);
  for (const id of [2n, 3n]) member.node.peerBlocked(id);
  pass(member, 10, [2n, 3n]);
  expect(member.node.role).toBe("leader");
});

test("a member that answers an append is reached again, even if it lacks entries", () => {
  const member = leaderOf([2n, 3n]);
  write(member, [2n, 3n]);
  member.acknowledge(2n, 2n);
  pass(member, 10, [2n, 3n]);
  expect(member.node.role).toBe("leader");
});

test("appends that were lost while a member was down don't count", () => {
  const member = leaderOf([2n, 3n]);
  write(member, [2n, 3n]);
  pass(member, 10, [2n]);
  pass(member, 10, [2n, 3n]);
  expect(member.node.role).toBe("leader");
});

test("if the members beyond the faulty link are no quorum, the voter with the longest log campaigns", () => {
  const member = leaderOf([2n, 3n, 4n, 5n]);
  write(member, [2n, 3n]);
  member.acknowledge(4n, 3n);
  expect(pass(member, 6, [2n, 3n, 4n]).filter(({ type }) => type === "TimeoutNow")).toMatchObject([
    { to: 4n },
  ]);
});

test("a leader waits for slow disks after its connections were reset", () => {
  const member = leaderOf([2n, 3n]);
  write(member, []);
  for (const id of [2n, 3n]) member.node.peerUnreachable(id);
  pass(member, 10, [2n, 3n]);
  expect(member.node.role).toBe("leader");
});

test("a leader waits for a member that needs a snapshot, even if a transfer has failed", () => {
  const member = leaderOf([2n, 3n]);
  write(member, []);
  member.acknowledge(2n, 3n);
  member.storage.setApplied(3n, member.node.configuration);
  member.storage.createSnapshot();
  member.storage.compact(3n);
  write(member, [2n, 3n]);
  pass(member, 1, [2n, 3n]);
  member.node.snapshotSent(3n, false);
  pass(member, 10, [2n, 3n]);
  expect(member.node.role).toBe("leader");
});
