import type { ReplicatedStore } from "@rstore/operator/internal/api/v1alpha1/types";
import type {
  KubernetesObject,
  V1Pod,
  V1PodDisruptionBudget,
  V1StatefulSet,
} from "@rstore/operator/internal/kube/objects";
import { expect } from "vitest";
import { nameOf, settleMs, type TestStore } from "./test-store.ts";
import type { Verdict } from "./writer/witness.ts";

export interface Expected {
  readonly replicas: number;
  /** Slots without a member whose claims are kept. */
  readonly keptClaims?: readonly number[];
  readonly timeoutMs?: number;
}

/**
 * Checks after each scenario: the store is available and settled, status agrees with the replicas, no objects are
 * left over, and every member has every acknowledged write.
 */
export async function expectSettled(store: TestStore, expected: Expected): Promise<void> {
  await awaitSettled(store, expected);
  await expectTruth(store, expected);
  await expectObjects(store, expected);
  await expectWrites(store, expected);
}

export async function awaitSettled(
  store: TestStore,
  { replicas, timeoutMs = settleMs }: Expected,
): Promise<ReplicatedStore> {
  return store.eventually(
    `${replicas} replicas, and nothing under way`,
    async () => {
      const resource = await store.read();
      return isSettled(resource, replicas) && resource;
    },
    timeoutMs,
  );
}

export function conditionOf({ status }: ReplicatedStore, type: string): string {
  const condition = status?.conditions?.find((candidate) => candidate.type === type);
  return condition === undefined ? "" : `${condition.status} ${condition.reason}`;
}

function isSettled(resource: ReplicatedStore, replicas: number): boolean {
  const { status, metadata } = resource;
  return (
    status?.observedGeneration === metadata.generation &&
    status?.conditions?.every(({ observedGeneration }) => observedGeneration === metadata.generation) ===
      true &&
    conditionOf(resource, "Available").startsWith("True") &&
    conditionOf(resource, "Progressing").startsWith("False") &&
    conditionOf(resource, "Degraded").startsWith("False") &&
    status.readyReplicas === replicas &&
    status.replicas === replicas &&
    status.members?.length === replicas &&
    status.change === undefined &&
    status.scaleOut === undefined
  );
}

/** Status is settled, and agrees with the answers of the replicas. */
async function expectTruth(store: TestStore, { replicas, timeoutMs }: Expected): Promise<void> {
  const names = Array.from({ length: replicas }, (_, slot) => `${store.name}-${slot}`);
  await store.eventually(
    "status says what the replicas say",
    async () => {
      const truth = await store.writer.truth();
      const resource = await store.read();
      // The status may be from before the last fault.
      if (!isSettled(resource, replicas)) return false;
      const { status } = resource;
      expect(truth.members.map(({ name }) => name).sort()).toEqual(names);
      expect(truth.members.every(({ kind }) => kind === "voter")).toBe(true);
      expect(truth.joint).toBe(false);
      expect(truth.replicas.flatMap(({ problems }) => problems)).toEqual([]);
      expect(status?.clusterId).toBe(truth.clusterId);
      expect(status?.leader).toBe(truth.leader);
      const said = (status?.members ?? []).map(({ id, name, role }) => `${name} ${id} ${role}`).sort();
      const asked = truth.replicas.map(({ id, name, role }) => `${name} ${id} ${roleWord(role)}`).sort();
      expect(said).toEqual(asked);
      return true;
    },
    timeoutMs,
  );
}

function roleWord(role: string): string {
  return role === "leader" ? "Leader" : role === "learner" ? "Learner" : "Follower";
}

async function expectObjects(store: TestStore, { replicas, keptClaims = [] }: Expected): Promise<void> {
  const slots = Array.from({ length: replicas }, (_, slot) => slot);
  const pods = await store.pods();
  expect(pods.map(nameOf)).toEqual(slots.map((slot) => `${store.name}-${slot}`));
  expect(pods.map(isMarkedVoter), "every voter's pod is marked").toEqual(slots.map(() => true));
  const claims = await store.claims();
  const wanted = [...slots, ...keptClaims].map((slot) => `data-${store.name}-${slot}`);
  expect(claims.map(nameOf)).toEqual(wanted.sort());
  const set = await owned<V1StatefulSet>(store, "apps/v1", "StatefulSet");
  expect(set.map((object) => [nameOf(object), object.spec?.replicas])).toEqual([[store.name, replicas]]);
  const majority = Math.floor(replicas / 2) + 1;
  const { spec } = await store.read();
  const needed = replicas <= 2 && spec.drains?.mayInterruptService === true ? majority - 1 : majority;
  // The budget is higher until a member that has just started has its connections to the other followers.
  await store.eventually(`the budget keeps ${needed} voters`, async () => {
    const budgets = await owned<V1PodDisruptionBudget>(store, "policy/v1", "PodDisruptionBudget");
    expect(budgets.map((budget) => budget.spec?.minAvailable)).toEqual([needed]);
    return true;
  });
  const services = await owned(store, "v1", "Service");
  expect(services.map(nameOf).sort()).toEqual([store.name, `${store.name}-peers`]);
  expect((await owned(store, "networking.k8s.io/v1", "NetworkPolicy")).map(nameOf)).toEqual([store.name]);
  expect((await owned(store, "v1", "ServiceAccount")).map(nameOf)).toEqual([store.name]);
}

function isMarkedVoter({ metadata }: V1Pod): boolean {
  return metadata?.labels?.["rstore.dev/voter"] === "true";
}

async function owned<T extends KubernetesObject>(
  store: TestStore,
  apiVersion: string,
  kind: string,
): Promise<readonly T[]> {
  const options = { namespace: store.namespace, labelSelector: store.selector };
  const { items } = await store.cluster.client.list<T>({ apiVersion, kind }, options);
  return items;
}

/** Every member has every acknowledged write, and the history of the writers is linearizable. */
async function expectWrites(store: TestStore, expected: Expected): Promise<void> {
  const verdict = await verifyWrites(store, expected);
  expect(verdict.problems.join("\n\n")).toBe("");
  for (const [name, keys] of Object.entries(verdict.lost)) {
    expect(keys, `acknowledged and not on ${name}`).toEqual([]);
  }
  for (const [name, keys] of Object.entries(verdict.revived)) {
    expect(keys, `refused as not applied and yet on ${name}`).toEqual([]);
  }
  expect(verdict.acknowledged).toBeGreaterThan(10);
}

/**
 * Repeats the check only if a pod was deleted meanwhile, as on a node that was cut off for long. A replica that does
 * not answer in a running pod is a failure.
 */
async function verifyWrites(store: TestStore, expected: Expected): Promise<Verdict> {
  const before = await store.pods();
  try {
    return await store.writer.verify();
  } catch (error) {
    const staying = (await store.pods()).filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
    const uids = new Set(staying.map(({ metadata }) => metadata?.uid));
    if (before.every(({ metadata }) => uids.has(metadata?.uid))) throw error;
  }
  await store.eventually("the deleted pod is replaced", async () => {
    const pods = await store.pods();
    return pods.length === expected.replicas && pods.every(isReady);
  });
  await awaitSettled(store, expected);
  return verifyWrites(store, expected);
}

function isReady({ metadata, status }: V1Pod): boolean {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return metadata?.deletionTimestamp === undefined && ready?.status === "True";
}
