import { expect, test } from "vitest";
import { entry, SoloMember } from "./solo-member.ts";
import { TRANSCRIPT_OPTIONS } from "./transcript-cluster.ts";

const { electionTimeoutTicks } = TRANSCRIPT_OPTIONS;

function lagging(solo: SoloMember): bigint[] {
  return solo.node
    .status()
    .members.filter((member) => member.lagging)
    .map(({ id }) => id);
}

/** Commits one entry in each tick with the help of member 2. Member 3 acknowledges `behindTicks` later. */
function commitFor(solo: SoloMember, ticks: number, behindTicks: number, each = (): void => {}): void {
  for (let tick = 0; tick < ticks; tick++) {
    solo.node.propose(Buffer.from("a"));
    solo.drain();
    const { lastIndex } = solo.node.status();
    solo.acknowledge(2n, lastIndex);
    if (lastIndex > behindTicks) solo.acknowledge(3n, lastIndex - BigInt(behindTicks));
    solo.node.tick();
    each();
  }
}

function leader(): SoloMember {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.lead([2n, 3n]);
  return solo;
}

test("a member that stays less than two election timeouts behind never lags", () => {
  const solo = leader();
  commitFor(solo, 100, 2 * electionTimeoutTicks - 1, () => expect(lagging(solo)).toEqual([]));
});

test("a member that stays four election timeouts behind lags, although it makes progress", () => {
  const solo = leader();
  commitFor(solo, 4 * electionTimeoutTicks, 4 * electionTimeoutTicks);
  commitFor(solo, 100, 4 * electionTimeoutTicks, () => expect(lagging(solo)).toEqual([3n]));
});

test("a member that lacks a single old entry lags until it has that entry", () => {
  const solo = leader();
  commitFor(solo, 1, 1);
  for (let tick = 0; tick < 4 * electionTimeoutTicks; tick++) {
    solo.acknowledge(2n, 3n);
    solo.node.tick();
  }
  expect(lagging(solo)).toEqual([3n]);
  solo.acknowledge(3n, 3n);
  expect(lagging(solo)).toEqual([]);
});

test("a new leader knows of a lag from the first answer of the member, and assumes none before", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.append(2n, 1n, [1n, 1n], [entry(2n, 1n), entry(3n, 1n)], 3n);
  solo.drain();
  solo.node.campaign();
  for (const type of ["PreVoteResponse", "RequestVoteResponse"] as const) {
    solo.drain();
    solo.node.step({ type, from: 2n, to: 1n, term: 2n, granted: true });
  }
  solo.drain();
  expect(solo.node.status().role).toBe("leader");
  expect(lagging(solo)).toEqual([]);
  const rejection = { type: "AppendEntriesResponse", to: 1n, term: 2n, index: 3n, rejected: true } as const;
  solo.node.step({ ...rejection, from: 3n, hintIndex: 2n, hintTerm: 1n });
  expect(lagging(solo)).toEqual([3n]);
});
