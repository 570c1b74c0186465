import type { ReplicatedStoreSpec } from "@rstore/operator/internal/api/v1alpha1/types";
import { expect } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { maintenanceAt } from "../../cluster/services.ts";
import { Site, settleMs } from "../site.ts";
import { uidOf } from "../stand-in/objects.ts";
import type { World } from "../world.ts";
import { spread } from "./nodes.ts";

const wait = { timeoutMs: settleMs, intervalMs: 100 };
const raiseRevision = 5_000_000_000;

/**
 * Two of three nodes are lost with their disks. Nothing happens until the present plan is confirmed. Then the store goes on
 * with the third disk, although the operator is killed and the confirmation is removed meanwhile.
 */
export function goesOnWithOneDisk(world: World): Promise<void> {
  return Site.use(world, "recovery", {}, async (site) => {
    const { operator } = await spread(site);
    const { clusterId } = (await site.read()).status ?? {};
    const [survivor, ...others] = await site.pods();
    const isKept = async () =>
      (await fetch(`http://${survivor?.status?.podIP}:4001/key/before?consistency=serializable`)).ok;
    await eventually("the survivor to have the write", isKept, wait);
    const claims = (await site.claims()).map(uidOf);
    for (const { spec } of others) await world.admin.remove("nodes", { name: spec!.nodeName! });

    const recovery = await eventually("the plan", async () => (await site.read()).status?.recovery, wait);
    expect(recovery).toMatchObject({
      slot: 0,
      clusterId,
      disks: [{ slot: 0, lastWriteTime: expect.any(String) }],
    });
    const setRecover = (recover: ReplicatedStoreSpec["recover"] | null) =>
      world.admin.patch(
        "replicatedstores",
        { namespace: site.namespace, name: site.store },
        { spec: { recover } },
      );
    await setRecover({ plan: `${recovery.disks[0]!.memberId}-1-1` });
    await eventually(
      "the outdated plan to be refused",
      async () => {
        const degraded = (await site.read()).status?.conditions?.find(({ type }) => type === "Degraded");
        return degraded?.reason === "MajorityLost" && degraded.message.includes("and not ");
      },
      wait,
    );
    expect((await site.claims()).map(uidOf)).toEqual(claims);

    await setRecover({ plan: recovery.plan, raiseRevision });
    await eventually(
      "the recovery to begin",
      async () => (await site.read()).status?.recovery?.startedTime,
      wait,
    );
    await operator.kill();
    await setRecover(null);
    await site.startOperator("next");
    const status = await site.expectWhole(3);
    expect(status.clusterId).not.toBe(clusterId);
    expect(status.recovery).toBeUndefined();
    const after = (await site.claims()).map(uidOf);
    expect(after.filter((uid) => claims.includes(uid))).toEqual([claims[0]]);
    const [recovered] = await site.pods();
    const { header } = await maintenanceAt(`http://${recovered?.status?.podIP}:4001`).status({});
    expect(header?.revision).toBeGreaterThan(raiseRevision);
  });
}
