import type { Random } from "../world/random.ts";
import type { FaultKind, OperationMix, Shape } from "./types.ts";

/** The focus of a run. It influences the shape and the faults. */
export type Theme =
  | "mixed"
  | "reads"
  | "writes"
  | "contention"
  | "compaction"
  | "snapshots"
  | "membership"
  | "elections"
  | "slow-votes"
  | "durability"
  | "joint"
  | "damage"
  | "forwarding"
  | "transfers"
  | "upgrades"
  | "transactions"
  | "leases"
  | "watches"
  | "operator"
  | "rollouts"
  | "drains";

export interface ThemeBend {
  /** The relative frequency if no theme was requested. */
  readonly weight: number;
  /** These operations are always included. */
  readonly mix?: Partial<OperationMix>;
  /** These faults are always included, and are more frequent by this factor. */
  readonly kinds?: Partial<Record<FaultKind, number>>;
  /** The probability that clients use services (types.ts, `ServiceShape`). */
  readonly services?: number;
  readonly spare?: readonly [least: number, most: number];
  readonly bend?: (shape: Shape, random: Random) => Partial<Shape>;
}

const slowDisk = (shape: Shape, random: Random): Partial<Shape> => {
  const flushMinUs = random.pick([1000, 20_000, 60_000]);
  return { disk: { ...shape.disk, flushMinUs, flushMaxUs: flushMinUs * random.pick([1, 4]) } };
};

const nervous = (_: Shape, random: Random): Partial<Shape> => {
  const electionTimeoutMs = random.pick([150, 200, 300]);
  const heartbeatIntervalMs = Math.floor(electionTimeoutMs / random.between(5, 8) / 10) * 10;
  return { electionTimeoutMs, heartbeatIntervalMs };
};

/** Keeps long logs, so that different logs are corrected in small steps and not by a snapshot. */
const longLogs = ({ limits }: Shape, random: Random): Partial<Shape> => ({
  limits: { ...limits, logRetainedEntries: 20_000, appendMaxBytes: random.pick([1, 150, 1024 * 1024]) },
});

/** An operator manages the cluster. Nobody else changes the membership or resets removed members. */
const managed = (sizes: readonly number[]): Omit<ThemeBend, "weight"> => ({
  mix: { changeMembership: 0 },
  // If its peers refuse a replica because of an old copy, the replica does not report it, so the operator would not
  // replace it.
  kinds: { "change-membership": 0, "replace-lost": 0, "old-copy": 0, crash: 2, wipe: 1 },
  spare: [1, 3],
  bend: (shape, random) => ({
    ...nervous(shape, random),
    members: random.pick(sizes),
    operator: {
      replaceAfterSeconds: random.pick([10, 30, 60]),
      catchUpDeadlineSeconds: random.pick([15, 60, 300]),
      whenScaled: random.pick(["Retain", "Delete"]),
      attachable: random.chance(0.3),
    },
  }),
});

