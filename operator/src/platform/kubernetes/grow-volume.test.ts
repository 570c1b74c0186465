import { expect, it } from "vitest";
import { createActWorld } from "../../../testing/fake-act-world.ts";
import { inputFromScenario } from "../../../testing/scenario.ts";
import type { CustomObject } from "../../kube/kube-client.ts";
import type { V1PersistentVolumeClaim, V1Pod, V1StatefulSet } from "../../kube/objects.ts";
import type { StepEvent } from "./act-context.ts";
import { growVolume, isRenewalDue, renewStatefulSet } from "./grow-volume.ts";
import { restartAnnotation } from "./restart-request.ts";

const late = "2026-01-02T09:30:00Z";

/**
 * The StatefulSet was made for 4Gi. The first `restarted` pods have had the requested restart, and those in `missing` slots
 * don't exist. Only slot 2 has a claim.
 */
async function worldOfRenewal(restarted: number, missing: readonly number[] = []) {
  const { context, client, set } = await createActWorld(inputFromScenario({}));
  const { template } = context.wanted;
  const metadata = { ...template.metadata, annotations: { [restartAnnotation]: late } };
  const volumeClaimTemplates = [{ spec: { resources: { requests: { storage: "4Gi" } } } }];
  const spec = { ...set().spec!, template: { ...template, metadata }, volumeClaimTemplates };
  const statefulSet = await client.apply<V1StatefulSet>({ ...set(), spec });
  const pods = [0, 1, 2].map((slot): V1Pod => (slot < restarted ? { metadata } : template));
  const created = await client.create(context.objects.resource as unknown as CustomObject);
  const resource = { ...context.objects.resource, status: { ignoredRestart: "" } };
  const present = [...pods.entries()].filter(([slot]) => !missing.includes(slot));
  const objects = { ...context.objects, resource, statefulSet, pods: new Map(present) };
  const store = { ...context.store, uid: created.metadata!.uid! };
  const annotationsOfStore = () => client.objects.get("ReplicatedStore shop/demo")?.metadata?.annotations;
  return { context: { ...context, store, objects }, annotationsOfStore };
}

async function renew(restarted: number, missing: readonly number[] = []): Promise<boolean> {
  return renewStatefulSet((await worldOfRenewal(restarted, missing)).context);
}

it("the StatefulSet is made anew for larger volumes when every pod has had the requested restart", async () => {
  expect(await renew(2)).toBe(false);
  expect(await renew(3)).toBe(true);
});

it("the StatefulSet is made anew for another size although pods are missing whose claims were refused", async () => {
  expect(await renew(3, [1])).toBe(true);
  expect(await renew(3, [0, 1])).toBe(true);
  // Slot 2 has a claim: its pod only has to be created.
  expect(await renew(3, [2])).toBe(false);
});

it("the StatefulSet is recreated for a new size if a refused claim keeps the pod of a higher slot from being created", async () => {
  expect(await renew(3, [0, 2])).toBe(true);
});

it("the StatefulSet is recreated for a new size if a refused claim blocks a rolling change", async () => {
  const { context, annotationsOfStore } = await worldOfRenewal(3, [1]);
  expect(await renewStatefulSet({ ...context, wanted: { ...context.wanted, hash: "newer" } })).toBe(true);
  expect(annotationsOfStore()).toBeUndefined();
});

it.each([
  ["Pending", true],
  ["Bound", false],
])("if a claim is %s, the StatefulSet is recreated before a rolling change: %s", async (phase, isRenewed) => {
  const { context } = await worldOfRenewal(3);
  const objects = { ...context.objects, claims: new Map([[2, { status: { phase } }]]) };
  const wanted = { ...context.wanted, hash: "newer" };
  expect(await renewStatefulSet({ ...context, objects, wanted })).toBe(isRenewed);
});

it("the StatefulSet is not recreated while the store has a volume but no pod", async () => {
  const { context } = await worldOfRenewal(0, [0, 1, 2]);
  expect(isRenewalDue(context)).toBe(false);
  expect(isRenewalDue({ ...context, objects: { ...context.objects, claims: new Map() } })).toBe(true);
});

it("an unfinished kubectl rollout restart is copied to the resource when the StatefulSet is recreated", async () => {
  const { context, annotationsOfStore } = await worldOfRenewal(0, [1]);
  expect(await renewStatefulSet(context)).toBe(true);
  expect(annotationsOfStore()).toEqual({ [restartAnnotation]: late });
});

/** The Events of a renewal after `kubectl set env` has added these variables. */
async function eventsOfRenewal(added: readonly string[]): Promise<StepEvent[]> {
  const { context, client, set } = await createActWorld(inputFromScenario({}));
  const template = structuredClone(context.wanted.template);
  template.spec!.containers[0]!.env!.push(...added.map((name) => ({ name, value: "private" })));
  const volumeClaimTemplates = [{ spec: { resources: { requests: { storage: "4Gi" } } } }];
  const spec = { ...set().spec!, template, volumeClaimTemplates };
  const statefulSet = await client.apply<V1StatefulSet>({ ...set(), spec });
  const pods = new Map([0, 1, 2].map((slot) => [slot, template]));
  const objects = { ...context.objects, statefulSet, pods };
  const events: StepEvent[] = [];
  const event = async (sent: StepEvent) => void events.push(sent);
  expect(await renewStatefulSet({ ...context, objects, event })).toBe(true);
  return events;
}

it("a Warning names the added variables that the new StatefulSet lacks, without their values", async () => {
  expect(await eventsOfRenewal([])).toEqual([]);
  const events = await eventsOfRenewal(["RSTORE_DISK_DEADLINE_MS", "NODE_DEBUG"]);
  const note = expect.stringContaining(": RSTORE_DISK_DEADLINE_MS, NODE_DEBUG.");
  expect(events).toEqual([{ type: "Warning", reason: "VariablesLost", note }]);
  expect(events[0]?.note).not.toContain("private");
});

it("a claim whose new size an admission webhook reverts is reported as refused", async () => {
  const { context, client } = await createActWorld(inputFromScenario({}));
  const objects = { ...context.objects, growth: { next: 2, findings: [] } };
  const asked = { ...context, objects };
  await expect(growVolume(asked)).resolves.toBeUndefined();
  const patch = client.mergePatch.bind(client);
  client.mergePatch = (ref) => patch(ref, { spec: { resources: { requests: { storage: "1Gi" } } } });
  const { claims } = objects;
  const fresh = client.objects.get("PersistentVolumeClaim shop/data-demo-2") as V1PersistentVolumeClaim;
  const again = { ...asked, objects: { ...objects, claims: new Map([...claims, [2, fresh]]) } };
  await expect(growVolume(again)).rejects.toMatchObject({
    code: "invalid",
    message: expect.stringContaining("data-demo-2 requests 1Gi instead of"),
  });
});
