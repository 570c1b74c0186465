import { expect, test } from "vitest";
import { describeMessage } from "./describe.ts";
import { MemoryStorage } from "./memory-storage.ts";
import { configuration, entry, SoloMember } from "./solo-member.ts";
import { TRANSCRIPT_OPTIONS } from "./transcript-cluster.ts";

test("a candidate counts its own vote only when that vote is durable (dissertation §3.8)", () => {
  const solo = SoloMember.born([1n, 2n]);
  solo.append(2n, 1n, [1n, 1n], [entry(2n, 1n)]);
  const earlier = solo.node.ready();
  solo.node.forgetLeader();
  solo.node.campaign();
  solo.node.step({ type: "PreVoteResponse", from: 2n, to: 1n, term: 2n, granted: true });
  const vote = solo.node.ready();
  expect(vote.hardState).toMatchObject({ term: 2n, vote: 1n });
  solo.node.step({ type: "RequestVoteResponse", from: 2n, to: 1n, term: 2n, granted: true });
  solo.write(earlier);
  expect(solo.node.status().role).toBe("candidate");
  solo.write(vote);
  expect(solo.node.status().role).toBe("leader");
});

test("the votes of a quorum of peers elect a candidate whose own vote is not durable yet", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.drain();
  solo.node.campaign();
  solo.node.step({ type: "PreVoteResponse", from: 2n, to: 1n, term: 2n, granted: true });
  const vote = solo.node.ready();
  solo.node.step({ type: "RequestVoteResponse", from: 2n, to: 1n, term: 2n, granted: true });
  solo.node.step({ type: "RequestVoteResponse", from: 3n, to: 1n, term: 2n, granted: true });
  expect(solo.node.status().role).toBe("leader");
  const first = solo.node.ready();
  solo.write(vote);
  expect(solo.node.status()).toMatchObject({ durableIndex: 1n, commit: 1n });
  solo.write(first);
  expect(solo.node.status()).toMatchObject({ durableIndex: 2n, commit: 1n });
});

test("no vote for a log with an older last term or a lower last index (Raft §5.4.1)", () => {
  for (const [lastLogTerm, lastLogIndex, granted] of [
    [1n, 99n, false],
    [2n, 2n, false],
    [2n, 3n, true],
    [3n, 1n, true],
  ] as const) {
    const storage = MemoryStorage.bootstrapped(configuration([1n, 2n, 3n]));
    storage.append([entry(2n, 1n), entry(3n, 2n)]);
    const solo = new SoloMember(storage);
    solo.drain();
    const message = { from: 2n, to: 1n, term: 5n, lastLogIndex, lastLogTerm, transfer: false };
    solo.node.step({ type: "PreVote", ...message });
    solo.node.step({ type: "RequestVote", ...message });
    expect(solo.drain()).toMatchObject([{ granted }, { granted }]);
  }
});

test("a pre-vote for an earlier term is answered with the current term", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.append(3n, 7n, [1n, 1n], []);
  solo.drain();
  const message = { from: 2n, to: 1n, term: 4n, lastLogIndex: 9n, lastLogTerm: 3n, transfer: false };
  solo.node.step({ type: "PreVote", ...message });
  expect(solo.drain().map(describeMessage)).toEqual(["1->2 PreVoteResponse term=7 refused"]);
});

test("of two simultaneous pre-candidates the one with the higher id wins; later requests are granted", () => {
  const answerTo = (from: bigint, ticks: number): boolean => {
    const solo = SoloMember.born([1n, 2n, 3n], [], { id: 2n });
    solo.drain();
    solo.node.campaign();
    solo.drain();
    for (let i = 0; i < ticks; i++) solo.node.tick();
    solo.node.step({
      type: "PreVote",
      from,
      to: 2n,
      term: 2n,
      lastLogIndex: 1n,
      lastLogTerm: 1n,
      transfer: false,
    });
    const [answer] = solo.drain();
    return answer?.type === "PreVoteResponse" && answer.granted;
  };
  expect([answerTo(1n, 0), answerTo(3n, 0)]).toEqual([false, true]);
  expect(answerTo(1n, 9)).toBe(true);
});