export const themes: Readonly<Record<Theme, ThemeBend>> = {
  mixed: { weight: 4, services: 0.3 },
  reads: {
    weight: 2,
    mix: { get: 25, getSerializable: 10, getAtLeast: 8, getAtRevision: 6, range: 6 },
    kinds: { "pause-leader": 4, "isolate-leader": 4, "link-weather": 3, "one-way": 1, transfer: 1 },
    bend: (shape, random) => ({
      ...nervous(shape, random),
      members: random.pick([3, 3, 3, 5]),
      keys: random.between(1, 3),
      thinkMeanMs: Math.round((shape.clients / 60) * 1000),
    }),
  },
  writes: {
    weight: 2,
    mix: { put: 40, compareAndSet: 10 },
    kinds: { "crash-leader": 2, "crash-at-call": 2 },
  },
  contention: {
    weight: 2,
    mix: { compareAndSet: 25, get: 15, put: 8 },
    kinds: { partition: 2, transfer: 2 },
    bend: (shape, random) => {
      const clients = random.between(3, 8);
      return {
        clients,
        keys: random.between(1, 2),
        thinkMeanMs: (shape.thinkMeanMs / shape.clients) * clients,
      };
    },
  },
  compaction: {
    weight: 2,
    mix: { delete: 12, deleteRange: 5, compact: 5, getAtRevision: 6 },
    kinds: { "crash-at-call": 2 },
  },
  snapshots: {
    weight: 3,
    mix: { put: 30, delete: 6, compact: 2 },
    kinds: {
      crash: 3,
      "crash-at-call": 4,
      "crash-leader": 2,
      "isolate-leader": 3,
      partial: 2,
      pause: 2,
      flap: 2,
      "reset-connections": 3,
      "disk-weather": 2,
      "strike-install": 4,
      transfer: 2,
    },
    // If messages can be lost, transfers are interrupted and continued.
    bend: (shape, random) => ({
      ...(random.chance(0.5) ? nervous(shape, random) : {}),
      network: { ...shape.network, lossChance: random.pick([0, 0.001, 0.01]) },
    }),
  },
  membership: {
    weight: 4,
    mix: { changeMembership: 1.5, transfer: 0.6 },
    kinds: { "change-membership": 8, "strike-change": 2, "bootstrap-again": 2, transfer: 2 },
    spare: [1, 3],
  },
  elections: {
    weight: 1,
    mix: { put: 30 },
    kinds: {
      "isolate-leader": 4,
      "crash-leader": 3,
      "crash-at-call": 3,
      partition: 3,
      partial: 2,
      "one-way": 1,
      "crash-all": 2,
      "freeze-disk": 3,
      flap: 2,
      "reset-connections": 3,
    },
    bend: (shape, random) => ({
      ...nervous(shape, random),
      ...slowDisk(shape, random),
      ...longLogs(shape, random),
    }),
  },
  /** Each disk write takes longer than the election timeout, and leaders are lost. Only on request. */
  "slow-votes": {
    weight: 0,
    kinds: { "crash-leader": 4, "isolate-leader": 4 },
    bend: ({ disk }, random) => ({
      members: random.pick([3, 4, 5]),
      electionTimeoutMs: 150,
      heartbeatIntervalMs: 20,
      disk: { ...disk, flushMinUs: 160_000, flushMaxUs: 240_000, stallChance: 0 },
    }),
  },
  durability: {
    weight: 1,
    mix: { put: 40, compareAndSet: 10 },
    kinds: { "crash-all": 3, crash: 3, "crash-at-call": 4, "disk-weather": 2, "fail-flush": 3 },
    bend: (shape, random) => ({ ...slowDisk(shape, random), members: random.pick([1, 1, 2, 3, 3]) }),
  },
  joint: {
    weight: 1,
    mix: { put: 20, get: 20, changeMembership: 1.5 },
    kinds: {
      "change-membership": 10,
      "strike-change": 6,
      "hasty-change": 2,
      "isolate-leader": 3,
      "crash-leader": 2,
      partition: 3,
      partial: 1,
      "one-way": 1,
      "crash-at-call": 2,
    },
    spare: [2, 3],
    bend: (shape, random) => ({
      ...nervous(shape, random),
      ...longLogs(shape, random),
      members: random.between(1, 4),
    }),
  },
  damage: {
    weight: 2,
    kinds: {
      "flip-bit": 6,
      wipe: 3,
      "lose-log": 2,
      "old-copy": 3,
      "fail-read": 2,
      "fail-flush": 2,
      "replace-lost": 4,
      crash: 3,
      "crash-at-call": 2,
    },
    // A lost store is rebuilt from a complete log, or otherwise received from a peer.
    bend: ({ limits }, random) => ({
      members: random.pick([3, 3, 4, 5]),
      limits: {
        ...limits,
        logRetainedEntries: random.pick([0, 10, 20_000]),
        compactionMarginEntries: random.pick([0, 5, 128]),
      },
    }),
  },
  forwarding: {
    weight: 1,
    mix: { put: 20, compareAndSet: 15, get: 10 },
    kinds: {
      "reset-connections": 5,
      "link-weather": 3,
      "isolate-leader": 2,
      "pause-leader": 2,
      "crash-leader": 2,
      transfer: 2,
    },
    bend: (_, random) => ({ members: random.pick([3, 3, 5]), keys: random.between(1, 4) }),
  },
  transfers: {
    weight: 1,
    mix: { put: 25, compareAndSet: 10, transfer: 3 },
    kinds: { transfer: 10, "one-way": 2, partition: 2, pause: 2, "link-weather": 2 },
    bend: (shape, random) => ({ ...nervous(shape, random), members: random.pick([3, 3, 5]) }),
  },
  /** Programs are replaced by newer ones, and also by older ones until the cluster version is raised. */
  upgrades: {
    weight: 2,
    services: 0.5,
    mix: { changeMembership: 1 },
    kinds: { "change-membership": 8, "crash-leader": 2, "isolate-leader": 2, "link-weather": 2, transfer: 2 },
    spare: [1, 2],
    bend: (_, random) => ({
      members: random.pick([1, 2, 3, 3, 3, 4, 5]),
      upgrade: { newest: random.pick([2, 2, 3]) },
    }),
  },
  /** Transactions and deletes with several steps, interrupted by crashes and snapshots. */
  transactions: {
    weight: 3,
    services: 1,
    mix: { put: 5, get: 2, compact: 1 },
    kinds: {
      "crash-at-call": 6,
      crash: 2,
      "crash-leader": 2,
      "isolate-leader": 2,
      "strike-install": 2,
      "link-weather": 2,
    },
    bend: ({ limits }, random) => ({
      members: random.pick([1, 3, 3, 3, 5]),
      limits: {
        ...limits,
        flushBytes: random.pick([1, 1000, limits.flushBytes]),
        flushIntervalMs: random.pick([5, 20, 200]),
        logRetainedEntries: random.pick([0, 3, 20_000]),
        compactionMarginEntries: random.pick([0, 5]),
      },
    }),
  },
  /** Leases and sessions with faults that affect time: elections, pauses, and clocks with other rates. */
  leases: {
    weight: 3,
    services: 1,
    mix: { put: 5, get: 2, transfer: 2 },
    kinds: {
      transfer: 8,
      "pause-leader": 4,
      "isolate-leader": 4,
      "crash-leader": 3,
      "clock-rate": 4,
      partition: 2,
      pause: 2,
      "crash-all": 1,
    },
    bend: (shape, random) => ({ ...nervous(shape, random), members: random.pick([1, 3, 3, 3, 5]) }),
  },
  /** Watches of recently deleted and compacted keys, on members that lag behind and receive snapshots. */
  watches: {
    weight: 3,
    services: 1,
    mix: { put: 8, delete: 10, deleteRange: 3, get: 1, compact: 6 },
    kinds: {
      crash: 2,
      "isolate-leader": 3,
      pause: 2,
      partial: 2,
      "strike-install": 2,
      "reset-connections": 2,
      transfer: 1,
    },
    bend: ({ limits }, random) => ({
      members: random.pick([1, 3, 3, 3, 5]),
      limits: {
        ...limits,
        flushIntervalMs: random.pick([5, 20, 200]),
        logRetainedEntries: random.pick([0, 3, 20_000]),
        compactionMarginEntries: random.pick([0, 5]),
      },
    }),
  },
  operator: { ...managed([1, 2, 3, 3, 3, 3, 4, 5]), weight: 3 },
  /** Many changes of the template, in a store that keeps its majority without two members. Only on request. */
  rollouts: { ...managed([5]), weight: 0 },
  /** A member loses its claim, and a drain tries to evict another one until the budget allows it. Only on request. */
  drains: { ...managed([3]), weight: 0 },
};
