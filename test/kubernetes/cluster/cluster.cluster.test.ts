import type { ReplicatedStoreSpec } from "@rstore/operator/internal/api/v1alpha1/types";
import { announced } from "@rstore/proto/testing/skips";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { sampleTests } from "../../cluster/sample-tests.ts";
import { imageText } from "./environment.ts";
import { expectSettled } from "./expect-settled.ts";
import { KubeCluster } from "./kube-cluster.ts";
import { measurements } from "./measurements.ts";
import { OperatorRelease } from "./operator-release.ts";
import { surviveLossOfNamespace } from "./scenarios/backups.ts";
import { drainAt } from "./scenarios/drains.ts";
import { deleteNamespace, deleteWithClaims, recreateOnOldVolumes } from "./scenarios/lifecycle.ts";
import { cutAndHeal, killAndStart, killForGood, loseNode, nodeUnderAll } from "./scenarios/nodes.ts";
import { deleteEachPod, deletePodAndClaim } from "./scenarios/pods.ts";
import { createWithoutReplacement, goOnWithLastDisk } from "./scenarios/recovery.ts";
import {
  keepImageAfterMistake,
  refusePods,
  refuseTemplate,
  rollBroken,
  rollThrough,
  starveAll,
} from "./scenarios/rolling.ts";
import { applyThree, editMidway, scaleThrough } from "./scenarios/scaling.ts";
import { closeAndOpen } from "./scenarios/security.ts";
import { uninstallAndInstall, upgradeChart } from "./scenarios/upgrading.ts";
import { withShortCertificates } from "./short-certificates.ts";
import { TestStore } from "./test-store.ts";

const minutes = 60_000;
const cluster = new KubeCluster();
const release = new OperatorRelease(cluster);
let nodes: readonly string[];
/** Has no faults, so writers run there. */
let safeNode: string;
/** Created by the operator of the earlier version. */
const upgraded = new TestStore(cluster, "rstore-upgraded");

beforeAll(async () => {
  nodes = await cluster.nodes();
  if (nodes.length < 3) throw new Error(`three nodes are needed, and there are ${nodes.length}`);
  safeNode = nodes[0]!;
  await cluster.deleteTestNamespaces();
  await release.installBefore();
}, 5 * minutes);

afterAll(() => console.log(["", ...measurements()].join("\n  ")));

/** Runs the test, then deletes the store. If the test fails, prints the logs and keeps the store for inspection. */
async function lastUse(store: TestStore, test: () => Promise<void>): Promise<void> {
  try {
    await test();
  } catch (error) {
    console.error(`The logs of the operators:\n${await release.logs()}`);
    console.error(`The logs of the replicas in ${store.namespace}:\n${await store.logs()}`);
    // A writer that keeps running would take processor time from later tests.
    await store.delete("pod", "writer").catch(() => {});
    throw error;
  }
  await cluster.deleteNamespace(store.namespace);
}

/** Runs a test with a new store in its own namespace. */
async function withStore(
  name: string,
  scenario: (store: TestStore) => Promise<void>,
  storageClass = cluster.environment.sharedClass,
  spec: ReplicatedStoreSpec = {},
): Promise<void> {
  await release.ensureCurrent();
  const store = new TestStore(cluster, `rstore-${name}`, storageClass);
  await lastUse(store, async () => {
    await applyThree(store, safeNode, spec);
    await scenario(store);
  });
}

describe("the chart", () => {
  it("is upgraded from the earlier version without restarting a store (E15)", {
    timeout: 16 * minutes,
  }, async () => {
    await applyThree(upgraded, safeNode);
    await upgradeChart(release, upgraded);
  });

  it("passes its own test", { timeout: 5 * minutes }, async () => {
    await release.ensureCurrent();
    expect(await release.test()).toMatch(/Succeeded/);
  });
});

