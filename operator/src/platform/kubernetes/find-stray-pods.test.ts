import { expect, it } from "vitest";
import { FakeKubeClient } from "../../../testing/fake-kube-client.ts";
import type { ReplicatedStore } from "../../api/v1alpha1/types.ts";
import { findStrayPods } from "./find-stray-pods.ts";
import { objectLabels } from "./names.ts";
import { readStoreObjects } from "./read-store-objects.ts";
import { storeFrom } from "./store.ts";

const resource: ReplicatedStore = {
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop", uid: "u-1" },
  spec: {},
};
const store = storeFrom(resource);
const labels = objectLabels(store);

/** A StatefulSet of three slots, and pods with these labels. */
async function clientWith(pods: Readonly<Record<string, Record<string, string>>>): Promise<FakeKubeClient> {
  const client = new FakeKubeClient();
  const metadata = { namespace: "shop", name: "demo", labels };
  const statefulSet = { apiVersion: "apps/v1", kind: "StatefulSet", metadata, spec: { replicas: 3 } };
  await client.create(statefulSet);
  for (const [name, labels] of Object.entries(pods)) {
    await client.create({ apiVersion: "v1", kind: "Pod", metadata: { namespace: "shop", name, labels } });
  }
  return client;
}

it("a pod that has lost a label is reported, with the command that sets it", async () => {
  const { "app.kubernetes.io/instance": _, ...others } = labels;
  const client = await clientWith({ "demo-0": labels, "demo-1": others, "demo-3": {} });
  const { obstacles } = await readStoreObjects(client, store, resource);
  expect(obstacles.map(({ message }) => message)).toEqual([
    expect.stringContaining(
      "`kubectl label --namespace shop --overwrite pod demo-1 app.kubernetes.io/instance=demo`",
    ),
  ]);
});

it("a pod that was created after the list of pods is not reported", async () => {
  const client = await clientWith({ "demo-0": labels });
  const { statefulSet } = await readStoreObjects(client, store, resource);
  expect(await findStrayPods(client, store, { statefulSet, pods: new Map() })).toEqual([]);
});
