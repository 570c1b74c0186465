import { expect, test } from "vitest";
import { calmShape, followerOf, leaderOf, putOf, runUntil, withCluster } from "./calm-cluster.ts";
import type { ReplicaCluster } from "./cluster/replica-cluster.ts";
import type { Slot } from "./cluster/types.ts";

const valueBytes = 1000;
const writesPerSecond = 10;

/** Writes at a steady rate until the returned function is called. */
function keepWriting(cluster: ReplicaCluster): () => void {
  const { replica, clock } = leaderOf(cluster);
  let isStopped = false;
  const write = (): void => {
    if (isStopped) return;
    void replica!.write([putOf("key", Buffer.alloc(valueBytes))], {
      deadlineMs: clock!.nowMs() + 5000,
      forward: false,
    });
    cluster.world.at(1e6 / writesPerSecond, write);
  };
  cluster.world.at(0, write);
  return () => {
    isStopped = true;
  };
}

/** Limits the link from the leader to `factor` times the rate of the writes. */
function limitLink(cluster: ReplicaCluster, to: Slot, factor: number): void {
  const bytesPerSecond = factor * writesPerSecond * valueBytes;
  cluster.network.setLinkWeather(leaderOf(cluster).index, to.index, {
    ...cluster.shape.network,
    bytesPerSecond,
  });
}

const revisionAt = ({ member }: Slot): bigint => member!.machine.store.revision;

test("a follower catches up although more is written during its snapshot than the log usually keeps (A15)", async () => {
  const shape = calmShape(3);
  const small = {
    logRetainedBytes: 20_000,
    appendMaxBytes: 2000,
    inflightMaxMessages: 4,
    snapshotChunkBytes: 8000,
  };
  await withCluster({ ...shape, limits: { ...shape.limits, ...small } }, (cluster) => {
    const follower = followerOf(cluster);
    follower.pause();
    keepWriting(cluster);
    runUntil(cluster, () => revisionAt(leaderOf(cluster)) > 300n);
    limitLink(cluster, follower, 3);
    follower.resume();
    const problems = () => follower.replica!.problems();
    runUntil(cluster, () => problems().join().includes("snapshot"));
    runUntil(cluster, () => revisionAt(follower) > 300n);
    // During this burst the follower loses more than the log usually keeps.
    for (let writers = 0; writers < 8; writers++) cluster.world.at(2e6, keepWriting(cluster));
    runUntil(
      cluster,
      () => problems().length === 0 || leaderOf(cluster).member!.snapshots.sender.underWay > 0,
    );
    expect(problems()).toEqual([]);
    expect(revisionAt(leaderOf(cluster)) - revisionAt(follower)).toBeLessThan(2 * writesPerSecond);
  });
});

test("a follower whose link is too slow for the writes is not ready until it has caught up, even if nobody reads from it", async () => {
  await withCluster(calmShape(3), (cluster) => {
    const follower = followerOf(cluster);
    const { readiness } = follower.member!;
    runUntil(cluster, () => readiness.isCaughtUp);
    limitLink(cluster, follower, 0.4);
    const stop = keepWriting(cluster);
    runUntil(cluster, () => revisionAt(leaderOf(cluster)) > 60n);
    runUntil(cluster, () => !readiness.isCaughtUp);
    expect(readiness.problems("long")).toEqual([expect.stringContaining("too slow for the writes")]);
    stop();
    runUntil(cluster, () => readiness.isCaughtUp);
    expect(revisionAt(follower)).toBe(revisionAt(leaderOf(cluster)));
  });
});
