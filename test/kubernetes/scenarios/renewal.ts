import type { V1Pod, V1StatefulSet } from "@rstore/operator/internal/kube/objects";
import { expect } from "vitest";
import type { Fate } from "../api-proxy.ts";
import { Site } from "../site.ts";
import type { World } from "../world.ts";
import { newVolumesHave, sizeOfNewVolumes, until } from "./volume-growth.ts";

const storage = (size: string) => ({ size, storageClassName: "standard" });
const isRenewal = (method: string, path: string) => method === "DELETE" && path.includes("/statefulsets/");
const uidsOf = (pods: readonly V1Pod[]) => pods.map(({ metadata }) => metadata?.uid);

/** Calls `meanwhile` when the StatefulSet of a store of three was deleted, to be recreated for larger volumes. */
async function renew(site: Site, meanwhile: () => Promise<unknown>): Promise<void> {
  await site.startOperator();
  await site.apply({ replicas: 3, storage: storage("1Gi") });
  await site.settled(3);
  let isDone = false;
  site.audit.interference = {
    async after({ method, path }): Promise<Fate> {
      if (isDone || !isRenewal(method, path)) return "pass";
      await meanwhile();
      isDone = true;
      return "pass";
    },
  };
  await site.apply({ replicas: 3, storage: storage("2Gi") });
  await until("the StatefulSet to be deleted", async () => isDone);
}

/**
 * Kubernetes replaces the pods of a paused store, even if it was paused while its StatefulSet was being recreated.
 */
export function finishesRenewalWhilePaused(world: World): Promise<void> {
  return Site.use(world, "paused-renewal", {}, async (site) => {
    const { namespace, store: name } = site;
    const pause = '{"spec":{"paused":true}}';
    let before: readonly V1Pod[] = [];
    await renew(site, async () => {
      before = await site.pods();
      await world.kubectl.run("patch", "rstore", name, "-n", namespace, "--type=merge", "-p", pause);
    });
    await newVolumesHave(site, "2Gi");
    const set = await world.admin.read<V1StatefulSet>("statefulsets", { namespace, name });
    await until("the new StatefulSet alone to own the pods", async () =>
      (await site.pods()).every(({ metadata }) => {
        const owners = metadata?.ownerReferences?.map(({ uid }) => uid);
        return owners?.join() === set?.metadata?.uid;
      }),
    );
    expect(uidsOf(await site.pods())).toEqual(uidsOf(before));
    await world.kubectl.run("delete", "pod", `${name}-1`, "-n", namespace, "--wait=false");
    await until("Kubernetes to restart a pod", async () => {
      const [, pod] = await site.pods();
      return pod !== undefined && pod.metadata?.uid !== before[1]?.metadata?.uid;
    });
  });
}

/** Kubernetes itself ends the pods of a deleted store that keeps its claims, since nothing waits for the operator. */
export function leavesNoPodsOfDeletedStore(world: World): Promise<void> {
  return Site.use(world, "deleted-renewal", {}, async (site) => {
    const { namespace, store: name } = site;
    await renew(site, () => world.kubectl.run("delete", "rstore", name, "-n", namespace));
    await until("the pods to be gone", async () => (await site.pods()).length === 0);
    expect(await site.claims()).toHaveLength(3);
    expect(await sizeOfNewVolumes(site)).toBeUndefined();
  });
}

/** An admission webhook that changes the volume size of StatefulSets is reported, and its size is accepted. */
export function acceptsOtherSizeOfNewVolumes(world: World): Promise<void> {
  return Site.use(world, "other-size", {}, async (site) => {
    let renewals = 0;
    site.audit.interference = {
      before({ method, path, body }): Fate {
        if (isRenewal(method, path)) renewals += 1;
        if (method !== "PATCH" || !path.includes("/statefulsets/")) return "pass";
        return { rewritten: body.replaceAll(/"storage":"[^"]+"/g, '"storage":"4Gi"') };
      },
    };
    await site.startOperator();
    for (const [size, replicas] of [
      ["1Gi", 1],
      ["2Gi", 1],
      ["2Gi", 2],
    ] as const) {
      await site.apply({ replicas, storage: storage(size) });
      const { conditions } = await site.settled(replicas);
      expect(conditions?.find(({ type }) => type === "Degraded")).toMatchObject({
        reason: "OtherVolumeSize",
        message: expect.stringContaining(`new volumes get 4Gi, not ${size}`),
      });
    }
    expect(renewals).toBe(1);
  });
}
