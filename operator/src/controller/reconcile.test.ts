import { expect, it } from "vitest";
import { createReconciler } from "../../testing/create-reconciler.ts";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { StatusManner } from "../kube/kube-client.ts";
import { KubeError } from "../kube/kube-error.ts";
import type { EventsV1Event, V1Pod, V1Secret } from "../kube/objects.ts";
import { buildPodTemplate } from "../platform/kubernetes/pod-template.ts";
import { storeFrom } from "../platform/kubernetes/store.ts";

const minute = 60_000;
const observed = "2026-01-01T00:00:00.000Z";
const resource: ReplicatedStore = {
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop", uid: "u-1" },
  spec: {},
  status: {
    clusterId: "00000000000000c1",
    summary: "Healthy",
    lastObservedTime: observed,
    conditions: (["Available", "Progressing", "Degraded"] as const).map((type) => ({
      type,
      status: type === "Available" ? "True" : "False",
      reason: "Serving",
      message: "well",
      observedGeneration: 1,
      lastTransitionTime: observed,
    })),
  },
};

async function createWorld(changes: Partial<ReplicatedStore> = {}) {
  const client = new FakeKubeClient();
  await client.create({ ...resource, ...changes } as never);
  const clock = new FakeClock();
  const reconciler = createReconciler({
    client,
    clock,
    nowMs: () => Date.parse(observed) + 5 * minute,
  });
  const read = (kind: string, name = "demo") => client.objects.get(`${kind} shop/${name}`);
  const status = () => (read("ReplicatedStore") as unknown as ReplicatedStore).status;
  const leave = () => reconciler.leave({ namespace: "shop", name: "demo" });
  return { client, read, status, leave, turn: () => reconciler.reconcile("shop", "demo") };
}

const forbidden = (what: string) => new KubeError("forbidden", `${what} is forbidden`);

it("all conditions become Unknown, with the reason, when a store can't be observed", async () => {
  const { client, status, turn } = await createWorld();
  client.before = (call, name) => {
    if (call === "list") throw forbidden(`list ${name}`);
  };
  await expect(turn()).rejects.toThrow("is forbidden");
  expect(
    status()?.conditions?.map((condition) => [condition.type, condition.status, condition.reason]),
  ).toEqual([
    ["Available", "Unknown", "NotObserved"],
    ["Progressing", "Unknown", "NotObserved"],
    ["Degraded", "Unknown", "NotObserved"],
  ]);
  expect(status()?.conditions?.[0]?.message).toContain("list Pod is forbidden");
  expect(status()?.summary).toBe("Unknown");
  expect(status()?.lastObservedTime).toBe(observed);
});

it("a store that has lost its status keeps the image of its running pods in each reconcile (E15)", async () => {
  const { client, status, turn } = await createWorld({ status: {} });
  const { template } = buildPodTemplate(storeFrom(resource), "rstore:0.1.0");
  await client.create<V1Pod>({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...template.metadata, name: "demo-0", namespace: "shop" },
    spec: template.spec!,
    status: { containerStatuses: [{ name: "replica", state: { running: {} } } as never] },
  });
  for (let turns = 0; turns < 2; turns += 1) {
    await turn();
    expect(status()?.image).toEqual({ requested: "", resolved: "rstore:0.1.0" });
  }
});

it("a reconcile deletes a pod that was copied from another namespace", async () => {
  const { client, read, turn } = await createWorld();
  const { template } = buildPodTemplate({ ...storeFrom(resource), namespace: "original" }, "rstore:0.2.0");
  await client.create<V1Pod>({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...template.metadata, name: "demo-0", namespace: "shop", uid: "u-2" },
    spec: template.spec!,
  });
  // The first reconcile creates the StatefulSet.
  await turn();
  await turn();
  expect(read("Pod", "demo-0")).toBeUndefined();
});

it("a store that can't be observed is written once, even if the next error is another one", async () => {
  const { client, turn } = await createWorld();
  const writes: string[] = [];
  let failures = 0;
  client.before = (call, name) => {
    if (call === "replace") writes.push(name);
    if (call !== "list") return;
    failures += 1;
    throw forbidden(`list ${name}, failure ${failures}`);
  };
  for (let turns = 0; turns < 3; turns += 1) await expect(turn()).rejects.toThrow(KubeError);
  expect(failures).toBeGreaterThan(2);
  expect(writes).toEqual(["demo"]);
});

