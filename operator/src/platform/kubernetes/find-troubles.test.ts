import { describe, expect, it } from "vitest";
import type { V1LabelSelector, V1Pod } from "../../kube/objects.ts";
import { findTroubles } from "./find-troubles.ts";
import { selectorLabels, voterLabel } from "./names.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { storeFrom } from "./store.ts";

const nowMs = Date.parse("2026-01-01T12:00:00Z");
const alone = { nowMs, othersBudgets: [] };
const store = (storageClassName?: string) =>
  storeFrom({
    metadata: { name: "demo", namespace: "shop", uid: "u-1" },
    spec: { storage: storageClassName === undefined ? {} : { storageClassName } },
  } as never);

function podOf(slot: number, more: object = {}): [number, V1Pod] {
  const labels = { ...selectorLabels({ name: "demo" }), [voterLabel]: "true", tier: "data" };
  return [slot, { metadata: { name: `demo-${slot}`, labels }, ...more }];
}

interface Seen {
  readonly pods?: readonly [number, V1Pod][];
  readonly classes?: readonly string[];
}

function seen({ pods = [podOf(0), podOf(1)], classes = [] }: Seen): StoreObjects {
  return {
    budget: {},
    pods: new Map(pods),
    claims: new Map(
      classes.map((storageClassName, slot) => [
        slot,
        { metadata: { name: `data-demo-${slot}` }, spec: { storageClassName } },
      ]),
    ),
  } as unknown as StoreObjects;
}

function beside(selector: V1LabelSelector | undefined) {
  const spec = selector === undefined ? {} : { selector };
  return { nowMs, othersBudgets: [{ metadata: { name: "theirs" }, spec }] };
}

describe("another PodDisruptionBudget", () => {
  it.each<[what: string, selector: V1LabelSelector | undefined, isOver: boolean]>([
    ["with a label of theirs", { matchLabels: { tier: "data" } }, true],
    ["with everything in the namespace", {}, true],
    ["with an expression", { matchExpressions: [{ key: "tier", operator: "Exists" }] }, true],
    ["of other pods", { matchLabels: { tier: "web" } }, false],
    ["with one label of two", { matchLabels: { tier: "data", app: "web" } }, false],
    ["without a selector", undefined, false],
  ])("%s: %j selects the store's pods: %s", (_, selector, isOver) => {
    const found = findTroubles(store(), seen({}), beside(selector));
    expect(found.map(({ reason }) => reason)).toEqual(isOver ? ["TwoBudgets"] : []);
    if (isOver) expect(found[0]?.message).toMatch(/PodDisruptionBudget theirs selects demo-0, demo-1/);
  });

  it("is no trouble for pods that are not marked as voters", () => {
    const learner: [number, V1Pod] = [0, { metadata: { name: "demo-0", labels: { tier: "data" } } }];
    expect(findTroubles(store(), seen({ pods: [learner] }), beside({}))).toEqual([]);
  });
});

describe("a replica that was killed for its memory and was restarted", () => {
  const killed = (minutesAgo: number) => {
    const finishedAt = new Date(nowMs - minutesAgo * 60_000);
    const lastState = { terminated: { exitCode: 137, reason: "OOMKilled", finishedAt } };
    const containerStatuses = [{ name: "replica", state: { running: {} }, lastState }];
    const containers = [{ name: "replica", resources: { limits: { memory: "64Mi" } } }];
    return podOf(1, { status: { containerStatuses }, spec: { containers } });
  };

  it("is reported for an hour, with its limit", () => {
    expect(findTroubles(store(), seen({ pods: [killed(59)] }), alone)).toEqual([
      {
        level: "notice",
        reason: "OutOfMemory",
        message: expect.stringMatching(/demo-1 was restarted at 2026-01-01T11:01.* memory limit of 64Mi/),
      },
    ]);
    expect(findTroubles(store(), seen({ pods: [killed(61)] }), alone)).toEqual([]);
  });
});

describe("claims that are older than the store", () => {
  it("are reported when spec has another storage class", () => {
    const [found] = findTroubles(store("fast"), seen({ classes: ["slow", "fast", "slow"] }), alone);
    expect(found).toMatchObject({ level: "notice", reason: "OtherStorageClass" });
    expect(found?.message).toMatch(/of data-demo-0, data-demo-2 is slow, not fast/);
  });

  it("are not to be deleted in a store of one", () => {
    const { spec, ...rest } = store("fast");
    const [found] = findTroubles(
      { ...rest, spec: { ...spec, replicas: 1 } },
      seen({ classes: ["slow"] }),
      alone,
    );
    expect(found?.message).toContain("first raise spec.replicas to 3");
  });

  it.each([[undefined], ["slow"]])("are fine when spec has the class %s", (wanted) => {
    expect(findTroubles(store(wanted), seen({ classes: ["slow"] }), alone)).toEqual([]);
  });
});

it.each([
  ["8200M", []],
  ["9G", ["OtherVolumeSize"]],
])("compares a size of 8.2G with %s in the StatefulSet by value", (storage, reasons) => {
  const sized = storeFrom({ metadata: { name: "demo" }, spec: { storage: { size: "8.2G" } } } as never);
  const statefulSet = {
    metadata: { annotations: { "rstore.dev/volume-size": "8.2G" } },
    spec: { volumeClaimTemplates: [{ spec: { resources: { requests: { storage } } } }] },
  };
  const found = findTroubles(sized, { ...seen({}), statefulSet } as never, alone);
  expect(found.map(({ reason }) => reason)).toEqual(reasons);
});
