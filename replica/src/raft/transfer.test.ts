import { expect, test } from "vitest";
import { SoloMember } from "./solo-member.ts";

test("a leader refuses a transfer to a learner, and still accepts proposals", () => {
  const solo = SoloMember.born([1n, 2n], [3n]);
  solo.lead([2n]);
  expect(solo.node.transferLeadership(3n)).toEqual({ ok: false, reason: "not-a-voter" });
  expect(solo.node.propose(Buffer.from("x"))).toMatchObject({ ok: true });
});

test("a learner ignores a request to campaign", () => {
  const solo = SoloMember.born([2n, 3n], [1n]);
  solo.append(2n, 1n, [1n, 1n], []);
  solo.drain();
  solo.node.step({ type: "TimeoutNow", from: 2n, to: 1n, term: 1n });
  expect(solo.drain()).toEqual([]);
  expect(solo.node.status()).toMatchObject({ role: "follower", term: 1n });
});

test("the successor of a leader is a voter, also if a learner has a longer log", () => {
  const solo = SoloMember.born([1n, 2n], [3n]);
  solo.lead([2n]);
  solo.node.propose(Buffer.from("x"));
  solo.drain();
  solo.acknowledge(3n, 3n);
  expect(solo.node.bestSuccessor()).toBe(2n);
});
