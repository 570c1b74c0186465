import { describe, expect, it } from "vitest";
import { FakeKubeClient } from "../../../testing/fake-kube-client.ts";
import type { ReplicatedStoreSpec } from "../../api/v1alpha1/types.ts";
import type { V1PersistentVolumeClaim, V1Pod, V1StatefulSet } from "../../kube/objects.ts";
import { needsMount } from "./grow-volume.ts";
import { buildPodTemplate, quotaBytes } from "./pod-template.ts";
import { readGrowth } from "./read-store-objects.ts";
import { storeFrom } from "./store.ts";
import { withRoomForQuota } from "./store-quota.ts";
import { planVolumeGrowth, smallestVolumeSize } from "./volume-growth.ts";

interface Volume {
  readonly asks?: string;
  readonly has?: string;
  readonly condition?: string;
  readonly state?: string;
  readonly ready?: boolean;
  readonly storageClassName?: string;
  /** False: the claim has no pod. */
  readonly used?: boolean;
}

function storeOf(spec: ReplicatedStoreSpec) {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  return storeFrom({ apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec });
}

const before = storeOf({ storage: { size: "10Gi" } });
const wanted = storeOf({ storage: { size: "20Gi" } });

/** Volumes of 10Gi by default, each with a pod. */
function observe(...volumes: readonly Volume[]) {
  const { template } = buildPodTemplate(before, "image");
  const pods = volumes.map(({ ready = true }): V1Pod => {
    const condition = { type: "Ready", status: ready ? "True" : "False" };
    return { ...template, status: { conditions: [condition] } } as V1Pod;
  });
  const claims = volumes.map(
    (
      { asks = "10Gi", has = "10Gi", condition, state, storageClassName = "" },
      slot,
    ): V1PersistentVolumeClaim => ({
      metadata: { name: `data-demo-${slot}` },
      spec: { storageClassName, resources: { requests: { storage: asks } } },
      status: {
        phase: "Bound",
        capacity: { storage: has },
        ...(condition === undefined
          ? {}
          : { conditions: [{ type: condition, status: "True", message: "why" }] }),
        ...(state === undefined ? {} : { allocatedResourceStatuses: { storage: state } }),
      },
    }),
  );
  const used = [...pods.entries()].filter(([slot]) => volumes[slot]?.used !== false);
  return { pods: new Map(used), claims: new Map(claims.entries()), statefulSet: undefined };
}

const grown: Volume = { asks: "20Gi", has: "20Gi" };
const growing: Volume = { asks: "20Gi" };

describe("volumes grow one at a time", () => {
  it.each<[what: string, volumes: readonly Volume[], next: number | undefined, reason?: string]>([
    ["the lowest slot first", [{}, {}, {}], 0, "GrowingVolumes"],
    ["the next one when it is done", [grown, {}, {}], 1, "GrowingVolumes"],
    ["not before", [growing, {}, {}], undefined, "GrowingVolumes"],
    [
      "not before its file system has grown, which may fail",
      [{ ...growing, condition: "FileSystemResizePending" }, {}],
      undefined,
      "GrowingVolumes",
    ],
    ["one whose replica is not ready, before all others", [{}, { ready: false }, {}], 1, "GrowingVolumes"],
    [
      "none while another replica is not ready",
      [{ ...grown, ready: false }, {}, {}],
      undefined,
      "GrowingVolumes",
    ],
    ["a larger one is large enough (E16)", [{ asks: "30Gi", has: "30Gi" }, grown], undefined],
    [
      "not again if the storage has rounded the request up",
      [{ asks: "20484Mi" }, {}],
      undefined,
      "GrowingVolumes",
    ],
    [
      "20.1Gi, which Kubernetes writes in thousandths of bytes",
      [{ ...grown, has: "21582210662400m" }],
      undefined,
    ],
    ["the same size in other words", [{ asks: "20480Mi", has: "21474836480" }], undefined],
    [
      "none after one that failed",
      [{ ...growing, condition: "ControllerResizeError" }, {}],
      undefined,
      "VolumesTooSmall",
    ],
    [
      "none after one that can't",
      [{ ...growing, state: "ControllerResizeInfeasible" }, {}],
      undefined,
      "VolumesTooSmall",
    ],
    [
      "one that failed with a greater size tries the new one",
      [{ asks: "40Gi", condition: "ControllerResizeError" }],
      0,
      "VolumesTooSmall",
    ],
    [
      "one that failed with a smaller size, too, and no other one",
      [{}, { asks: "15Gi", condition: "ControllerResizeError" }],
      1,
      "VolumesTooSmall",
    ],
  ])("%s", (_, volumes, next, reason) => {
    const growth = planVolumeGrowth(wanted, observe(...volumes));
    expect(growth.next).toBe(next);
    expect(growth.findings.map((finding) => finding.reason)).toEqual(reason === undefined ? [] : [reason]);
  });

  it("volumes do not grow without allowVolumeExpansion, which is reported", () => {
    const { next, findings } = planVolumeGrowth(wanted, observe({}, {}), "their class forbids it");
    expect(next).toBeUndefined();
    expect(findings[0]).toMatchObject({ level: "trouble", reason: "VolumesTooSmall" });
  });

  it.each<[what: string, volumes: readonly Volume[], message: string]>([
    ["grow if their class allows it", [{ storageClassName: "grows" }], "volumes are growing"],
    ["do not grow if their class forbids it", [{ storageClassName: "fixed" }], "has no allowVolumeExpansion"],
    [
      "are not said to grow while they wait for a replica, if their class forbids it",
      [{ storageClassName: "fixed" }, { ...grown, ready: false }],
      "has no allowVolumeExpansion",
    ],
    [
      "do not grow if their class does not exist",
      [{ storageClassName: "gone" }],
      "class gone does not exist",
    ],
    [
      "of different classes have a message that names the class that forbids growth",
      [{ storageClassName: "grows" }, { storageClassName: "fixed", ready: false }],
      "class fixed has no allowVolumeExpansion",
    ],
    ["do not grow without a class", [{}], "volumes without a storage class can't grow"],
  ])("volumes %s", async (_, volumes, message) => {
    const client = new FakeKubeClient();
    for (const name of ["grows", "fixed"]) {
      const kind = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass" };
      const storageClass = { ...kind, metadata: { name }, allowVolumeExpansion: name === "grows" };
      await client.create(storageClass);
    }
    const { findings } = await readGrowth(client, wanted, observe(...volumes));
    expect(findings[0]?.message).toContain(message);
  });

  it.each([
    [1, "first raise spec.replicas to 3"],
    [2, "first raise spec.replicas to 3"],
    [3, "wait until 3 of 3 voters are alive and caught up and nothing is in progress"],
  ])("a store of %i is advised to give up a small volume only if it can spare one", (replicas, advice) => {
    const { findings } = planVolumeGrowth(
      storeOf({ replicas, storage: { size: "20Gi" } }),
      observe({}),
      "their class forbids it",
    );
    expect(findings[0]?.message).toContain(advice);
  });

  it("the smallest volume is the lowest size that spec may return to", () => {
    expect(smallestVolumeSize(observe(grown, {}))).toBe("10Gi");
    expect(smallestVolumeSize(observe())).toBeUndefined();
  });
});

