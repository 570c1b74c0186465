import type { PutOperation } from "@rstore/replica/internal/apply/operation";
import { limits } from "@rstore/replica/internal/runtime/limits";
import { foundCluster } from "./cluster/found-cluster.ts";
import type { ReplicaCluster } from "./cluster/replica-cluster.ts";
import type { Slot } from "./cluster/types.ts";
import { fairWeather } from "./network/network-bench.ts";
import { drawPlan } from "./plan/draw-plan.ts";
import type { Shape } from "./plan/types.ts";
import { assemble } from "./run.ts";
import { Coverage } from "./world/coverage.ts";
import { fromEventLoop } from "./world/microtasks.ts";
import { World } from "./world/world.ts";

export const electionTimeoutMs = 1000;
const MiB = 1024 * 1024;

/** A cluster with production's limits on a network without faults. Its disks have realistic delays. */
export function calmShape(members: number): Shape {
  return {
    ...drawPlan(1).shape,
    members,
    slots: members,
    clients: 0,
    electionTimeoutMs,
    heartbeatIntervalMs: electionTimeoutMs / 10,
    throughCodecs: false,
    operator: undefined,
    limits: {
      flushBytes: 16 * MiB,
      flushIntervalMs: 200,
      logRetainedEntries: 20_000,
      logRetainedBytes: 64 * MiB,
      logPinnedMaxBytes: 512 * MiB,
      compactionMarginEntries: 128,
      appendMaxBytes: limits.appendMaxBytes,
      inflightMaxMessages: 128,
      entryMaxOperations: 4096,
      snapshotChunkBytes: MiB / 4,
      valueMaxBytes: 1000,
    },
    network: fairWeather,
    disk: { flushMinUs: 1000, flushMaxUs: 4000, stallChance: 0, stallMeanUs: 0 },
  };
}

/** Founds a cluster without planned faults, and returns what `use` returns. */
export function withCluster<T>(shape: Shape, use: (cluster: ReplicaCluster) => T): Promise<T> {
  return fromEventLoop(() => {
    const seed = shape.members;
    const world = new World({ seed, coverage: new Coverage(), transcript: undefined });
    const { cluster } = assemble({ seed, shape, faults: [] }, world);
    let isFounded = false;
    world.at(0, () => {
      for (const slot of cluster.slots) slot.start();
      void foundCluster(cluster, () => false).then(() => {
        isFounded = true;
      });
    });
    runUntil(cluster, () => isFounded);
    return use(cluster);
  });
}

export function runUntil(cluster: ReplicaCluster, isDone: () => boolean): void {
  const limitUs = cluster.world.nowUs + 60 * electionTimeoutMs * 1000;
  while (!isDone()) if (!cluster.step(limitUs)) throw new Error("the condition was not reached");
}

export function putOf(name: string, value = Buffer.from(name)): PutOperation {
  const key = Buffer.from(name);
  return { type: "put", key, value, lease: 0n, previous: false, expectedModRevision: undefined };
}

export const leaderOf = (cluster: ReplicaCluster): Slot => cluster.leaders()[0]!;
export const followerOf = ({ slots }: ReplicaCluster): Slot =>
  slots.find(({ member }) => member?.isLeader === false)!;