test("of two simultaneous pre-candidates in different terms, the one in the later term goes on", () => {
  const solo = SoloMember.born([1n, 2n, 3n], [], { id: 2n });
  solo.drain();
  const request = { from: 3n, to: 2n, term: 2n, lastLogIndex: 1n, lastLogTerm: 1n, transfer: false };
  // A refusal brings member 2 to term 2 without a vote. Member 3 is still in term 1, and asks for term 2.
  solo.node.step({ type: "PreVoteResponse", from: 1n, to: 2n, term: 2n, granted: false });
  solo.node.campaign();
  solo.drain();
  solo.node.step({ type: "PreVote", ...request });
  expect(solo.drain()).toMatchObject([{ type: "PreVoteResponse", term: 2n, granted: false }]);
  expect(solo.node.status().role).toBe("pre-candidate");
});

test("late responses to an earlier pre-vote are not counted", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.drain();
  solo.node.campaign();
  solo.node.step({ type: "PreVoteResponse", from: 2n, to: 1n, term: 9n, granted: true });
  expect(solo.node.status().role).toBe("pre-candidate");
  solo.node.step({ type: "RequestVoteResponse", from: 2n, to: 1n, term: 1n, granted: true });
  expect(solo.node.status().role).toBe("pre-candidate");
  solo.node.step({ type: "PreVoteResponse", from: 2n, to: 1n, term: 2n, granted: true });
  expect(solo.node.status().role).toBe("candidate");
  solo.node.step({ type: "PreVoteResponse", from: 3n, to: 1n, term: 2n, granted: true });
  solo.drain();
  expect(solo.node.status().role).toBe("candidate");
});

test("only the first response of a member counts", () => {
  const solo = SoloMember.born([1n, 2n, 3n, 4n, 5n]);
  solo.drain();
  solo.node.campaign();
  for (const granted of [true, false, false]) {
    solo.node.step({ type: "PreVoteResponse", from: 2n, to: 1n, term: granted ? 2n : 1n, granted });
  }
  solo.node.step({ type: "PreVoteResponse", from: 3n, to: 1n, term: 1n, granted: false });
  expect(solo.node.status().role).toBe("pre-candidate");
  solo.node.step({ type: "PreVoteResponse", from: 4n, to: 1n, term: 2n, granted: true });
  expect(solo.node.status().role).toBe("candidate");
});

test("election timeouts are random in [timeout, 2 timeout), and short after a lost connection", () => {
  for (const [chance, campaignTick, disconnectTick] of [
    [0, 10, 1],
    [0.5, 15, 2],
    [0.999, 19, 2],
  ] as const) {
    const solo = SoloMember.born([1n, 2n, 3n], [], { random: () => chance });
    solo.append(2n, 2n, [1n, 1n], []);
    expect(ticksToCampaign(solo)).toBe(campaignTick);
    const other = SoloMember.born([1n, 2n, 3n], [], { random: () => chance });
    other.append(2n, 2n, [1n, 1n], []);
    other.node.peerDisconnected(2n);
    expect(ticksToCampaign(other)).toBe(disconnectTick);
  }
});

function ticksToCampaign(solo: SoloMember): number {
  for (let ticks = 1; ; ticks++) {
    solo.node.tick();
    if (solo.node.status().role === "pre-candidate") return ticks;
  }
}

/** Member 2 requests a pre-vote for the next term. */
const preVoteFrom2 = {
  type: "PreVote",
  from: 2n,
  to: 1n,
  term: 3n,
  lastLogIndex: 9n,
  lastLogTerm: 2n,
  transfer: false,
} as const;

function ticks(solo: SoloMember, count: number): string[] {
  const sent: string[] = [];
  for (let i = 0; i < count; i++) {
    solo.node.tick();
    sent.push(...solo.drain().map((message) => `${i + 1}: ${describeMessage(message)}`));
  }
  return sent;
}

/**
 * A follower that heard from its leader, member 3, `heardTicks` ago. It grants votes after 10 ticks and campaigns after
 * 19.
 */
function followerOf3(heardTicks: number): SoloMember {
  const solo = SoloMember.born([1n, 2n, 3n], [], { random: () => 0.99 });
  solo.append(3n, 2n, [1n, 1n], []);
  solo.drain();
  ticks(solo, heardTicks);
  return solo;
}

