import { once } from "node:events";
import type { V1Deployment, V1Pod } from "@rstore/operator/internal/kube/objects";
import { expect } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { Site, settleMs } from "../site.ts";
import { backupsIn, runCommandLine } from "../stand-in/command-line.ts";
import type { World } from "../world.ts";

const volume = { claimName: "backups" };
const wait = { timeoutMs: settleMs, intervalMs: 100 };

/** A store is backed up all the time, is lost with its volumes, and begins again with everything, as another cluster. */
export function comesBackFromBackups(world: World): Promise<void> {
  return Site.use(world, "backups", {}, async (site) => {
    await site.startOperator();
    await site.apply({ replicas: 1, backup: { volume, everySeconds: 1 } });
    const { clusterId } = await site.settled(1);
    const pod = await startBackupPod(site);
    await site.write("kept");
    const writtenMs = Date.now();
    await eventually("the write to be in a backup", async () => (await pod.newestMs()) > writtenMs, wait);
    await eventually(
      "status to say how far the backups reach",
      async () => (await site.read()).status?.backup?.newestTime,
      wait,
    );

    await site.apply({ replicas: 1 });
    await eventually("the Deployment to be gone", async () => (await deployment(site)) === undefined, wait);
    await pod.end();
    await eventually(
      "status to forget it",
      async () => (await site.read()).status?.backup === undefined,
      wait,
    );
    await loseStore(site);

    // There is no such cluster in the backups.
    await site.apply({ replicas: 3, restoreFrom: { volume, cluster: "00000000000000ff" } });
    await eventually(
      "the reason to be reported",
      async () => {
        const degraded = (await site.read()).status?.conditions?.find(({ type }) => type === "Degraded");
        return degraded?.reason === "PodCrashLoop" && degraded.message.includes("cluster 00000000000000ff");
      },
      wait,
    );
    await site.apply({ replicas: 3, restoreFrom: { volume, cluster: clusterId! } });
    const status = await site.expectWhole(3);
    expect(status.clusterId).not.toBe(clusterId);
    // Nothing restarts when the restore is over.
    const pods = await site.pods();
    await site.apply({ replicas: 3 });
    await site.expectWhole(3);
    expect((await site.pods()).map(({ metadata }) => metadata?.uid)).toEqual(
      pods.map(({ metadata }) => metadata?.uid),
    );
    await joinsWithEmptiedVolume(site, pods[0]!);
  });
}

/** The pod that has restored the backup still has its container `restore`, which must not begin a second cluster. */
async function joinsWithEmptiedVolume(site: Site, pod: V1Pod): Promise<void> {
  const old = (await site.read()).status?.members?.find(({ slot }) => slot === 0)?.id;
  await site.write("after-restore");
  site.world.standIn.replicaOf(pod)!.crashAndEmptyVolume();
  const { summary } = await eventually(
    "the member to be replaced",
    async () => {
      const { status } = await site.read();
      const isReplaced = status?.members?.every(({ id }) => id !== old) === true;
      return isReplaced || status?.summary === "TwoClusters" ? status : undefined;
    },
    wait,
  );
  expect(summary).not.toBe("TwoClusters");
  await site.expectWhole(3);
}

async function loseStore(site: Site): Promise<void> {
  const { kubectl } = site.world;
  await kubectl.run("delete", "rstore", site.store, "-n", site.namespace);
  await eventually("the pods to end", async () => (await site.pods()).length === 0, wait);
  await kubectl.run("delete", "pvc", "--all", "-n", site.namespace);
}

function deployment({ world, namespace, store }: Site): Promise<V1Deployment | undefined> {
  return world.admin.read<V1Deployment>("deployments", { namespace, name: `${store}-backup` });
}

/** Runs the pod of the Deployment, which has no controller here. */
async function startBackupPod(site: Site) {
  const { world, namespace } = site;
  const { metadata, spec } = (await eventually("the Deployment", () => deployment(site), wait)).spec!
    .template;
  const name = "demo-backup-a";
  await world.admin.create<V1Pod>("pods", {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...metadata, name, namespace },
    spec: spec!,
  });
  const ip = `127.${200 + Math.floor(Math.random() * 50)}.${Math.floor(Math.random() * 256)}.7`;
  await world.admin.patch("pods", { namespace, name, subresource: "status" }, { status: { podIP: ip } });
  const [container] = spec!.containers;
  const [replica] = await site.pods();
  const child = runCommandLine(container!, {
    env: { RSTORE_ENDPOINTS: `http://${replica!.status?.podIP}:4001` },
    backups: backupsIn(world.standIn.folder),
    ip,
    logFile: world.logFile(`${namespace}-backup`),
  });
  return {
    async newestMs(): Promise<number> {
      const answer = await fetch(`http://${ip}:4201/status`);
      const { newestTime } = (await answer.json()) as { newestTime?: string };
      return Date.parse(newestTime ?? "");
    },
    async end(): Promise<void> {
      const exited = once(child, "exit");
      child.kill("SIGTERM");
      expect((await exited)[0]).toBe(0);
      await world.admin.remove("pods", { namespace, name }, { gracePeriodSeconds: 0 });
    },
  };
}
