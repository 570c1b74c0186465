import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { formatId } from "@rstore/proto/words/ids";
import { afterEach, describe, expect, it } from "vitest";
import { createReconciler } from "../../testing/create-reconciler.ts";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import { FakeReplicaServer } from "../../testing/fake-replica-server.ts";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { KubernetesObject, V1NetworkPolicy, V1StatefulSet } from "../kube/objects.ts";
import { buildStatefulSet } from "../platform/kubernetes/build-objects.ts";
import { memberIn, selectorLabels, templateHashLabel } from "../platform/kubernetes/names.ts";
import { sizeAnnotation } from "../platform/kubernetes/new-volume-size.ts";
import { buildPodTemplate } from "../platform/kubernetes/pod-template.ts";
import { storeFrom } from "../platform/kubernetes/store.ts";
import { outlineOf, WatchedObjects } from "./watched-objects.ts";

const slots = [0, 1, 2];
const idOf = (slot: number) => BigInt(slot + 10);
const resource: ReplicatedStore = {
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop", uid: "u-1" },
  spec: {},
  status: { clusterId: formatId(7n), settledReplicas: 3 },
};

const refOfStore = { apiVersion: "", kind: "ReplicatedStore", namespace: "shop", name: "demo" };

const servers: FakeReplicaServer[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) await server.stop();
});

/** Starts the replica of a slot. The first one leads. */
async function serve(slot: number): Promise<FakeReplicaServer> {
  const header = { leaderId: idOf(0), term: 2n };
  const server = await FakeReplicaServer.start({
    identity: () => ({
      ...memberIn(storeFrom(resource), slot),
      memberId: idOf(slot),
      clusterId: 7n,
      incarnation: 1n,
    }),
    status: () => ({ header, role: slot === 0 ? Role.LEADER : Role.FOLLOWER, commitIndex: 5n, version: "1" }),
    listMembers: () => ({
      header,
      configurationIndex: 3n,
      committed: true,
      members: slots.map((of) => ({ id: idOf(of), name: `demo-${of}`, kind: MemberKind.VOTER })),
      progress: slots.map((of) => ({ memberId: idOf(of), active: true, matchIndex: 5n })),
    }),
  });
  servers.push(server);
  return server;
}

interface World {
  readonly client: FakeKubeClient;
  /** `apply Service demo`, in order. */
  readonly calls: string[];
  readonly turn: () => Promise<number | undefined>;
  readonly read: (kind: string, name?: string) => KubernetesObject | undefined;
  readonly degraded: () => { readonly reason: string; readonly message: string } | undefined;
  readonly gone: string[];
  readonly watches: FakeWatches;
  readonly clock: FakeClock;
}

/** Knows the latest version of every object, unless it is silent. */
class FakeWatches {
  readonly #client: FakeKubeClient;
  isSilent = false;

  constructor(client: FakeKubeClient) {
    this.#client = client;
  }

  isCurrent(...asked: Parameters<WatchedObjects["isCurrent"]>): boolean {
    const watched = new WatchedObjects();
    for (const object of this.#client.objects.values()) watched.note(outlineOf(object), false);
    return !this.isSilent && watched.isCurrent(...asked);
  }
}

/** A store of three that serves. */
async function createWorld(): Promise<World> {
  const client = new FakeKubeClient();
  await client.create(resource as never);
  const store = storeFrom(resource);
  const { template, hash } = buildPodTemplate(store, "rstore:1.0.0");
  await client.create<V1StatefulSet>(buildStatefulSet(store, 3, template));
  for (const slot of slots) {
    const labels = { ...selectorLabels(store), [templateHashLabel]: hash };
    const place = { namespace: "shop", labels };
    await client.create<KubernetesObject & { spec: object; status: object }>({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...place, name: `demo-${slot}` },
      spec: { ...template.spec, nodeName: `n${slot}` },
      status: { podIP: `${slot}`, conditions: [{ type: "Ready", status: "True" }] },
    });
    await client.create<KubernetesObject & { spec: object; status: object }>({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...place, name: `data-demo-${slot}` },
      spec: { volumeName: `pv-${slot}` },
      status: { phase: "Bound" },
    });
    for (const [kind, name] of [
      ["PersistentVolume", `pv-${slot}`],
      ["Node", `n${slot}`],
    ])
      await client.create({ apiVersion: "v1", kind, metadata: { name } } as KubernetesObject);
  }
  const addresses = await Promise.all(slots.map(async (slot) => (await serve(slot)).address));
  const clock = new FakeClock();
  const gone: string[] = [];
  const watches = new FakeWatches(client);
  const reconciler = createReconciler({
    client,
    clock,
    addressOf: (ip) => addresses[Number(ip)]!,
    nowMs: () => clock.nowMs() + 1_000_000,
    watches: {
      isCurrent: (name, objects) => watches.isCurrent(name, objects),
      othersBudgets: () => [],
    },
    gone: ({ namespace, name }, uid) => void gone.push(`${namespace}/${name} ${uid}`),
  });
  const calls: string[] = [];
  client.before = (call, name) => void calls.push(`${call} ${name}`);
  const read = (kind: string, name = "demo") => client.objects.get(`${kind} shop/${name}`);
  const degraded = () =>
    (read("ReplicatedStore") as unknown as ReplicatedStore).status?.conditions?.find(
      ({ type }) => type === "Degraded",
    );
  const turn = () => reconciler.reconcile("shop", "demo");
  return { client, calls, read, degraded, gone, turn, watches, clock };
}