it("all conditions become Unknown when the spec is invalid", async () => {
  const { status, turn } = await createWorld({ spec: { replicas: -1 } });
  await expect(turn()).rejects.toThrow();
  expect(status()?.conditions?.[0]).toMatchObject({ status: "Unknown", reason: "NotObserved" });
});

it("a refused Service is reported and does not prevent the steps", async () => {
  const { status: _, ...unfounded } = resource;
  const { client, read, status, turn } = await createWorld(unfounded);
  client.objects.delete("ReplicatedStore shop/demo");
  await client.create(unfounded as never);
  client.before = (call, name) => {
    if (call === "apply" && name === "demo-peers")
      throw new KubeError("invalid", "apply Service: no such port");
  };
  await expect(turn()).rejects.toThrow("no such port");
  expect(read("StatefulSet")).toBeDefined();
  expect(status()?.conditions?.find(({ type }) => type === "Degraded")).toMatchObject({
    status: "True",
    reason: "Refused",
    message: expect.stringContaining("no such port"),
  });
});

it("an error of the API server itself is reported when it occurs twice", async () => {
  const { client, status, turn } = await createWorld();
  const full = "apply Service shop/demo: failed to allocate a serviceIP: range is full";
  client.before = (call, name) => {
    if (call === "apply" && name === "demo-peers") throw new KubeError("unavailable", full, { status: 500 });
  };
  const degraded = () => status()?.conditions?.find(({ type }) => type === "Degraded")?.message;
  await expect(turn()).rejects.toThrow("range is full");
  expect(degraded()).not.toContain("range is full");
  await expect(turn()).rejects.toThrow("range is full");
  expect(degraded()).toContain("range is full");
});

it("a new store whose Secret for TLS does not exist yet never begins with an open port", async () => {
  const { client, read, turn } = await createWorld();
  client.objects.delete("ReplicatedStore shop/demo");
  const { status: _, ...unfounded } = resource;
  const tls = { clients: "Required", serverCertificate: { secretName: "mine" } };
  await client.create({ ...unfounded, spec: { tls } } as never);
  await turn();
  expect(JSON.stringify(read("StatefulSet"))).toContain('"RSTORE_CLIENT_TLS","value":"required"');
});

it("a Secret of others that has the name of the store's certificate is reported and left alone", async () => {
  const { client, read, status, turn } = await createWorld({ spec: { tls: { clients: "Required" } } });
  const metadata = { name: "demo-server-tls", namespace: "shop", labels: { app: "other" } };
  await client.create({ apiVersion: "v1", kind: "Secret", metadata } as never);
  await turn();
  expect(read("StatefulSet")).toBeDefined();
  expect(status()?.conditions?.find(({ type }) => type === "Degraded")?.reason).toBe("NameTaken");
});

it("a new store waits until the certificates of an earlier one with its name are gone", async () => {
  const { client, read, turn } = await createWorld();
  client.objects.delete("ReplicatedStore shop/demo");
  const { status: _, ...unfounded } = resource;
  await client.create(unfounded as never);
  const { apiVersion, kind } = resource;
  const ownerReferences = [{ apiVersion, kind, name: "demo", uid: "earlier", controller: true }];
  const metadata = { name: "demo-authority", namespace: "shop", ownerReferences };
  await client.create({ apiVersion: "v1", kind: "Secret", metadata } as never);
  await expect(turn()).rejects.toThrow("waiting until the Secret demo-authority");
  expect(read("StatefulSet")).toBeUndefined();
  client.objects.delete("Secret shop/demo-authority");
  await turn();
  expect(read("StatefulSet")).toBeDefined();
});

it("a new store waits for TLS, and says why, if the operator may not write the Secrets for it", async () => {
  const { client, read, status, turn } = await createWorld();
  client.objects.delete("ReplicatedStore shop/demo");
  const { status: _, ...unfounded } = resource;
  await client.create({ ...unfounded, spec: { tls: { members: "Required" } } } as never);
  client.before = (call, name) => {
    if (call === "apply" && name === "demo-authority") throw forbidden("exceeded quota: small");
  };
  await turn();
  expect(JSON.stringify(read("StatefulSet"))).toContain("RSTORE_PEER_TLS");
  expect(status()?.conditions?.find(({ type }) => type === "Degraded")).toMatchObject({
    status: "True",
    reason: "SecretsForbidden",
    message: expect.stringMatching(/exceeded quota: small.*rbac\.secrets/),
  });
  client.before = () => {};
  await turn();
  expect(read("Secret", "demo-member-tls")).toBeDefined();
});

