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

test("the target of a transfer is asked to campaign only when it has acknowledged the last entry (dissertation §3.10)", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.lead([2n, 3n]);
  solo.node.propose(Buffer.from("x"));
  expect(solo.drain()).toContainEqual(expect.objectContaining({ type: "AppendEntries", to: 2n }));
  const timeoutNow = { type: "TimeoutNow", from: 1n, to: 2n, term: 2n };
  expect(solo.node.transferLeadership(2n)).toEqual({ ok: true });
  expect(solo.drain()).not.toContainEqual(timeoutNow);
  const response = { type: "AppendEntriesResponse", from: 2n, to: 1n, term: 2n, index: 3n } as const;
  solo.node.step({ ...response, rejected: false, hintIndex: 0n, hintTerm: 0n });
  expect(solo.drain()).toContainEqual(timeoutNow);
});
