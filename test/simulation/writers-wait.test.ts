import { NO_MEMBER } from "@rstore/replica/internal/raft/types";
import { expect, test } from "vitest";
import {
  calmShape,
  electionTimeoutMs,
  followerOf,
  leaderOf,
  putOf,
  runUntil,
  withCluster,
} from "./calm-cluster.ts";
import type { ReplicaCluster } from "./cluster/replica-cluster.ts";
import type { Slot } from "./cluster/types.ts";
import type { World } from "./world/world.ts";

/**
 * Two rounds of votes, the first entry of the term, and the write itself. A message takes one millisecond and a disk
 * write four.
 */
const roundsMs = 50;
const faults = 5;
const thinkMs = 20;
/** The pause after a cut: more than two election timeouts. */
const writesAfter = 100;

/** Writes through one replica, one value after another, and records the longest time without an acknowledgement. */
class Writer {
  longestMs = 0;
  acknowledged = 0;
  readonly #slot: Slot;
  readonly #world: World;
  #lastMs: number;
  #stopped = false;

  constructor(slot: Slot, world: World) {
    this.#slot = slot;
    this.#world = world;
    this.#lastMs = world.nowUs / 1000;
    void this.#write();
  }

  stop(): void {
    this.#noteWait();
    this.#stopped = true;
  }

  #noteWait(): void {
    const nowMs = this.#world.nowUs / 1000;
    this.longestMs = Math.max(this.longestMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
  }

  async #write(): Promise<void> {
    while (!this.#stopped) {
      const { replica, clock, name } = this.#slot;
      const options = { deadlineMs: clock!.nowMs() + 20 * electionTimeoutMs, forward: true };
      const outcomes = await replica!.write([putOf(name)], options).catch(() => []);
      if (outcomes[0]?.type === "put" && !this.#stopped) {
        this.#noteWait();
        this.acknowledged += 1;
      }
      await new Promise<void>((resolve) => this.#world.at(thinkMs * 1000, resolve));
    }
  }
}

/** A fault of a replica. The returned function ends it. */
type Fault = (cluster: ReplicaCluster, struck: Slot) => () => void;

const cutOff: Fault = ({ network, slots }, struck) => {
  for (const { index } of slots) {
    if (index === struck.index) continue;
    network.cut(index, struck.index);
    network.cut(struck.index, index);
  }
  return () => network.healAll();
};

const freezeDisk: Fault = (_, { disk }) => {
  disk.freeze();
  return () => disk.thaw();
};

/** All disks stand still for `forMs`. Soon after they work again, that of the struck replica stands still for good. */
const freezeAfterAllDisks =
  (forMs: number): Fault =>
  ({ world, slots }, struck) => {
    for (const { disk } of slots) {
      disk.freeze();
      world.at(forMs * 1000, () => disk.thaw());
    }
    world.at((forMs + 10 * thinkMs) * 1000, () => struck.disk.freeze());
    return () => struck.disk.thaw();
  };

/** The longest wait of the writers at the other replicas during a fault. */
function longestWaitMs(cluster: ReplicaCluster, struck: Slot, fault: Fault): number {
  const { world, slots } = cluster;
  const writers = slots.filter((slot) => slot !== struck).map((slot) => new Writer(slot, world));
  const haveWritten = (times: number): boolean => writers.every(({ acknowledged }) => acknowledged >= times);
  runUntil(cluster, () => haveWritten(5));
  const end = fault(cluster, struck);
  const enough = Math.max(...writers.map(({ acknowledged }) => acknowledged)) + writesAfter;
  runUntil(cluster, () => haveWritten(enough));
  for (const writer of writers) writer.stop();
  end();
  const leaders = (): Set<bigint | undefined> => new Set(slots.map(({ member }) => member?.leader));
  runUntil(cluster, () => leaders().size === 1 && !leaders().has(NO_MEMBER));
  return Math.max(...writers.map(({ longestMs }) => longestMs));
}

/** Strikes one cluster several times in a row, and returns what `strike` measured each time. */
function measureFaults(members: number, strike: (cluster: ReplicaCluster) => number): Promise<number[]> {
  return withCluster(calmShape(members), (cluster) => Array.from({ length: faults }, () => strike(cluster)));
}

test.each([
  { members: 3, fault: "is cut off", strike: cutOff },
  { members: 5, fault: "is cut off", strike: cutOff },
  { members: 3, fault: "has a disk that stands still (B12)", strike: freezeDisk },
  { members: 3, fault: "stalls soon after all disks did", strike: freezeAfterAllDisks(1700) },
])(
  "no writer waits longer than two election timeouts when the leader of $members $fault",
  async ({ members, strike }) => {
    const waits = await measureFaults(members, (cluster) =>
      longestWaitMs(cluster, leaderOf(cluster), strike),
    );
    expect(Math.max(...waits)).toBeLessThanOrEqual(2 * electionTimeoutMs + roundsMs);
    // The fault made an election necessary.
    expect(Math.min(...waits)).toBeGreaterThan(electionTimeoutMs / 2);
  },
);

test("a leader stays while writes to all disks take between half a timeout and two timeouts", async () => {
  const elections = await measureFaults(3, (cluster) => {
    const { slots, world, shape } = cluster;
    const { node } = leaderOf(cluster).member!;
    const { term } = node;
    const slow = { ...shape.disk, flushMinUs: 500_000, flushMaxUs: 2_000_000 };
    for (const { disk } of slots) disk.setWeather(slow);
    const writers = slots.map((slot) => new Writer(slot, world));
    runUntil(cluster, () => writers.every(({ acknowledged }) => acknowledged >= 15));
    for (const writer of writers) writer.stop();
    return Number(node.term - term);
  });
  expect(elections).toEqual(Array(faults).fill(0));
});

test("an isolated follower does not delay writes through other replicas", async () => {
  const waits = await measureFaults(3, (cluster) => longestWaitMs(cluster, followerOf(cluster), cutOff));
  expect(Math.max(...waits)).toBeLessThanOrEqual(thinkMs + roundsMs);
});