it("a new store that does not ask for TLS gets it between members, or begins without it if the operator may not write Secrets", async () => {
  const { status: _, ...unfounded } = resource;
  for (const mayWrite of [true, false]) {
    const { client, read, status, turn } = await createWorld();
    client.objects.delete("ReplicatedStore shop/demo");
    await client.create(unfounded as never);
    client.before = (call, name) => {
      if (!mayWrite && call === "read" && name === "demo-authority") throw forbidden("read Secret");
    };
    await turn();
    client.before = () => {};
    await turn();
    const settings = JSON.stringify(read("StatefulSet"));
    expect(settings.includes('"RSTORE_PEER_TLS","value":"required"')).toBe(mayWrite);
    expect(settings.includes("RSTORE_CLIENT_TLS")).toBe(false);
    expect(status()?.conditions?.find(({ type }) => type === "Degraded")?.status).toBe("False");
  }
});

it("clients keep plain connections, and the status says why, until the Secret for their port exists", async () => {
  const { client, read, status, turn } = await createWorld();
  client.objects.delete("ReplicatedStore shop/demo");
  const { status: _, ...unfounded } = resource;
  await client.create(unfounded as never);
  await turn();
  const tls = { clients: "Required", members: "Required", serverCertificate: { secretName: "mine" } };
  client.objects.delete("ReplicatedStore shop/demo");
  await client.create({ ...unfounded, spec: { tls } } as never);
  await turn();
  const settings = () => JSON.stringify(read("StatefulSet"));
  expect(settings()).not.toContain("RSTORE_CLIENT_TLS");
  const degraded = () => status()?.conditions?.find(({ type }) => type === "Degraded");
  expect(degraded()).toMatchObject({
    reason: "ServerCertificateMissing",
    message: expect.stringContaining("there is no Secret mine"),
  });
  const metadata = { name: "mine", namespace: "shop" };
  const secured = await createWorld({ spec: { tls: { clients: "Required" } } });
  await secured.turn();
  const { data } = secured.read("Secret", "demo-server-tls") as V1Secret;
  await client.create({ apiVersion: "v1", kind: "Secret", metadata, data } as never);
  await turn();
  expect(degraded()?.reason).not.toBe("ServerCertificateMissing");
});

it("the status warns of failing connections only if the pods mount the Secret that can't be used", async () => {
  const { client, status, turn } = await createWorld();
  const { status: _, ...unfounded } = resource;
  const messageWith = async (secretName: string) => {
    const tls = { clients: "Required", serverCertificate: { secretName } };
    client.objects.delete("ReplicatedStore shop/demo");
    await client.create({ ...unfounded, spec: { tls } } as never);
    await turn();
    await turn();
    return status()?.conditions?.find(({ type }) => type === "Degraded")?.message;
  };
  expect(await messageWith("mounted")).toContain("new connections of clients can fail");
  expect(await messageWith("other")).toContain("the client port stays as it is");
});

it("certificates stay, and the status says why, until the authority of the spec can issue them", async () => {
  const { client, read, status, turn } = await createWorld();
  const { status: _, ...unfounded } = resource;
  const apply = async (tls: object): Promise<void> => {
    client.objects.delete("ReplicatedStore shop/demo");
    await client.create({ ...unfounded, spec: { tls } } as never);
    await turn();
  };
  await apply({ clients: "Required" });
  const secrets = () =>
    ["demo-authority", "demo-member-tls", "demo-server-tls"].map((name) => read("Secret", name));
  const before = structuredClone(secrets());
  await apply({ clients: "Required", authority: { secretName: "company" } });
  expect(status()?.conditions?.find(({ type }) => type === "Degraded")).toMatchObject({
    status: "True",
    reason: "AuthorityUnusable",
    message: expect.stringMatching(/goes on as before.*there is no Secret company/),
  });
  expect(secrets()).toEqual(before);
  await apply({ clients: "Required", authority: { secretName: "demo-authority" } });
  expect(status()?.conditions?.find(({ type }) => type === "Degraded")?.message).toMatch(
    /goes on as before.*the operator writes the Secret demo-authority/,
  );
  expect(secrets()).toEqual(before);
  expect(JSON.stringify(read("StatefulSet"))).toContain('"RSTORE_CLIENT_TLS","value":"required"');
});

