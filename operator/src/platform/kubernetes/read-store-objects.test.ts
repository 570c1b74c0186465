import { expect, it } from "vitest";
import { createActWorld } from "../../../testing/fake-act-world.ts";
import { inputFromScenario } from "../../../testing/scenario.ts";
import { readStoreObjects } from "./read-store-objects.ts";

it("an eviction that ends during a slow read of the budget is visible in the pods (E18)", async () => {
  const { client, context } = await createActWorld(inputFromScenario({}));
  client.before = async (call, name) => {
    if (call !== "read" || name !== "demo") return;
    await new Promise((resolve) => setImmediate(resolve));
    client.objects.delete("Pod shop/demo-0");
  };
  const { pods } = await readStoreObjects(client, context.store, context.objects.resource);
  expect([...pods.keys()]).toEqual([1, 2]);
});
