import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { V1ConfigMap, V1Secret } from "../kube/objects.ts";
import type { StoreObjects } from "../platform/kubernetes/read-store-objects.ts";
import { storeFrom } from "../platform/kubernetes/store.ts";
import { secureStore } from "./secure-store.ts";
import { StoreMemories } from "./store-memories.ts";

const minuteMs = 60_000;
const resource: ReplicatedStore = {
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop", uid: "u-1" },
  spec: { tls: { members: "Disabled", clients: "Required" } },
};

/** Returns a function that reconciles the certificates of a store at rest. */
function restingStore(client: FakeKubeClient, of: ReplicatedStore, memories = new StoreMemories(() => {})) {
  const store = storeFrom(of);
  const memory = memories.of(store);
  const objects = { resource: of, pods: new Map() } as unknown as StoreObjects;
  return (minutes: number) =>
    secureStore(
      {
        client,
        store,
        nowMs: Date.parse("2026-01-01T00:00:00Z") + minutes * minuteMs,
        assertMayAct: () => {},
      },
      {
        objects,
        isResting: true,
        addressOf: () => ({ clientUrl: "", peerUrl: "" }),
        image: "rstore:0.2.0",
        event: async () => {},
      },
      memory,
    );
}

it("a store at rest gets deleted certificates back within five minutes, and costs no call before", async () => {
  const client = new FakeKubeClient();
  const secureAfter = restingStore(client, resource);
  await secureAfter(0);
  const certificates = [...client.objects.keys()];
  expect(certificates).toContain("Secret shop/demo-server-tls");
  for (const key of certificates) client.objects.delete(key);
  await secureAfter(4);
  expect(client.objects.size).toBe(0);
  await secureAfter(5);
  expect([...client.objects.keys()]).toEqual(certificates);
});

it("clients of a store at rest get the authority of the user's own certificate within half a minute", async () => {
  const client = new FakeKubeClient();
  const giveNew = async (): Promise<string> => {
    const other = new FakeKubeClient();
    await restingStore(other, resource)(0);
    const { data } = other.objects.get("Secret shop/demo-server-tls") as V1Secret;
    client.objects.delete("Secret shop/mine");
    const metadata = { name: "mine", namespace: "shop" };
    await client.create({ apiVersion: "v1", kind: "Secret", metadata, data } as never);
    return Buffer.from(data!["ca.crt"]!, "base64").toString();
  };
  const tls = { ...resource.spec?.tls, serverCertificate: { secretName: "mine" } };
  const secureAfter = restingStore(client, { ...resource, spec: { tls } });
  await giveNew();
  await secureAfter(0);
  const next = await giveNew();
  await secureAfter(0.5);
  const { data } = client.objects.get("ConfigMap shop/rstore-ca.demo.shop") as V1ConfigMap;
  expect(data?.["ca.crt"]).toBe(next);
});

it("an operator that runs for months calls the replicas with a renewed certificate", async () => {
  const secured: ReplicatedStore = { ...resource, spec: { tls: { members: "Required" } } };
  const memories = new StoreMemories(() => {});
  const secureAfter = restingStore(new FakeKubeClient(), secured, memories);
  const endAfter = async (days: number): Promise<number> => {
    const { store } = await secureAfter(days * 24 * 60);
    return Date.parse(new X509Certificate(memories.of(store).certificates!.administrator.cert).validTo);
  };
  const first = await endAfter(0);
  expect(await endAfter(60)).toBeGreaterThan(first);
});

it("rolling changes wait if the pods mount a certificate that can't be used", async () => {
  const tls = { members: "Disabled", clients: "Required", serverCertificate: { secretName: "own" } } as const;
  const { findings } = await restingStore(new FakeKubeClient(), { ...resource, spec: { tls } })(0);
  expect(findings).toMatchObject([{ reason: "ServerCertificateMissing", endangersRestart: true }]);
});
