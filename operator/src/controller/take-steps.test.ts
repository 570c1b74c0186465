import { expect, it } from "vitest";
import { createActWorld } from "../../testing/fake-act-world.ts";
import { inputFromScenario } from "../../testing/scenario.ts";
import { KubeError } from "../kube/kube-error.ts";
import type { Step } from "../plan/step.ts";
import type { ReconcilerParts } from "./reconciler-parts.ts";
import type { StoreMemory } from "./store-memories.ts";
import { takeSteps } from "./take-steps.ts";

const reason = "the disk is lost";
const claim = { slot: 2, uid: "claim-2", reason };
const change = { ...claim, kind: "DeleteClaim", startedTime: "2026-01-01T00:00:00.000Z" } as const;
const steps: readonly Step[] = [
  { kind: "latch", change: { ...change, configurationIndex: "1" }, reason },
  { kind: "deleteClaim", ...claim },
];

/** Takes the steps with an API server that fails to write the status, if there is a `failure`. */
async function take(failure?: Error) {
  const { client, context } = await createActWorld(inputFromScenario({}));
  client.replaceStatus = async (object) => {
    if (failure !== undefined) throw failure;
    return object;
  };
  const parts = { log: { record: () => {} }, stepTaken: () => {} } as unknown as ReconcilerParts;
  const memory = { steps: new Set(), isChangeRefused: false } as unknown as StoreMemory;
  const plan = { steps, findings: [], requeueAfterSeconds: 2 };
  const result = await takeSteps(parts, memory, plan, context);
  return { result, hasClaim: client.objects.has("PersistentVolumeClaim shop/data-demo-2") };
}

it("a claim is deleted after its latch was written", async () => {
  expect(await take()).toEqual({ result: undefined, hasClaim: false });
});

it.each(["conflict", "unavailable", "forbidden"] as const)(
  "a claim is kept if the write of its latch fails with %s",
  async (code) => {
    const failure = new KubeError(code, "the status was not written");
    expect(await take(failure)).toEqual({ result: failure, hasClaim: true });
  },
);

it("an unexpected error is thrown, and not reported as a refusal", async () => {
  await expect(take(new TypeError("a bug"))).rejects.toThrow("a bug");
});
