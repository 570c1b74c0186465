import { beforeEach, describe, expect, it, vi } from "vitest";
import {
  correctDrift,
  createActWorld,
  createContext,
  place,
  type World,
  writes,
} from "../../../testing/fake-act-world.ts";
import { inputFromScenario } from "../../../testing/scenario.ts";
import { KubeError } from "../../kube/kube-error.ts";
import type { V1PodDisruptionBudget } from "../../kube/objects.ts";
import { act } from "./act.ts";
import { voterLabel } from "./names.ts";

// Skips the pauses between recounts.
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout"] }).setTimerTickMode("nextTimerAsync");
  return () => void vi.useRealTimers();
});

const reason = "why";
const input = inputFromScenario({ deleting: true, budget: { minAvailable: 1, voters: [0, 1] } });
const createWorld = (assertMayAct?: () => void) => createActWorld(input, assertMayAct);

describe("the disruption budget never allows more evictions than before or after a step (E19)", () => {
  it("it rises before pods are marked", async () => {
    const { context, calls } = await createWorld();
    await act({ kind: "setBudget", minAvailable: 2, voters: [0, 1, 2], reason }, context);
    expect(writes(calls)).toEqual(["apply demo", "patch demo-2"]);
  });

  it("it falls after marks are removed", async () => {
    const { context, calls, budget } = await createWorld();
    await act({ kind: "setBudget", minAvailable: 0, voters: [0], reason }, context);
    expect(writes(calls)).toEqual(["patch demo-1", "apply demo"]);
    expect(budget().spec?.minAvailable).toBe(0);
  });

  it("one mark is removed before another is added", async () => {
    const { context, calls } = await createWorld();
    const pods = new Map([...context.objects.pods].reverse());
    const reversed = { ...context, objects: { ...context.objects, pods } };
    await act({ kind: "setBudget", minAvailable: 1, voters: [0, 2], reason }, reversed);
    expect(writes(calls)).toEqual(["apply demo", "patch demo-1", "patch demo-2"]);
  });

  it("the number is not lowered while Kubernetes counts pods that have lost their marks", async () => {
    const { context, budget } = await createWorld();
    Object.assign(budget(), { status: { expectedPods: 2 } });
    await expect(act({ kind: "setBudget", minAvailable: 0, voters: [], reason }, context)).rejects.toThrow(
      "check that kube-controller-manager runs",
    );
    expect(budget().spec?.minAvailable).toBe(1);
  });

  it("the operator requests recounts, and lowers the number when the count is right", async () => {
    const { client, context, budget } = await createWorld();
    Object.assign(budget(), { status: { expectedPods: 2 } });
    const counts = [2, 1, 0];
    client.before = (call) => {
      if (call === "apply") Object.assign(budget(), { status: { expectedPods: counts.shift() ?? 0 } });
    };
    await act({ kind: "setBudget", minAvailable: 0, voters: [], reason }, context);
    expect([counts, budget().spec?.minAvailable]).toEqual([[], 0]);
  });

  it.each([1, 2])("a removed mark causes a new count even if the number becomes %i", async (minAvailable) => {
    const { client, context, budget } = await createWorld();
    // Like Kubernetes, this counts after an edit of the budget, and not when a pod loses a label.
    client.before = (call) => {
      const marked = [...client.objects.values()].filter(({ metadata }) => metadata?.labels?.[voterLabel]);
      if (call === "apply") Object.assign(budget(), { status: { expectedPods: marked.length } });
    };
    await act({ kind: "setBudget", minAvailable, voters: [0], reason }, context);
    expect(budget()).toMatchObject({ spec: { minAvailable }, status: { expectedPods: 1 } });
  });

  it("a pod that is gone or replaced is not marked, and delays nothing", async () => {
    const { client, context, calls } = await createWorld();
    client.objects.delete("Pod shop/demo-0");
    await client.create({ apiVersion: "v1", kind: "Pod", metadata: { ...place, name: "demo-0" } });
    client.objects.delete("Pod shop/demo-1");
    calls.splice(0);
    await act({ kind: "setBudget", minAvailable: 0, voters: [], reason }, context);
    expect(writes(calls)).toEqual(["patch demo-0", "patch demo-1", "apply demo"]);
    expect(client.objects.get("Pod shop/demo-0")?.metadata?.labels).toBeUndefined();
  });
});

describe("a disruption budget that another client changed (C3)", () => {
  const marked = { minAvailable: 0, voters: [0, 1] };

  async function createSpoilt(spec: object): Promise<World> {
    const world = await createWorld();
    const ref = { apiVersion: "policy/v1", kind: "PodDisruptionBudget", ...place, name: "demo" };
    const budget = await world.client.mergePatch<V1PodDisruptionBudget>(ref, { spec });
    const context = createContext({
      ...world.context,
      objects: { ...world.context.objects, budget },
      input: { ...world.context.input, budget: marked },
    });
    world.calls.splice(0);
    return { ...world, context };
  }

  it("a percentage is replaced by a number that allows no eviction, until the plan sets its own", async () => {
    const { context, budget } = await createSpoilt({ minAvailable: "50%" });
    expect(await correctDrift(context)).toEqual([]);
    expect(budget().spec?.minAvailable).toBe(2);
    await act({ kind: "setBudget", minAvailable: 1, voters: [0, 1], reason }, context);
    expect(budget().spec?.minAvailable).toBe(1);
  });

  it("maxUnavailable is removed, since Kubernetes refuses both numbers at once", async () => {
    const { client, context, budget } = await createSpoilt({ maxUnavailable: 2 });
    client.before = (call) => {
      const isRefused = call === "apply" && (budget().spec?.maxUnavailable ?? undefined) !== undefined;
      if (isRefused) throw new KubeError("invalid", "they cannot both be set");
    };
    await act({ kind: "setBudget", minAvailable: 2, voters: [0, 1], reason }, context);
    expect(budget().spec?.minAvailable).toBe(2);
  });
});

it("of a paused store only the budget is corrected", async () => {
  const { context, calls, budget } = await createWorld();
  const store = { ...context.store, spec: { ...context.store.spec, paused: true } };
  expect(await correctDrift(createContext({ ...context, store }))).toEqual([]);
  expect(calls).toEqual(["apply demo"]);
  expect(budget().spec).toMatchObject({ minAvailable: 1, unhealthyPodEvictionPolicy: "IfHealthyBudget" });
});
