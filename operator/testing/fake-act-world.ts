import type { ReplicatedStore } from "../src/api/v1alpha1/types.ts";
import type { KubernetesObject, V1Pod, V1PodDisruptionBudget, V1StatefulSet } from "../src/kube/objects.ts";
import type { PlanInput } from "../src/plan/observation.ts";
import type { Step } from "../src/plan/step.ts";
import { act } from "../src/platform/kubernetes/act.ts";
import type { ActContext } from "../src/platform/kubernetes/act-context.ts";
import { AppliedObjects } from "../src/platform/kubernetes/applied-objects.ts";
import { findDrift } from "../src/platform/kubernetes/find-drift.ts";
import { LiveObject } from "../src/platform/kubernetes/live-object.ts";
import { ownerReference, selectorLabels, voterLabels } from "../src/platform/kubernetes/names.ts";
import { buildPodTemplate } from "../src/platform/kubernetes/pod-template.ts";
import { StatusWriter } from "../src/platform/kubernetes/status-writer.ts";
import { storeFrom } from "../src/platform/kubernetes/store.ts";
import { FakeKubeClient } from "./fake-kube-client.ts";

export const place = { namespace: "shop" };
const resource: ReplicatedStore = {
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop", uid: "u-1", resourceVersion: "1" },
  spec: {},
};

export interface World {
  readonly client: FakeKubeClient;
  /** `apply demo`, in order. */
  readonly calls: string[];
  readonly context: ActContext;
  readonly set: () => V1StatefulSet;
  readonly budget: () => V1PodDisruptionBudget;
}

/** Three pods of a StatefulSet, of which the first two are marked, and a budget of one. */
export async function createActWorld(input: PlanInput, assertMayAct = () => {}): Promise<World> {
  const client = new FakeKubeClient();
  const store = storeFrom(resource);
  const { template, hash } = buildPodTemplate(store, "image:1");
  const set = await client.create<V1StatefulSet>({
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { ...place, name: "demo", ownerReferences: [ownerReference(store)] },
    spec: { replicas: 3, selector: {}, template, serviceName: "" },
  });
  const budget = await client.create<V1PodDisruptionBudget>({
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: { ...place, name: "demo", ownerReferences: [ownerReference(store)] },
    spec: { minAvailable: 1 },
  });
  const pods = new Map<number, V1Pod>();
  for (const slot of [0, 1, 2]) {
    const labels = slot < 2 ? voterLabels(store) : selectorLabels(store);
    const metadata = { ...place, name: `demo-${slot}`, labels };
    pods.set(slot, await client.create<V1Pod>({ apiVersion: "v1", kind: "Pod", metadata }));
  }
  const claim = await client.create<KubernetesObject>({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { ...place, name: "data-demo-2", uid: "claim-2" },
  });
  const calls: string[] = [];
  client.before = (call, name) => void calls.push(`${call} ${name}`);
  const read = <T>(kind: string) => client.objects.get(`${kind} shop/demo`) as T;
  const context = createContext({
    client,
    store,
    objects: {
      resource,
      statefulSet: set,
      budget,
      pods,
      claims: new Map([[2, claim as never]]),
      missingClass: undefined,
      growth: { findings: [] },
      others: new Map(),
      obstacles: [],
    },
    input,
    addresses: new Map(),
    removed: new Map(),
    handovers: [],
    membersAt: () => [],
    memberIn: () => ({ name: "", peerUrl: "", clientUrl: "" }),
    wanted: { template, hash },
    operator: { namespace: "system", podLabels: {} },
    status: new StatusWriter(client, resource),
    applied: new AppliedObjects(),
    assertMayAct,
    event: async () => {},
    removeFinalizer: async () => {},
  });
  return {
    client,
    calls,
    context,
    set: () => read("StatefulSet"),
    budget: () => read("PodDisruptionBudget"),
  };
}

type Observed = Omit<ActContext, "statefulSet" | "budget" | "drift">;

/** A context whose own writes begin with the objects that were observed. */
export function createContext(observed: Observed): ActContext {
  const { statefulSet, budget } = observed.objects;
  const known = { ...observed, statefulSet: new LiveObject(statefulSet), budget: new LiveObject(budget) };
  return { ...known, drift: findDrift(known) };
}

/** Corrects all objects that differ from the spec. Returns the failures. */
export async function correctDrift(context: ActContext): Promise<readonly unknown[]> {
  const failures: unknown[] = [];
  for (const { object } of context.drift) {
    const step: Step = { kind: "correctObject", object, reason: "" };
    await act(step, context).catch((error: unknown) => failures.push(error));
  }
  return failures;
}

/** Calls that change something. */
export const writes = (calls: readonly string[]) => calls.filter((call) => !/^(read|list) /.test(call));
