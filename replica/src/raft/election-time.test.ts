import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { expect, test } from "vitest";
import { TimedCluster, timedLimits } from "./timed-cluster.ts";

const ELECTIONS = 300;
const { electionTimeoutTicks } = timedLimits;

/** Two rounds of votes and the first append, each with its response, and the three disk writes between them. */
const roundsMax = (delayMax: number, flushMax: number): number => 6 * delayMax + 3 * flushMax;

interface Elections {
  readonly voters: number;
  readonly delayMax: number;
  readonly flushMax: number;
  readonly fault: "isolate" | "kill";
}

/** Ticks from the loss of the leader until the next leader has committed an entry. */
function ticksWithoutLeader(seed: number, { voters, delayMax, flushMax, fault }: Elections): number {
  const random = new SeededRandom(seed);
  const cluster = new TimedCluster({ voters, random, delayMax, flushMax });
  expect(cluster.runUntil(10 * electionTimeoutTicks, () => cluster.leader !== undefined)).toBe(true);
  cluster.runUntil(cluster.now + random.next() * electionTimeoutTicks);
  const former = cluster.leader!;
  cluster[fault](former);
  const lostAt = cluster.now;
  const isServed = (): boolean =>
    [...cluster.nodes].some(([id, node]) => id !== former && node.status().committedInTerm);
  cluster.runUntil(lostAt + 10 * electionTimeoutTicks, isServed);
  return cluster.now - lostAt;
}

/** Describes each election that exceeded the limit. */
function lateElections(elections: Elections, limitTicks: number): string[] {
  const late: string[] = [];
  for (let seed = 1; seed <= ELECTIONS; seed++) {
    const ticks = ticksWithoutLeader(seed, elections);
    if (ticks > limitTicks) late.push(`seed ${seed}: ${ticks.toFixed(0)} ticks`);
  }
  return late;
}

const machines = [
  { voters: 3, delayMax: 0.1, flushMax: 0.5 },
  { voters: 3, delayMax: 2, flushMax: 2 },
  { voters: 5, delayMax: 0.1, flushMax: 0.5 },
  { voters: 5, delayMax: 2, flushMax: 2 },
];

test.each(machines)(
  "the next leader commits within two timeouts after a leader falls silent: %o",
  (machine) => {
    const limit = 2 * electionTimeoutTicks + roundsMax(machine.delayMax, machine.flushMax);
    expect(lateElections({ ...machine, fault: "isolate" }, limit)).toEqual([]);
  },
);

test.each([3, 5])("%i voters elect a leader though a disk write takes several timeouts", (voters) => {
  const flushMax = 6 * electionTimeoutTicks;
  const leaderless: number[] = [];
  for (let seed = 1; seed <= 30; seed++) {
    const cluster = new TimedCluster({ voters, random: new SeededRandom(seed), delayMax: 2, flushMax });
    cluster.isolate(1n);
    const isServed = (): boolean => [...cluster.nodes.values()].some((node) => node.status().committedInTerm);
    if (!cluster.runUntil(20 * flushMax, isServed)) leaderless.push(seed);
  }
  expect(leaderless).toEqual([]);
});

test.each(machines)(
  "the next leader commits within half a timeout after a leader is killed: %o",
  (machine) => {
    const limit = electionTimeoutTicks / 2 + roundsMax(machine.delayMax, machine.flushMax);
    expect(lateElections({ ...machine, fault: "kill" }, limit)).toEqual([]);
  },
);