test("a leader grants no pre-vote or vote to a member that returns with a complete log (dissertation §4.2.3)", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.lead([2n, 3n]);
  solo.node.step(preVoteFrom2);
  solo.node.step({ ...preVoteFrom2, type: "RequestVote" });
  expect(solo.drain().filter((message) => "granted" in message && message.granted)).toEqual([]);
  expect(solo.node.status()).toMatchObject({ role: "leader", term: 2n });
});

test("a pre-vote that arrives slightly early is granted as soon as votes are permitted (dissertation §4.2.3)", () => {
  const solo = followerOf3(8);
  solo.node.step(preVoteFrom2);
  expect(solo.drain()).toEqual([]);
  expect(solo.node.ticksUntilDue()).toBe(2);
  expect(ticks(solo, 3)).toEqual(["2: 1->2 PreVoteResponse term=3 granted"]);
});

test("a pre-vote that arrives before the connection loss is noticed is granted afterwards", () => {
  const solo = followerOf3(0);
  solo.node.step(preVoteFrom2);
  expect(ticks(solo, 1)).toEqual([]);
  solo.node.peerDisconnected(3n);
  expect(ticks(solo, 1)).toEqual(["1: 1->2 PreVoteResponse term=3 granted"]);
});

test("a kept pre-vote is dropped when the leader is heard from or the request is old", () => {
  const solo = followerOf3(8);
  solo.node.step(preVoteFrom2);
  solo.append(3n, 2n, [1n, 1n], []);
  solo.drain();
  expect(ticks(solo, 12)).toEqual([]);
  const other = followerOf3(5);
  other.node.step(preVoteFrom2);
  expect(ticks(other, 8)).toEqual([]);
});

test("a member that grants a pre-vote delays its own campaign, and campaigns if no leader is elected", () => {
  const solo = followerOf3(18);
  solo.node.step(preVoteFrom2);
  solo.drain();
  expect(ticks(solo, 2)).toEqual(["2: 1->2 PreVote term=3 last=1/1", "2: 1->3 PreVote term=3 last=1/1"]);
  // It withdraws its own pre-vote when it grants another, so late responses are not counted.
  solo.node.step(preVoteFrom2);
  solo.drain();
  solo.node.step({ type: "PreVoteResponse", from: 3n, to: 1n, term: 3n, granted: true });
  expect(solo.node.status().role).toBe("follower");
  expect(ticks(solo, 2)).toHaveLength(2);
});

test("a member waits longer after each term without a leader, up to a limit, until it knows a leader", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  const timeoutsUntilCampaign = (): number => {
    let ticks = 0;
    for (; !solo.drain().some(({ type }) => type === "PreVote"); ticks++) solo.node.tick();
    return ticks / TRANSCRIPT_OPTIONS.electionTimeoutTicks;
  };
  const request = { type: "RequestVote", from: 2n, to: 1n, lastLogIndex: 1n, lastLogTerm: 1n } as const;
  const afterVoteIn = (term: bigint): number => {
    solo.node.step({ ...request, term, transfer: false });
    return timeoutsUntilCampaign();
  };
  expect([2n, 3n, 4n, 5n, 6n, 7n].map(afterVoteIn)).toEqual([1, 1, 2, 4, 8, 8]);
  expect(timeoutsUntilCampaign(), "after a pre-vote without an answer").toBe(1);
  solo.node.step({ ...request, term: 8n, transfer: false });
  solo.append(2n, 8n, [1n, 1n], []);
  expect(timeoutsUntilCampaign(), "after a leader has fallen silent").toBe(1);
  expect(afterVoteIn(9n)).toBe(1);
});

test.each([
  { answering: "a voter", from: 2n, isLeader: true },
  { answering: "a learner", from: 4n, isLeader: false },
])(
  "only voters keep a leader from stepping down (dissertation §6.2): $answering answers",
  ({ from, isLeader }) => {
    const electionTimeoutTicks = 10;
    const solo = SoloMember.born([1n, 2n, 3n], [4n], { electionTimeoutTicks });
    solo.lead([2n, 3n]);
    for (let tick = 0; tick < 3 * electionTimeoutTicks; tick++) {
      solo.acknowledge(from, 2n);
      solo.node.tick();
    }
    expect(solo.node.status().role === "leader").toBe(isLeader);
  },
);
