import { expect, it } from "vitest";
import { createReconciler } from "../../testing/create-reconciler.ts";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import { refOf } from "./resource-ref.ts";

it("one Warning for each edit of the spec names the allowed origins that match no page", async () => {
  const client = new FakeKubeClient();
  const clock = new FakeClock();
  const reconciler = createReconciler({ client, clock, nowMs: () => 1_000_000 });
  const notesAfterReconcile = async () => {
    // After this time, an Event with the same text is created again.
    clock.jump(60 * 60_000);
    await reconciler.reconcile("shop", "demo");
    const objects = [...client.objects.values()] as { type?: string; note?: string }[];
    return objects.filter(({ type }) => type === "Warning").map(({ note }) => note);
  };
  const valid = ["*", "https://App.example:443"];
  await client.create({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { name: "demo", namespace: "shop", uid: "u-1" },
    spec: { allowedOrigins: valid },
  } as never);
  expect(await notesAfterReconcile()).toEqual([]);

  const ignored = ["http://localhost:*", "http://localhost:99999", "https://*.app.example"];
  await client.mergePatch(refOf("shop", "demo"), { spec: { allowedOrigins: [...valid, ...ignored] } });
  const expected = [expect.stringContaining(`match no page: ${ignored.join(", ")}.`)];
  expect(await notesAfterReconcile()).toEqual(expected);
  expect(await notesAfterReconcile()).toEqual(expected);
});
