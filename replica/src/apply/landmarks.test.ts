import { expect, test } from "vitest";
import { LANDMARKS_MAX } from "./landmarks.ts";
import { TestMember } from "./testing/test-member.ts";

function command(member: TestMember, timeMs: number): void {
  member.applier.apply([member.propose([], 0, timeMs)]);
}

function landmarksOf({ applier }: TestMember): number[][] {
  return applier.landmarks.map(({ index, term, timeMs }) => [Number(index), Number(term), timeMs]);
}

test("the first entry, the first command and the last entry of each term outlast a restart", () => {
  const member = new TestMember();
  command(member, 100);
  command(member, 101);
  member.beginTerm();
  command(member, 200);
  member.flush();
  member.restart();
  command(member, 201);
  command(member, 202);
  expect(landmarksOf(member)).toEqual([
    [2, 1, 100],
    [3, 1, 0],
    [4, 2, 0],
    [5, 2, 200],
    [7, 2, 0],
  ]);
});

test("a configuration is a landmark only before the first command of its term", () => {
  const member = new TestMember();
  member.reconfigure();
  command(member, 100);
  member.reconfigure();
  command(member, 101);
  expect(landmarksOf(member)).toEqual([
    [2, 1, 1],
    [3, 1, 100],
    [5, 1, 0],
  ]);
});

test("the landmarks of the oldest terms are dropped", () => {
  const member = new TestMember();
  for (let term = 2; term <= LANDMARKS_MAX; term++) member.beginTerm();
  member.flush();
  member.restart();
  const landmarks = landmarksOf(member);
  expect(landmarks).toHaveLength(LANDMARKS_MAX + 1);
  expect(landmarks.at(-2)).toEqual([LANDMARKS_MAX, LANDMARKS_MAX, 0]);
});