it("the status of a new store says that it gets no certificates without the authority of its spec", async () => {
  const { status, turn } = await createWorld({
    spec: { tls: { members: "Required", clients: "Required", authority: { secretName: "company" } } },
  });
  await turn();
  expect(status()?.conditions?.find(({ type }) => type === "Degraded")?.message).toBe(
    "the store gets no certificates, because spec.tls.authority can't be used: there is no Secret company",
  );
});

it("a Warning says that clients need a new authority, but not for the first one", async () => {
  const { client, turn } = await createWorld({ spec: { tls: { clients: "Required" } } });
  const warnings = () =>
    ([...client.objects.values()] as EventsV1Event[]).filter(({ reason }) => reason === "NewAuthority");
  for (const _ of [1, 2]) await turn();
  expect(warnings()).toEqual([]);
  client.objects.delete("Secret shop/demo-authority");
  await turn();
  expect(warnings()).toMatchObject([
    { type: "Warning", note: expect.stringMatching(/rstore-ca\.demo\.shop.*minutes.*restart/) },
  ]);
});

it("a conflict ends the reconcile before its other steps", async () => {
  const { client, read, turn } = await createWorld();
  client.objects.delete("ReplicatedStore shop/demo");
  const { status: _, ...unfounded } = resource;
  await client.create(unfounded as never);
  client.before = (call, name) => {
    if (call === "apply" && name === "demo-peers") throw new KubeError("conflict", "it changed");
  };
  await expect(turn()).rejects.toThrow("it changed");
  expect(read("StatefulSet")).toBeUndefined();
});

it.each(["turn", "leave"] as const)(
  "no finalizer keeps a namespace that is deleted, perhaps with the operator or its rights (%s)",
  async (act) => {
    const world = await createWorld({ spec: { storage: { whenDeleted: "Delete" } } });
    const finalizers = () => world.read("ReplicatedStore")?.metadata?.finalizers;
    await world.turn();
    await world[act]();
    expect(finalizers()).toEqual(["rstore.dev/delete-claims"]);
    const metadata = { name: "shop", deletionTimestamp: new Date(0) };
    await world.client.create({ apiVersion: "v1", kind: "Namespace", metadata });
    await world[act]();
    expect(finalizers()).toEqual([]);
    await world[act]();
    expect(finalizers()).toEqual([]);
  },
);

it("a store that has lost spec.backup to an older definition is paused until its spec is edited", async () => {
  const fieldsV1 = { "f:spec": { "f:backup": {} }, "f:status": { "f:ignoredRestart": {} } };
  const metadata = { ...resource.metadata, generation: 1, managedFields: [{ fieldsV1 }] };
  const { client, read, status, turn } = await createWorld({ metadata });
  const replace = client.replaceStatus.bind(client);
  client.replaceStatus = async (object, how?: StatusManner) => (how?.isDryRun ? object : replace(object));
  for (const _ of [1, 2]) await turn();
  expect(status()?.conditions?.slice(1)).toMatchObject([
    { reason: "Paused", message: expect.stringMatching(/^the store is paused/) },
    { reason: "OldDefinition", message: expect.stringContaining("has lost spec.backup.") },
  ]);
  expect(read("StatefulSet")).toBeUndefined();
  expect(status()?.backup, "marks the pod for backups as the operator's to remove").toEqual({});

  Object.assign(read("ReplicatedStore")!.metadata!, { generation: 2 });
  await turn();
  expect(read("StatefulSet")).toBeDefined();
  expect(status()?.lostFields).toBeUndefined();
});

it("does not patch a store without its finalizer, which may be gone at any moment of a foreground deletion", async () => {
  const metadata = { ...resource.metadata, deletionTimestamp: observed, finalizers: ["foregroundDeletion"] };
  const { client, turn } = await createWorld({ metadata });
  client.before = (call) => {
    if (call === "patch") throw new KubeError("not-found", "it is gone");
  };
  await expect(turn()).resolves.toBeTypeOf("number");
});