describe("the quota of a store with growing volumes", () => {
  const gibibyte = 2 ** 30;
  const quotaWith = (spec: ReplicatedStoreSpec, ...volumes: readonly Volume[]) =>
    quotaBytes(withRoomForQuota(storeOf(spec), observe(...volumes)).spec) / gibibyte;
  const larger = { storage: { size: "20Gi" } };

  it("rises when all volumes have grown", () => {
    expect(quotaWith(larger, grown, {})).toBe(5);
    expect(quotaWith(larger, grown, growing)).toBe(5);
    expect(quotaWith(larger, grown, { used: false })).toBe(5);
    expect(quotaWith(larger, grown, grown)).toBe(8);
  });

  it("fits on the volumes when it is raised together with the size", () => {
    expect(quotaWith({ ...larger, limits: { storeQuota: "15Gi" } }, grown, {})).toBe(5);
    expect(quotaWith({ ...larger, limits: { storeQuota: "9Gi" } }, grown, {})).toBe(9);
  });

  it("falls at once", () => {
    expect(quotaWith({ ...larger, limits: { storeQuota: "1Gi" } }, {}, {})).toBe(1);
  });

  it("has its wanted value before there are volumes", () => expect(quotaWith(larger)).toBe(8));

  it("is at least 1Mi, below which replicas don't start", () => {
    expect(quotaWith({ storage: { size: "2Mi" } })).toBe(1 / 1024);
  });

  it("leaves room for a snapshot beside the store, also later", () => {
    const first = withRoomForQuota(before, observe());
    expect(quotaBytes(first.spec) / gibibyte).toBe(4);
    const { template } = buildPodTemplate(first, "image");
    const later = {
      ...observe({}, {}),
      pods: new Map(),
      statefulSet: { spec: { template } } as V1StatefulSet,
    };
    expect(buildPodTemplate(withRoomForQuota(before, later), "image").template).toEqual(template);
  });

  it("stays half of the volume in a store that has it, whose pods don't restart for an upgrade (E15)", () => {
    const { hash } = buildPodTemplate(before, "image");
    expect(buildPodTemplate(withRoomForQuota(before, observe({}, {})), "image").hash).toBe(hash);
    const kept = observe({ used: false }, { used: false });
    expect(buildPodTemplate(withRoomForQuota(before, kept), "image").hash).toBe(hash);
  });

  it("is half of the volume for restored data, which may come from such a store", () => {
    expect(
      quotaWith({ restoreFrom: { path: "backups" }, storage: { size: "10Gi" } } as ReplicatedStoreSpec),
    ).toBe(5);
  });
});

it("a file system that did not grow while mounted is mounted again, once", () => {
  const minute = 60_000;
  const at = (minutes: number) => new Date(minutes * minute);
  const condition = { type: "FileSystemResizePending", status: "True", lastTransitionTime: at(10) };
  const claim = { status: { conditions: [condition] } };
  const pod = (minutes: number): V1Pod => ({ metadata: { creationTimestamp: at(minutes) } });
  expect(needsMount(pod(1), claim, 12 * minute)).toBe(false);
  expect(needsMount(pod(1), claim, 16 * minute)).toBe(true);
  expect(needsMount(pod(17), claim, 30 * minute)).toBe(false);
  expect(needsMount(pod(1), {}, 30 * minute)).toBe(false);
  const failed = { status: { conditions: [condition, { type: "NodeResizeError", status: "True" }] } };
  expect(needsMount(pod(1), failed, 30 * minute)).toBe(false);
});
