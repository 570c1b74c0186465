import { describe, expect, it } from "vitest";
import { createReconciler } from "../../testing/create-reconciler.ts";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { KubernetesObject } from "../kube/objects.ts";
import { objectLabels, ownerReference } from "../platform/kubernetes/names.ts";

const resource: ReplicatedStore = {
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop", uid: "u-1" },
  spec: {},
};

const needed = [
  ["StatefulSet", "demo"],
  ["Service", "demo"],
  ["Service", "demo-peers"],
  ["ServiceAccount", "demo"],
  ["PodDisruptionBudget", "demo"],
  ["NetworkPolicy", "demo"],
] as const;

/** A new store, with objects of others in its namespace. */
async function createWorld(spec: ReplicatedStore["spec"] = {}) {
  const client = new FakeKubeClient();
  await client.create({ ...resource, spec } as never);
  const clock = new FakeClock();
  const reconciler = createReconciler({
    client,
    clock,
    nowMs: () => 1_000_000,
  });
  const read = (kind: string, name: string) => client.objects.get(`${kind} shop/${name}`);
  const condition = (wanted: string) =>
    (read("ReplicatedStore", "demo") as unknown as ReplicatedStore).status?.conditions?.find(
      ({ type }) => type === wanted,
    );
  const warnings = () =>
    [...client.objects.values()].filter((object) => (object as { reason?: string }).reason === "NameTaken");
  const put = (kind: string, name: string, metadata: object = {}) =>
    client.create<KubernetesObject>({
      apiVersion: "",
      kind,
      metadata: { namespace: "shop", name, ...metadata },
    });
  return { client, read, condition, warnings, put, clock, turn: () => reconciler.reconcile("shop", "demo") };
}

describe.each(needed)("the %s %s of another owner", (kind, name) => {
  const message = new RegExp(`the ${kind} ${name} .* is not changed: delete it`);

  it("is not changed, a condition and one Event report it, and the other objects are created", async () => {
    const { read, condition, warnings, put, clock, turn } = await createWorld();
    const before = await put(kind, name);
    await turn();
    // After this time, an Event with the same text is created again.
    clock.jump(60 * 60_000);
    await turn();
    expect(read(kind, name)).toEqual(before);
    expect(condition("Degraded")).toMatchObject({
      status: "True",
      reason: "NameTaken",
      message: expect.stringMatching(message),
    });
    expect(warnings()).toHaveLength(1);
    const others = needed.filter((one) => one[0] !== kind || one[1] !== name);
    const canRun = kind !== "StatefulSet" && name !== "demo-peers";
    // The budget is created once there are members.
    const made = others.filter(([one]) => one !== "PodDisruptionBudget" && (canRun || one !== "StatefulSet"));
    for (const [one, of] of made) expect(read(one, of), `${one} ${of}`).toBeDefined();
    expect(condition("Available")).toMatchObject({ status: "False", reason: "NameTaken" });
  });

  it("is not changed when it has a controller, which the message names", async () => {
    const { read, condition, put, turn } = await createWorld();
    const owner = { ...ownerReference({ name: "demo-peers", uid: "u-7" }) };
    const before = await put(kind, name, { ownerReferences: [owner] });
    await turn();
    expect(read(kind, name)).toEqual(before);
    expect(condition("Degraded")?.message).toContain("belongs to ReplicatedStore demo-peers");
  });

  it("is not changed when it appears just before the apply", async () => {
    const { client, read, condition, put, turn } = await createWorld();
    let theirs: Promise<KubernetesObject> | undefined;
    client.before = async (call) => {
      if (call !== "apply" || theirs !== undefined) return;
      theirs = put(kind, name);
      await theirs;
    };
    for (let turns = 0; turns < 3; turns += 1) await turn().catch(() => {});
    expect(read(kind, name)).toEqual(await theirs);
    expect(condition("Degraded")?.reason).toBe("NameTaken");
  });

  it("delays the store without trouble while garbage collection removes it with an earlier resource", async () => {
    const { client, read, condition, warnings, put, turn } = await createWorld();
    const former = ownerReference({ name: "demo", uid: "u-0" });
    const before = await put(kind, name, {
      ownerReferences: [former],
      labels: objectLabels({ name: "demo" }),
    });
    await turn();
    expect(read(kind, name)).toEqual(before);
    expect(condition("Progressing")).toMatchObject({ status: "True" });
    expect(condition("Progressing")?.message).toContain(
      `waiting until the ${kind} ${name} of an earlier resource`,
    );
    expect(condition("Degraded")?.reason).not.toBe("NameTaken");
    expect(warnings()).toEqual([]);
    client.objects.delete(`${kind} shop/${name}`);
    await turn();
    if (kind !== "PodDisruptionBudget")
      expect(read(kind, name)?.metadata?.ownerReferences?.[0]?.uid).toBe("u-1");
  });
});

it.each(["StatefulSet", "ServiceAccount", "NetworkPolicy"])(
  "a %s that a deletion with --cascade=orphan left behind belongs to the new store",
  async (kind) => {
    const { read, condition, put, turn } = await createWorld();
    await put(kind, "demo", { labels: objectLabels({ name: "demo" }) });
    await turn();
    expect(read(kind, "demo")?.metadata?.ownerReferences?.[0]?.uid).toBe("u-1");
    expect(condition("Degraded")?.reason).not.toBe("NameTaken");
  },
);

it("a NetworkPolicy of others is no obstacle for a store that needs none", async () => {
  const { read, condition, put, turn } = await createWorld({ networkPolicy: { enabled: false } });
  const before = await put("NetworkPolicy", "demo");
  await turn();
  expect(read("NetworkPolicy", "demo")).toEqual(before);
  expect(condition("Degraded")?.reason).not.toBe("NameTaken");
});

it("a claim without labels is neither marked nor deleted while a StatefulSet of others has the store's name", async () => {
  const { read, put, turn } = await createWorld({ storage: { whenDeleted: "Delete" } });
  await put("StatefulSet", "demo");
  const before = await put("PersistentVolumeClaim", "data-demo-0");
  for (const _ of [1, 2]) await turn();
  expect(read("PersistentVolumeClaim", "data-demo-0")).toEqual(before);
  Object.assign(read("ReplicatedStore", "demo")!.metadata!, { deletionTimestamp: new Date(0) });
  await turn();
  expect(read("PersistentVolumeClaim", "data-demo-0")).toEqual(before);
  expect(read("ReplicatedStore", "demo")?.metadata?.finalizers).toEqual([]);
});
