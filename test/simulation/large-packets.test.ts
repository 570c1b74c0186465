import { expect, test } from "vitest";
import { calmShape, followerOf, leaderOf, putOf, runUntil, withCluster } from "./calm-cluster.ts";
import type { ReplicaCluster } from "./cluster/replica-cluster.ts";

function putLarge(cluster: ReplicaCluster, { replica, clock } = leaderOf(cluster)): void {
  cluster.world.at(0, () => {
    const options = { deadlineMs: clock!.nowMs() + 5000, forward: true };
    replica!.write([putOf("key", Buffer.alloc(5000))], options).catch(() => {});
  });
}

test.each([3, 5])(
  "of %i members another one leads if the leader's network drops large packets (A19)",
  async (members) => {
    await withCluster(calmShape(members), (cluster) => {
      const faulty = leaderOf(cluster);
      const { machine } = followerOf(cluster).member!;
      for (const { index } of cluster.slots) {
        cluster.network.setLinkWeather(faulty.index, index, {
          ...cluster.shape.network,
          packetMaxBytes: 1400,
        });
      }
      putLarge(cluster);
      runUntil(cluster, () => cluster.leaders().some((leader) => leader !== faulty));
      expect([machine.store.revision, faulty.member!.node.resignations]).toEqual([1n, 1]);
      putLarge(cluster);
      runUntil(cluster, () => cluster.slots.every(({ member }) => member!.machine.store.revision === 2n));
    });
  },
);

test("another member leads if large packets don't reach the leader (A19)", async () => {
  await withCluster(calmShape(3), (cluster) => {
    const faulty = leaderOf(cluster);
    for (const slot of cluster.slots.filter((slot) => slot !== faulty)) {
      cluster.network.setLinkWeather(slot.index, faulty.index, {
        ...cluster.shape.network,
        packetMaxBytes: 1400,
      });
      putLarge(cluster, slot);
    }
    runUntil(cluster, () => cluster.leaders().some((leader) => leader !== faulty));
    const { store } = leaderOf(cluster).member!.machine;
    expect(store.revision).toBe(1n);
    putLarge(cluster);
    runUntil(cluster, () => store.revision === 2n);
  });
});

test("an idle leader with a good network stays", async () => {
  await withCluster(calmShape(3), (cluster) => {
    const { node } = leaderOf(cluster).member!;
    const { term } = node;
    const endUs = cluster.world.nowUs + 50e6;
    runUntil(cluster, () => cluster.world.nowUs > endUs);
    expect(node.term).toBe(term);
  });
});
