import { expect, test } from "vitest";
import { calmShape, followerOf, leaderOf, putOf, runUntil, withCluster } from "./calm-cluster.ts";
import type { ReplicaCluster } from "./cluster/replica-cluster.ts";
import type { Slot } from "./cluster/types.ts";

const valueBytes = 50_000;
const values = 60;

/** Returns a follower that has missed all values, and whose link from the leader has this rate. */
function fallBehind(cluster: ReplicaCluster, bytesPerSecond: number): Slot {
  const { network, world } = cluster;
  const { index, replica, clock, member } = leaderOf(cluster);
  const follower = followerOf(cluster);
  follower.pause();
  runUntil(cluster, () => !member!.node.status().members.every(({ recentActive }) => recentActive));
  const endUs = world.nowUs + 1e6;
  runUntil(cluster, () => world.nowUs > endUs);
  for (let count = 1; count <= values; count++) {
    world.at(0, () => {
      const options = { deadlineMs: clock!.nowMs() + 5000, forward: false };
      void replica!.write([putOf("key", Buffer.alloc(valueBytes))], options);
    });
    runUntil(cluster, () => member!.machine.store.revision > count);
  }
  network.setLinkWeather(index, follower.index, { ...cluster.shape.network, bytesPerSecond });
  follower.resume();
  return follower;
}

/** Returns the bytes that the link could carry until the follower had all values, as a multiple of their size. */
function catchUp(cluster: ReplicaCluster, { member }: Slot, bytesPerSecond: number): number {
  const startUs = cluster.world.nowUs;
  for (let count = 1; count <= values; count++) {
    runUntil(cluster, () => member!.machine.store.revision > count);
  }
  return (bytesPerSecond * (cluster.world.nowUs - startUs)) / 1e6 / (values * valueBytes);
}

test.each([125_000, 20_000])(
  "a follower that catches up at %i bytes per second is sent each entry once",
  async (bytesPerSecond) => {
    await withCluster(calmShape(3), (cluster) => {
      const follower = fallBehind(cluster, bytesPerSecond);
      expect(catchUp(cluster, follower, bytesPerSecond)).toBeLessThan(1.05);
    });
  },
);

test("a follower catches up at 1 Mbit/s although its connections are reset every 5 s", async () => {
  await withCluster(calmShape(3), (cluster) => {
    const follower = fallBehind(cluster, 125_000);
    const leader = leaderOf(cluster);
    const reset = (): void => {
      cluster.network.reset(leader.index, follower.index);
      cluster.world.at(5e6, reset);
    };
    cluster.world.at(5e6, reset);
    expect(catchUp(cluster, follower, 125_000)).toBeLessThan(2);
  });
});
