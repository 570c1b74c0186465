import { expect, it } from "vitest";
import { createReconciler } from "../../testing/create-reconciler.ts";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";

it.each([
  ["http://collector:4318/v1/traces", []],
  ["http://ada:secret@collector:4318:v1/traces", ["TracingIgnored"]],
])("the tracing endpoint %s causes the Warnings %j, which don't quote it", async (endpoint, reasons) => {
  const client = new FakeKubeClient();
  await client.create({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { name: "demo", namespace: "shop", uid: "u-1" },
    spec: { tracing: { endpoint } },
  } as never);
  await createReconciler({ client, clock: new FakeClock(), nowMs: () => 1_000_000 }).reconcile(
    "shop",
    "demo",
  );
  const objects = [...client.objects.values()] as { type?: string; reason?: string }[];
  const warnings = objects.filter(({ type }) => type === "Warning");
  expect(warnings.map(({ reason }) => reason)).toEqual(reasons);
  expect(JSON.stringify(warnings)).not.toContain("secret");
});
