import { isKubeError } from "../../kube/kube-error.ts";
import type { V1Pod, V1PodDisruptionBudget } from "../../kube/objects.ts";
import type { Step } from "../../plan/step.ts";
import { ControllerLateError } from "../step-outdated-error.ts";
import type { ActContext } from "./act-context.ts";
import { applyOwn } from "./apply-own.ts";
import { buildBudget } from "./build-objects.ts";
import { labelSelectorOf, names, podRef, voterLabel, voterLabels } from "./names.ts";
import type { Store } from "./store.ts";

type SetBudget = Extract<Step, { readonly kind: "setBudget" }>;

const recountAnnotation = "rstore.dev/recount";
/** The pauses grow, because each request for a recount makes a slow one fail with a conflict. */
const recountPausesMs = [100, 300, 1_000, 3_000, 6_000];

/**
 * Sets how many of the pods that are marked as voters must stay. At no moment in between may more pods be evicted than
 * before or after: the number rises before marks are added, and falls after marks are removed.
 */
export async function setBudget({ minAvailable, voters }: SetBudget, context: ActContext): Promise<void> {
  const { minAvailable: before = 0, voters: marked = [] } = context.input.budget ?? {};
  if (minAvailable >= before) await applyBudget(minAvailable, context);
  await markVoters(voters, context);
  if (minAvailable >= before && marked.every((slot) => voters.includes(slot))) return;
  await awaitRecount(Math.max(before, minAvailable), context);
  await applyBudget(minAvailable, context);
}

/**
 * Waits until the status of the budget counts no more pods than are marked. Kubernetes counts them in a cache, and does
 * not count again when a pod loses a label. The old count would allow too many evictions until the next change of a
 * voter's pod. Any edit of the budget starts a new count.
 */
async function awaitRecount(minAvailable: number, context: ActContext): Promise<void> {
  const { client, store } = context;
  const { namespace } = store;
  const labelSelector = labelSelectorOf(voterLabels(store));
  const isCounted = async (): Promise<boolean> => {
    const budget = await client.read<V1PodDisruptionBudget>({ ...budgetRef(store), namespace });
    const marked = await client.list({ apiVersion: "v1", kind: "Pod" }, { namespace, labelSelector });
    return (budget?.status?.expectedPods ?? 0) <= marked.items.length;
  };
  for (let attempt = 0; !(await isCounted()); attempt += 1) {
    const pauseMs = recountPausesMs[attempt];
    if (pauseMs === undefined) {
      throw new ControllerLateError(
        "the PodDisruptionBudget still counts pods without a vote: check that kube-controller-manager runs",
      );
    }
    await applyBudget(minAvailable, context, { [recountAnnotation]: String(attempt) });
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

function budgetRef(store: Store): { apiVersion: string; kind: string; name: string } {
  return { apiVersion: "policy/v1", kind: "PodDisruptionBudget", name: names.budget(store) };
}

/** Writes the budget. Annotations from an earlier call are removed unless they are passed again. */
export async function applyBudget(
  minAvailable: number,
  context: ActContext,
  annotations?: Readonly<Record<string, string>>,
): Promise<void> {
  const { client, store, budget } = context;
  const ref = budgetRef(store);
  if ((budget.current?.spec?.maxUnavailable ?? undefined) !== undefined) {
    // Both numbers at once are refused, and an apply keeps the fields that it does not name.
    const spec = { minAvailable, maxUnavailable: null };
    await budget.update(context, ref, (current) => {
      const { uid, resourceVersion } = current?.metadata ?? {};
      const patch = { metadata: { uid, resourceVersion }, spec };
      return client.mergePatch<V1PodDisruptionBudget>({ ...ref, namespace: store.namespace }, patch);
    });
  }
  const wanted = buildBudget(store, minAvailable);
  if (annotations !== undefined) wanted.metadata = { ...wanted.metadata, annotations };
  await budget.update(context, ref, (current) => applyOwn<V1PodDisruptionBudget>(context, wanted, current));
}

/** Removes marks before it adds any. */
async function markVoters(voters: readonly number[], context: ActContext): Promise<void> {
  const { client, store, objects } = context;
  const votersLast = [...objects.pods].sort(
    ([a], [b]) => Number(voters.includes(a)) - Number(voters.includes(b)),
  );
  for (const [slot, pod] of votersLast) {
    const isMarked = pod.metadata?.labels?.[voterLabel] === "true";
    const isVoter = voters.includes(slot);
    if (isMarked === isVoter || pod.metadata?.deletionTimestamp !== undefined) continue;
    context.assertMayAct();
    // With the uid: another pod of this name may hold another member.
    const metadata = { uid: pod.metadata?.uid, labels: { [voterLabel]: isVoter ? "true" : null } };
    try {
      await client.mergePatch<V1Pod>(podRef(store, slot), { metadata });
    } catch (error) {
      // The pod is gone, and one that replaced it has no mark.
      if (!isKubeError(error, "not-found") && !isKubeError(error, "conflict")) throw error;
    }
  }
}
