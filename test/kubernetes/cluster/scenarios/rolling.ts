import { expect } from "vitest";
import { awaitSettled, conditionOf, expectSettled } from "../expect-settled.ts";
import { measured, seconds } from "../measurements.ts";
import { nameOf, settleMs, shareOfReplica, type TestStore } from "../test-store.ts";
import { memberIds } from "./pods.ts";

const containerOf = (pod: Awaited<ReturnType<TestStore["pods"]>>[number]) => pod.spec?.containers[0];

/** Replaces every pod, one after another, without an error beyond the client's retries. */
export async function rollThrough(store: TestStore, what: string, spec: object): Promise<void> {
  const before = await uids(store);
  const ids = await memberIds(store);
  const { nowMs } = await store.writer.pulse();
  const beganMs = performance.now();
  await store.patch(spec);
  await store.eventually("the roll has begun", async () =>
    (await uids(store)).some((uid) => !before.includes(uid)),
  );
  await store.cluster.deleteOperator();
  await store.eventually("every pod is another", async () => {
    const now = await uids(store);
    return now.length === before.length && now.every((uid) => !before.includes(uid));
  });
  await awaitSettled(store, { replicas: before.length });
  const { longestPauseMs, failures } = await store.writer.pulse(nowMs);
  const took = seconds(performance.now() - beganMs);
  measured(
    `${what} rolled through under load`,
    `${took}, longest pause of a writer ${longestPauseMs} ms, failed requests ${failures.length}`,
  );
  await expectSettled(store, { replicas: before.length });
  expect(await memberIds(store)).toEqual(ids);
  expect(failures, "requests that failed while the store rolled").toEqual([]);
}

/**
 * Rolls out a spec with which no replica can start. It costs one pod, writes continue, and reverting it restores the
 * pod.
 */
export async function rollBroken(
  store: TestStore,
  { broken, back }: { readonly broken: object; readonly back: object },
  reason: string,
): Promise<void> {
  const before = await uids(store);
  await store.patch(broken);
  await underOneOperator(store, (timeoutMs) =>
    store.eventually(
      `a pod does not start, and status says ${reason}`,
      async () => conditionOf(await store.read(), "Degraded") === `True ${reason}`,
      timeoutMs,
    ),
  );
  await store.cluster.deleteOperator();
  const { nowMs } = await store.writer.pulse();
  await store.eventually("a new operator has looked, and writes go on", async () => {
    const { succeeded, failures } = await store.writer.pulse(nowMs);
    expect(failures).toEqual([]);
    return succeeded > 100;
  });
  const now = await uids(store);
  expect(now.filter((uid) => before.includes(uid)).length, "pods that were left alone").toBe(
    before.length - 1,
  );
  await store.patch(back);
  await underOneOperator(store, (timeoutMs) => awaitSettled(store, { replicas: before.length, timeoutMs }));
  await expectSettled(store, { replicas: before.length });
}

/** Adds a wrong `spec.image` to a store of an earlier version, and removes it. That must not upgrade the store. */
export async function keepImageAfterMistake(store: TestStore): Promise<void> {
  const before = (await store.read()).status?.image;
  expect(before).toMatchObject({ requested: "" });
  const broken = { image: `${before?.resolved}-mistyped` };
  await rollBroken(store, { broken, back: { image: null } }, "PodImagePull");
  expect((await store.read()).status?.image).toEqual(before);
}

/**
 * Gives `wait` its whole time after the last deletion of the operator. Tests beside this one delete it, and each new
 * operator waits anew before it gives up on a silent pod.
 */
async function underOneOperator(
  { cluster }: TestStore,
  wait: (timeoutMs: number) => Promise<unknown>,
): Promise<void> {
  for (let leftMs = settleMs; ;) {
    try {
      await wait(leftMs);
      return;
    } catch (error) {
      leftMs = Math.round(cluster.operatorDeletedMs + settleMs - performance.now());
      if (leftMs <= 0) throw error;
    }
  }
}

/** Rolls out a spec whose pods Kubernetes refuses, and deletes a majority. Correcting the spec restores it. */
export async function refusePods(store: TestStore): Promise<void> {
  const { kubectl } = store.cluster;
  const before = await uids(store);
  const quota = { name: "wants-limits", namespace: store.namespace };
  const hard = { "limits.memory": "8Gi" };
  await kubectl.apply({ apiVersion: "v1", kind: "ResourceQuota", metadata: quota, spec: { hard } });
  await store.patch({ resources: { requests: { ...shareOfReplica, memory: "80Mi" } } });
  const areLeft = (count: number) => async () => (await store.pods()).length === count;
  await store.eventually("one pod is refused", areLeft(before.length - 1));
  await store.delete("pod", nameOf((await store.pods())[0]!));
  await store.eventually("another pod is refused", areLeft(before.length - 2));
  await store.cluster.deleteOperator();
  await store.patch({ resources: { requests: shareOfReplica, limits: { memory: "512Mi" } } });
  const beganMs = performance.now();
  await awaitSettled(store, { replicas: before.length });
  measured("pods were refused, spec corrected, until full strength", seconds(performance.now() - beganMs));
  await kubectl.run("delete", "resourcequota", quota.name, "-n", quota.namespace);
  await expectSettled(store, { replicas: before.length });
}

/** Applies a spec that leads to an invalid object. No pod is touched, status reports it, and a correction helps. */
export async function refuseTemplate(store: TestStore): Promise<void> {
  const before = await uids(store);
  await store.patch({ scheduling: { nodeSelector: { disk: "no value of a label!" } } });
  await store.eventually(
    "status says that the API server refuses it",
    async () => conditionOf(await store.read(), "Degraded") === "True Refused",
  );
  await store.cluster.deleteOperator();
  await store.patch({ scheduling: { nodeSelector: null } });
  await expectSettled(store, { replicas: before.length });
  expect(await uids(store)).toEqual(before);
}

/** Stops every pod with one broken template. Correcting it needs no quorum. */
export async function starveAll(store: TestStore): Promise<void> {
  const before = await uids(store);
  await store.patch({ resources: { requests: { memory: "24Mi" }, limits: { memory: "24Mi" } } });
  await store.eventually("the first pod does not start", async () =>
    (await store.pods()).some((pod) => containerOf(pod)?.resources?.limits?.memory === "24Mi"),
  );
  // Every pod that ends now gets the new template.
  for (const pod of await store.pods()) await store.delete("pod", nameOf(pod));
  await store.eventually("all of them starve", async () => {
    const pods = await store.pods();
    return (
      pods.length === before.length &&
      pods.every((pod) => containerOf(pod)?.resources?.limits?.memory === "24Mi") &&
      !conditionOf(await store.read(), "Available").startsWith("True")
    );
  });
  await store.cluster.deleteOperator();
  await store.patch({ resources: { requests: { memory: "64Mi" }, limits: { memory: "512Mi" } } });
  const beganMs = performance.now();
  await awaitSettled(store, { replicas: before.length });
  measured("every pod starved, limit raised, until full strength", seconds(performance.now() - beganMs));
  await expectSettled(store, { replicas: before.length });
}

async function uids(store: TestStore): Promise<readonly string[]> {
  return (await store.pods()).map(({ metadata }) => metadata?.uid ?? "");
}