/** Until nothing is left to do. */
async function settle({ calls, turn }: World): Promise<void> {
  for (let turns = 0; turns < 5; turns += 1) {
    calls.splice(0);
    await turn();
    if (calls.every((call) => /^(read|list) /.test(call))) return;
  }
  throw new Error(`it goes on: ${calls.join(", ")}`);
}

describe("an idle store", () => {
  it("costs the API server only one write of status each minute", async () => {
    const world = await createWorld();
    await settle(world);
    for (const calls of [[], [], ["replace demo"], [], [], ["replace demo"]]) {
      world.calls.splice(0);
      world.clock.jump(20_000);
      expect(await world.turn()).toBe(20_000);
      expect(world.calls).toEqual(calls);
    }
  });

  it.each<[what: string, kind: string, name: string]>([
    ["the resource", "ReplicatedStore", "demo"],
    ["a pod", "Pod", "demo-1"],
    ["a claim", "PersistentVolumeClaim", "data-demo-1"],
    ["its budget", "PodDisruptionBudget", "demo"],
  ])("is read again when %s is changed, deleted or replaced", async (_, kind, name) => {
    const world = await createWorld();
    await settle(world);
    const isRead = async () => {
      world.calls.splice(0);
      await world.turn().catch(() => {});
      return world.calls.includes("read demo");
    };
    expect(await isRead()).toBe(false);
    await world.client.mergePatch({ apiVersion: "", kind, namespace: "shop", name }, { status: { seen: 1 } });
    expect(await isRead()).toBe(true);
    await settle(world);
    expect(await isRead()).toBe(false);
    world.client.objects.delete(`${kind} shop/${name}`);
    expect(await isRead()).toBe(true);
  });

  it("also rests while a replica is not ready, and reads its node once a minute", async () => {
    const world = await createWorld();
    const { client } = world;
    const zone = { key: "topology.kubernetes.io/zone", operator: "In", values: ["z"] };
    const required = { nodeSelectorTerms: [{ matchExpressions: [zone] }] };
    const volume = { apiVersion: "v1", kind: "PersistentVolume", name: "pv-2" };
    await client.mergePatch(volume, { spec: { nodeAffinity: { required } } });
    const pod = { apiVersion: "v1", kind: "Pod", namespace: "shop", name: "demo-2" };
    await client.mergePatch(pod, {
      status: { podIP: "2", conditions: [{ type: "Ready", status: "False" }] },
    });
    await settle(world);
    const looks = [];
    for (let turns = 0; turns < 12; turns += 1) {
      world.calls.splice(0);
      world.clock.jump(10_000);
      await world.turn();
      looks.push(...world.calls.filter((call) => !call.startsWith("replace")));
    }
    expect(looks).toEqual(["read pv-2", "read n2", "read pv-2", "read n2"]);
  });

  it("is read again when no replica answers as its leader", async () => {
    const world = await createWorld();
    await settle(world);
    await servers[0]!.stop();
    world.calls.splice(0);
    await world.turn();
    expect(world.calls).toContain("read demo");
  });

  it("reports an old definition that drops fields of its status, and is not written more often", async () => {
    const world = await createWorld();
    const { client } = world;
    const replace = client.replaceStatus.bind(client);
    client.replaceStatus = async (object) => {
      const { selector: _, ...status } = (object as unknown as ReplicatedStore).status ?? {};
      return replace({ ...object, status });
    };
    for (let turns = 0; turns < 4; turns += 1) await world.turn();
    expect(world.degraded()).toMatchObject({
      reason: "OldDefinition",
      message: expect.stringMatching(
        /status\.selector is lost.* apply the store's manifest again: .* \| kubectl apply /,
      ),
    });
    world.calls.splice(0);
    await world.turn();
    expect(world.calls).toEqual([]);
    client.replaceStatus = replace;
    for (const _ of [1, 2, 3]) {
      world.clock.jump(60_000);
      await world.turn();
    }
    expect(world.degraded()).toMatchObject({ reason: "FullStrength" });
  });

  it("keeps its status when it is read again under an old definition, since each change starts a reconcile", async () => {
    const { client, watches, clock, turn, read } = await createWorld();
    const replace = client.replaceStatus.bind(client);
    client.replaceStatus = async (object) => {
      const { configurationIndex: _, ...status } = (object as unknown as ReplicatedStore).status ?? {};
      return replace({ ...object, status });
    };
    watches.isSilent = true;
    const statusAfterTurn = async () => {
      clock.jump(1_000);
      await turn();
      return (read("ReplicatedStore") as unknown as ReplicatedStore).status;
    };
    for (let turns = 0; turns < 4; turns += 1) await turn();
    expect(await statusAfterTurn()).toEqual(await statusAfterTurn());
  });

  it("is read with nine calls while the watches are silent", async () => {
    const world = await createWorld();
    await settle(world);
    expect(world.degraded()).toMatchObject({ reason: "FullStrength" });
    world.watches.isSilent = true;
    world.calls.splice(0);
    await world.turn();
    expect(world.calls.length).toBeLessThanOrEqual(9);
    expect(world.calls.filter((call) => !/^(read|list) /.test(call))).toEqual([]);
  });
});

