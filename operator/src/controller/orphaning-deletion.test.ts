import { expect, it } from "vitest";
import { createReconciler } from "../../testing/create-reconciler.ts";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import type { KubernetesObject, V1StatefulSet } from "../kube/objects.ts";
import { selectorLabels } from "../platform/kubernetes/names.ts";
import { StepOutdatedError } from "../platform/step-outdated-error.ts";
import { finalizer } from "./finalizer.ts";

/** A store with `whenDeleted: Delete`, its objects, and one claim. */
async function createWorld(spec: object = {}) {
  const client = new FakeKubeClient();
  await client.create({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { name: "demo", namespace: "shop" },
    spec: { replicas: 1, storage: { whenDeleted: "Delete" }, ...spec },
  } as never);
  await client.create<KubernetesObject>({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { namespace: "shop", name: "data-demo-0", labels: selectorLabels({ name: "demo" }) },
  });
  const reconciler = createReconciler({ client, clock: new FakeClock(), nowMs: () => 1_000_000 });
  const turns = async () => {
    for (const _ of [1, 2, 3]) await reconciler.reconcile("shop", "demo");
  };
  await turns();
  const read = (kind: string, name = "demo") => client.objects.get(`${kind} shop/${name}`);
  const markDeleted = (...others: string[]) =>
    Object.assign(read("ReplicatedStore")!.metadata!, {
      resourceVersion: "deleted",
      deletionTimestamp: new Date(0),
      finalizers: [finalizer, ...others],
    });
  const removeOwners = () => {
    for (const { metadata } of client.objects.values()) {
      if (metadata?.ownerReferences === undefined) continue;
      delete metadata.ownerReferences;
      metadata.resourceVersion += "-orphaned";
    }
  };
  const state = () => ({
    hasClaim: read("PersistentVolumeClaim", "data-demo-0") !== undefined,
    pods: (read("StatefulSet") as V1StatefulSet).spec?.replicas,
    finalizers: read("ReplicatedStore")?.metadata?.finalizers,
  });
  return { client, turns, markDeleted, removeOwners, state };
}

it("a deletion in the background ends the pods and deletes the claims", async () => {
  const { turns, markDeleted, state } = await createWorld();
  markDeleted();
  await turns();
  expect(state()).toEqual({ hasClaim: false, pods: 0, finalizers: [] });
});

it("--cascade=orphan keeps pods and claims before the garbage collector has begun", async () => {
  const { turns, markDeleted, state } = await createWorld();
  markDeleted("orphan");
  await turns();
  expect(state()).toEqual({ hasClaim: true, pods: 1, finalizers: ["orphan"] });
});

it("--cascade=orphan keeps pods and claims after the garbage collector has removed its finalizer", async () => {
  const { turns, markDeleted, removeOwners, state } = await createWorld();
  markDeleted();
  removeOwners();
  await turns();
  expect(state()).toEqual({ hasClaim: true, pods: 1, finalizers: [] });
});

it.each([
  "shop",
  "demo-authority",
  "demo-member-tls",
  "demo-server-tls",
  "rstore-ca.demo.shop",
  "demo-backup",
])("--cascade=orphan keeps all objects if it comes just before a reconcile reads %s", async (next) => {
  const { client, turns, markDeleted, removeOwners, state } = await createWorld({
    tls: { members: "Required", clients: "Required" },
    backup: { s3: { url: "s3://b/demo" } },
  });
  // Only a store with a cluster has a pod for backups.
  Object.assign(client.objects.get("ReplicatedStore shop/demo")!, {
    status: { clusterId: "00000000000000c1" },
  });
  await turns();
  const { before } = client;
  client.before = async (verb, name) => {
    if (verb !== "read" || name !== next) return;
    client.before = before;
    markDeleted();
    removeOwners();
  };
  await turns().catch((error: unknown) => expect(error).toBeInstanceOf(StepOutdatedError));
  await turns();
  const owned = [...client.objects].filter(([, { metadata }]) => metadata?.ownerReferences !== undefined);
  expect(owned.map(([name]) => name)).toEqual([]);
  expect(state()).toEqual({ hasClaim: true, pods: 1, finalizers: [] });
});
