import { expect, test } from "vitest";
import { calmShape, followerOf, leaderOf, putOf, runUntil, withCluster } from "./calm-cluster.ts";
import type { ReplicaCluster } from "./cluster/replica-cluster.ts";
import type { Slot } from "./cluster/types.ts";

/** One client, which pauses between its writes. */
function keepWriting({ world }: ReplicaCluster, { replica, clock }: Slot): void {
  const write = (): void => {
    const options = { deadlineMs: clock!.nowMs() + 2000, forward: true };
    const again = () => clock!.after(500, write);
    replica!.write([putOf("key", Buffer.alloc(5000))], options).then(again, again);
  };
  world.at(0, write);
}

function dropLargePackets({ network, shape }: ReplicaCluster, from: Slot, to: Slot): void {
  network.setLinkWeather(from.index, to.index, { ...shape.network, packetMaxBytes: 1400 });
}

const reportsStall = ({ replica }: Slot): boolean =>
  replica!.status().problems.some((problem) => problem.startsWith("writes wait"));

test("a leader that commits nothing reports it and stays ready, as does a follower with writes (A19)", async () => {
  await withCluster(calmShape(3), (cluster) => {
    const [leader, follower] = [leaderOf(cluster), followerOf(cluster)];
    for (const slot of cluster.slots) dropLargePackets(cluster, leader, slot);
    keepWriting(cluster, follower);
    runUntil(cluster, () => reportsStall(leader) && reportsStall(follower));
    expect(cluster.slots.flatMap(({ replica }) => replica!.readiness())).toEqual([]);
    runUntil(cluster, () => cluster.slots.every(({ member }) => member!.machine.store.revision > 1n));
    expect(cluster.slots.some(reportsStall)).toBe(false);
  });
});

test("a follower reports that its writes don't reach the leader (A19)", async () => {
  await withCluster(calmShape(3), (cluster) => {
    const [leader, follower] = [leaderOf(cluster), followerOf(cluster)];
    dropLargePackets(cluster, follower, leader);
    keepWriting(cluster, follower);
    runUntil(cluster, () => reportsStall(follower));
    expect(reportsStall(leader)).toBe(false);
  });
});