it("no pod is restarted while the StatefulSet is recreated for larger volumes", async () => {
  const world = await createWorld();
  await settle(world);
  const { client, calls, read } = world;
  // Deleted under its process, which is to be restarted on a new one.
  const claim = read("PersistentVolumeClaim", "data-demo-2")!;
  await client.replace({ ...claim, metadata: { ...claim.metadata, deletionTimestamp: new Date(0) } });
  // The quota is the one of before, and with it the template.
  await client.mergePatch(refOfStore, { spec: { storage: { size: "20Gi" }, limits: { storeQuota: "4Gi" } } });
  const set = read("StatefulSet")!;
  calls.splice(0);
  await world.turn().catch(() => {});
  expect(calls).toContain("delete demo");
  // Until its pods have no owner any more it is still there.
  await client.create({ ...set, metadata: { ...set.metadata, deletionTimestamp: new Date(0) } });
  await world.turn().catch(() => {});
  expect(calls).not.toContain("evict demo-2");
  client.objects.delete("StatefulSet shop/demo");
  for (let turns = 0; turns < 3; turns += 1) await world.turn().catch(() => {});
  expect(calls).toContain("evict demo-2");
  expect(read("StatefulSet")).toMatchObject({ spec: { replicas: 3 } });
});

it("a new StatefulSet keeps the hash of the pods when quantities are spelled differently", async () => {
  const world = await createWorld();
  const { client, calls, read } = world;
  const resources = (memory: string) => ({ spec: { resources: { requests: { memory } } } });
  await client.mergePatch(refOfStore, resources("1Gi"));
  for (let turns = 0; turns < 3; turns += 1) await world.turn().catch(() => {});
  const { metadata } = (read("StatefulSet") as V1StatefulSet).spec!.template;
  for (const slot of slots) {
    const ref = { apiVersion: "v1", kind: "Pod", namespace: "shop", name: `demo-${slot}` };
    await client.mergePatch(ref, { metadata });
  }
  await client.mergePatch(refOfStore, resources("1024Mi"));
  await settle(world);
  client.objects.delete("StatefulSet shop/demo");
  for (let turns = 0; turns < 3; turns += 1) await world.turn();
  expect((read("StatefulSet") as V1StatefulSet).spec?.template.metadata?.labels).toEqual(metadata?.labels);
  expect(calls.filter((call) => call.startsWith("evict"))).toEqual([]);
});

