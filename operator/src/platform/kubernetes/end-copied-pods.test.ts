import { expect, it } from "vitest";
import { createActWorld, writes } from "../../../testing/fake-act-world.ts";
import { inputFromScenario } from "../../../testing/scenario.ts";
import { endCopiedPods } from "./end-copied-pods.ts";
import { buildPodTemplate } from "./pod-template.ts";

/** A store in which pod 0 is its own, and pod 1 is a copy from the namespace `live`. */
async function worldWithCopy(spec: object = {}) {
  const world = await createActWorld(inputFromScenario({ spec }));
  const { store, objects, wanted } = world.context;
  const copied = buildPodTemplate({ ...store, namespace: "live" }, "image:1").template;
  objects.pods.get(0)!.spec = wanted.template.spec!;
  objects.pods.get(1)!.spec = copied.spec!;
  return { ...world, copied };
}

it("deletes a pod that was copied from another namespace, and no other", async () => {
  const { context, calls } = await worldWithCopy();
  await endCopiedPods(context);
  expect(writes(calls)).toEqual(["delete demo-1"]);
});

it("keeps a copied pod while the StatefulSet would create it again", async () => {
  const { context, calls, copied } = await worldWithCopy();
  context.statefulSet.current!.spec!.template = copied;
  await endCopiedPods(context);
  expect(writes(calls)).toEqual([]);
});

it("keeps a copied pod of a paused store", async () => {
  const { context, calls } = await worldWithCopy({ paused: true });
  await endCopiedPods(context);
  expect(writes(calls)).toEqual([]);
});