describe.concurrent("a store under load", { timeout: 20 * minutes }, () => {
  it("rolls out new resources and the image of this version", () =>
    lastUse(upgraded, async () => {
      if (cluster.environment.all) await keepImageAfterMistake(upgraded);
      await rollThrough(upgraded, "new resources", { resources: { requests: { memory: "96Mi" } } });
      await rollThrough(upgraded, "a new image", { image: imageText(cluster.environment.replicaImage) });
    }));

  // The first ones take the longest.
  sampleTests(1, {
    "loses one pod to a template that can't start, and recovers when it is corrected": () =>
      withStore("templates", async (store) => {
        await refuseTemplate(store);
        const { operatorImage, replicaImage } = cluster.environment;
        const missing = imageText({ ...replicaImage, tag: "there-is-no-such-tag" });
        const back = { image: null };
        await rollBroken(store, { broken: { image: missing }, back }, "PodImagePull");
        // The program starts, but is no replica.
        await rollBroken(store, { broken: { image: imageText(operatorImage) }, back }, "MembersNotReady");
      }),

    "recovers when its pods could not be placed, created or kept running": () =>
      withStore("pods-refused", async (store) => {
        const on = (nodeSelector: object | null) => ({ scheduling: { nodeSelector } });
        await rollBroken(store, { broken: on({ disk: "none" }), back: on(null) }, "PodUnschedulable");
        await refusePods(store);
        await starveAll(store);
      }),

    "is scaled by joint consensus without a failed request": () =>
      withStore("scaling", async (store) => {
        await scaleThrough(store, [5, 3, 1, 3], 5);
        await editMidway(store);
        await expectSettled(store, { replicas: 3, keptClaims: [3, 4] });
      }),

    "survives the loss of its pods, and replaces members that lost their disk, while certificates end after minutes":
      () =>
        withStore("pods", async (store) => {
          await withShortCertificates(store, async () => {
            await deleteEachPod(store);
            await deletePodAndClaim(store, "follower");
            await deletePodAndClaim(store, "leader");
          });
          await expectSettled(store, { replicas: 3 });
          await deleteWithClaims(store);
        }),

    "changes over to TLS, refuses pods without rights, and opens again, without a failed request": () => {
      const spec = { tls: { members: "Disabled" } } as const;
      return withStore("tls", (store) => closeAndOpen(store, safeNode), undefined, spec);
    },

    "allows drains that it can bear, at each size": () =>
      withStore("drains", async (store) => {
        await drainAt(store, 3, 3);
        await drainAt(store, 5, 5);
        await drainAt(store, 2, 5);
        await drainAt(store, 1, 5);
      }),

    "is backed up, is lost with its namespace, and begins again in another one": async () => {
      await release.ensureCurrent();
      await surviveLossOfNamespace(cluster);
    },

    "is adopted by a new resource, and deleted with its namespace": () =>
      withStore("lifecycle", async (store) => {
        await recreateOnOldVolumes(store);
        await deleteNamespace(store);
      }),
  });
});

// With `--all` only.
if (cluster.environment.all) {
  const { localClass } = cluster.environment;
  describe.concurrent("a store under load for a longer time", { timeout: 30 * minutes }, () => {
    it("survives the loss of its pods on local volumes, and replaces members that lost their disk", () =>
      withStore(
        "local-pods",
        async (store) => {
          await deleteEachPod(store);
          await deletePodAndClaim(store, "follower");
          await deletePodAndClaim(store, "leader");
          await deleteWithClaims(store);
        },
        localClass,
      ));

    it("is adopted by a new resource on local volumes", () =>
      withStore("local-lifecycle", recreateOnOldVolumes, localClass));

    it("allows drains at even and larger sizes", () =>
      withStore("more-drains", async (store) => {
        await drainAt(store, 4, 4);
        await drainAt(store, 7, 7);
      }));

    it("is scaled to the largest size and back", () =>
      withStore("more-scaling", (store) => scaleThrough(store, [9, 4, 2, 1], 9)));
  });
}

describe("stores on movable and on local volumes", () => {
  const { sharedClass, localClass, nodeFaults } = cluster.environment;
  const stores = [sharedClass, localClass].map((name) => new TestStore(cluster, `rstore-on-${name}`, name));
  const withoutFaults =
    nodeFaults === undefined && "RSTORE_NODE_FAULTS is not set, so no node is cut, killed or lost";

  it("are created", { timeout: 10 * minutes }, async () => {
    await release.ensureCurrent();
    await Promise.all(stores.map((store) => applyThree(store, safeNode)));
  });

  it("keep serving without an operator", { timeout: 10 * minutes }, () =>
    uninstallAndInstall(release, stores),
  );

  describe.skipIf(announced(withoutFaults))("when nodes fail", { timeout: 26 * minutes }, () => {
    sampleTests(1, {
      "outlive a node that is killed and comes back": () => killAndStart(cluster, stores, nodes[1]!),
      "outlive a node that is cut off and healed": () => cutAndHeal(cluster, stores, nodes[2]!),
      "get back to full strength when a node stays dead": async () =>
        killForGood(cluster, stores, await nodeUnderAll(stores, nodes.slice(1))),
      "get back to full strength when a node is lost for good, and go on with the last of three disks after a second loss (E13)":
        loseTwoNodes,
    });
  });

  /** Uses new stores: two members of the earlier ones may share a node by now. */
  async function loseTwoNodes(): Promise<void> {
    await Promise.all(stores.map(({ namespace }) => cluster.deleteNamespace(namespace)));
    const fresh = [sharedClass, localClass].map(
      (name) => new TestStore(cluster, `rstore-losing-${name}`, name),
    );
    const outliving = new TestStore(cluster, "rstore-outliving", localClass);
    await Promise.all([
      ...fresh.map((store) => applyThree(store, safeNode)),
      createWithoutReplacement(outliving),
    ]);
    await loseNode(cluster, fresh, await nodeUnderAll(fresh, nodes.slice(1)));
    // Makes room on the last node.
    await Promise.all(fresh.map(({ namespace }) => cluster.deleteNamespace(namespace)));
    await goOnWithLastDisk(cluster, outliving, safeNode);
  }
});