it("pods without an owner are ended when their store is deleted with its claims", async () => {
  const world = await createWorld();
  await settle(world);
  world.client.objects.delete("StatefulSet shop/demo");
  const found = world.read("ReplicatedStore") as unknown as ReplicatedStore;
  const metadata = { ...found.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" };
  await world.client.replace({ ...found, metadata, spec: { storage: { whenDeleted: "Delete" } } } as never);
  await world.turn();
  expect(world.read("StatefulSet")).toMatchObject({ spec: { replicas: 0 } });
});

describe("the next reconcile corrects drift (E11)", () => {
  it.each<[kind: string, name: string, edit: object]>([
    ["StatefulSet", "demo", { metadata: { labels: { "app.kubernetes.io/managed-by": "me" } } }],
    ["Service", "demo", { spec: { selector: { other: "yes" } } }],
    ["Service", "demo-peers", { spec: { publishNotReadyAddresses: false } }],
    ["ServiceAccount", "demo", { automountServiceAccountToken: true }],
    [
      "PodDisruptionBudget",
      "demo",
      { spec: { minAvailable: 2, unhealthyPodEvictionPolicy: "IfHealthyBudget" } },
    ],
    ["NetworkPolicy", "demo", { spec: { ingress: [] } }],
    ["NetworkPolicy", "demo", { metadata: { labels: { "app.kubernetes.io/managed-by": "me" } } }],
  ])("of the %s %s: %j", async (kind, name, edit) => {
    const world = await createWorld();
    await settle(world);
    const before = world.read(kind, name);
    await world.client.mergePatch({ apiVersion: "", kind, namespace: "shop", name }, edit);
    world.calls.splice(0);
    await world.turn();
    expect(contentOf(world.read(kind, name))).toEqual(contentOf(before));
    expect(world.calls.filter((call) => call.startsWith("apply"))).toEqual([`apply ${name}`]);
  });

  it("of a NetworkPolicy that keeps the operator out, even of a paused store", async () => {
    const world = await createWorld();
    await settle(world);
    const policy = () => (world.read("NetworkPolicy") as V1NetworkPolicy).spec;
    const before = policy();
    await world.client.mergePatch(refOfStore, { spec: { paused: true } });
    const change = async (edit: (text: string) => string) => {
      const spec = JSON.parse(edit(JSON.stringify(before)));
      await world.client.mergePatch({ ...refOfStore, kind: "NetworkPolicy" }, { spec });
      await world.turn();
      return spec;
    };
    const edited = await change((text) => text.replace("4201", "4202"));
    expect(policy()).toEqual(edited);
    await change((text) => text.replaceAll('"system"', '"former"'));
    expect(policy()).toEqual(before);
  });

  it("a missing object is created again", async () => {
    const world = await createWorld();
    await settle(world);
    world.client.objects.delete("Service shop/demo-peers");
    await world.turn();
    expect(world.read("Service", "demo-peers")).toBeDefined();
  });

  it("a write of status by Kubernetes is no drift", async () => {
    const world = await createWorld();
    await settle(world);
    for (const kind of ["StatefulSet", "PodDisruptionBudget", "Service"]) {
      const ref = { apiVersion: "", kind, namespace: "shop", name: "demo" };
      await world.client.mergePatch(ref, { status: { seen: 1 } });
    }
    world.calls.splice(0);
    await world.turn();
    expect(world.calls.filter((call) => call.startsWith("apply"))).toEqual([]);
  });

  it("a change of spec is applied", async () => {
    const world = await createWorld();
    await settle(world);
    const spec = { service: { annotations: { "example/zone": "a" } } };
    await world.client.mergePatch(refOfStore, { spec });
    await world.turn();
    expect(world.read("Service")?.metadata?.annotations).toEqual({ "example/zone": "a" });
  });
});

function contentOf(object: KubernetesObject | undefined): unknown {
  const { metadata, ...content } = object ?? {};
  return { ...content, labels: metadata?.labels, owners: metadata?.ownerReferences };
}

describe("when an object of others takes a name of a running store", () => {
  const stranger = { namespace: "shop", name: "demo", uid: "other", labels: { theirs: "yes" } };

  async function take(world: World, kind: string): Promise<KubernetesObject> {
    await settle(world);
    world.client.objects.delete(`${kind} shop/demo`);
    await world.client.create({ apiVersion: "", kind, metadata: { ...stranger } });
    world.calls.splice(0);
    return world.read(kind)!;
  }

  it("the budget's name does not block anything", async () => {
    const world = await createWorld();
    const before = await take(world, "PodDisruptionBudget");
    world.client.objects.delete("Service shop/demo-peers");
    await world.turn();
    expect(world.read("PodDisruptionBudget")).toEqual(before);
    expect(world.read("Service", "demo-peers")).toBeDefined();
    expect(world.degraded()).toMatchObject({ reason: "NameTaken" });
    world.calls.splice(0);
    expect(await world.turn()).toBe(10_000);
    expect(world.calls.filter((call) => !/^(read|list) /.test(call))).toEqual([]);
  });

  it("the budget's name is respected even if it is taken just before the apply", async () => {
    const world = await createWorld();
    const { client, turn, read } = world;
    let isThere = false;
    client.before = async (call) => {
      if (call !== "apply" || isThere) return;
      isThere = true;
      await client.create({ apiVersion: "", kind: "PodDisruptionBudget", metadata: { ...stranger } });
    };
    for (let turns = 0; turns < 3; turns += 1) await turn().catch(() => {});
    expect(read("PodDisruptionBudget")?.metadata).toMatchObject({ uid: "other", labels: { theirs: "yes" } });
  });

  it("the StatefulSet's name blocks all steps, since nothing would replace the pods", async () => {
    const world = await createWorld();
    const before = await take(world, "StatefulSet");
    // A rolling change would be next.
    await world.client.mergePatch(refOfStore, { spec: { image: "rstore:2" } });
    for (let turns = 0; turns < 3; turns += 1) expect(await world.turn()).toBe(10_000);
    expect(world.read("StatefulSet")).toEqual(before);
    expect(world.calls.filter((call) => /^(evict|delete|apply) /.test(call))).toEqual([]);
    expect(world.degraded()).toMatchObject({
      reason: "NameTaken",
      message: expect.stringContaining("the StatefulSet demo does not belong to this store"),
    });
    world.client.objects.delete("StatefulSet shop/demo");
    await world.turn();
    expect(world.read("StatefulSet")?.metadata?.ownerReferences?.[0]?.uid).toBe("u-1");
  });
});

it("the memory of a store is dropped when it is deleted or replaced", async () => {
  const world = await createWorld();
  await world.turn();
  world.client.objects.delete("ReplicatedStore shop/demo");
  await world.client.create({ ...resource, metadata: { ...resource.metadata, uid: "u-2" } } as never);
  await world.turn();
  expect(world.gone).toEqual(["shop/demo u-1"]);
  world.client.objects.delete("ReplicatedStore shop/demo");
  expect(await world.turn()).toBeUndefined();
  expect(world.gone).toEqual(["shop/demo u-1", "shop/demo u-2"]);
  await world.turn();
  expect(world.gone).toHaveLength(2);
});

it("a store is not settled until its StatefulSet is recreated for another volume size", async () => {
  const world = await createWorld();
  await settle(world);
  const ref = { apiVersion: "apps/v1", kind: "StatefulSet", namespace: "shop", name: "demo" };
  await world.client.mergePatch(ref, { metadata: { annotations: { [sizeAnnotation]: "3Gi" } } });
  const summary = () => (world.read("ReplicatedStore") as unknown as ReplicatedStore).status?.summary;
  await expect(world.turn()).rejects.toThrow("the StatefulSet has to be replaced first");
  expect(world.read("StatefulSet")).toBeUndefined();
  expect(summary()).toBe("GrowingVolumes");
  await world.turn();
  expect(summary()).toBe("GrowingVolumes");
  await world.turn();
  expect(summary()).toBe("Healthy");
});
