import type { V1LabelSelector, V1Pod, V1PodDisruptionBudget } from "../../kube/objects.ts";
import type { Finding } from "../../plan/outcome.ts";
import { voterLabel } from "./names.ts";
import { findOtherSize } from "./new-volume-size.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { replacementAdvice } from "./replacement-advice.ts";
import type { Store } from "./store.ts";
import { isMet } from "./volume-nodes.ts";
import { isOutOfMemory, memoryWords, replicaStatus } from "./waiting-detail.ts";

/** How long a pod that was killed for its memory is reported. */
const memoryNoticeMs = 60 * 60_000;

interface Surroundings {
  /** PodDisruptionBudgets of others in the store's namespace. */
  readonly othersBudgets: readonly V1PodDisruptionBudget[];
  readonly nowMs: number;
}

/** Problems that only Kubernetes' objects show. */
export function findTroubles(
  store: Store,
  objects: StoreObjects,
  { othersBudgets, nowMs }: Surroundings,
): readonly Finding[] {
  return [
    ...findOthersBudgets(objects, othersBudgets),
    ...findOutOfMemory(objects, nowMs),
    ...findOtherClasses(store, objects),
    ...findOtherSize(store, objects.statefulSet),
  ];
}

/** Kubernetes can't evict a pod that two budgets select, and answers every eviction with 500. */
function findOthersBudgets(
  { budget, pods }: StoreObjects,
  othersBudgets: readonly V1PodDisruptionBudget[],
): readonly Finding[] {
  if (budget === undefined) return [];
  const voters = [...pods.values()].filter(({ metadata }) => metadata?.labels?.[voterLabel] === "true");
  return othersBudgets.flatMap(({ metadata, spec }): Finding[] => {
    const selected = voters.filter((pod) => selects(spec?.selector, pod));
    if (selected.length === 0) return [];
    const message = `the PodDisruptionBudget ${metadata?.name} selects ${namesOf(selected)}, like the budget of this store. Kubernetes can't evict a pod with two budgets, so drains and rolling changes never finish: delete ${metadata?.name}, or exclude these pods from its selector`;
    return [{ level: "trouble", reason: "TwoBudgets", message }];
  });
}

/** As defined by policy/v1: an empty selector selects the whole namespace, an absent one nothing. */
function selects(selector: V1LabelSelector | undefined, { metadata }: V1Pod): boolean {
  if (selector === undefined) return false;
  const labels = metadata?.labels ?? {};
  const { matchLabels = {}, matchExpressions = [] } = selector;
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(isMet(labels))
  );
}

function findOutOfMemory({ pods }: StoreObjects, nowMs: number): readonly Finding[] {
  return [...pods.values()].flatMap((pod): Finding[] => {
    const { state, lastState } = replicaStatus(pod) ?? {};
    if (state?.running === undefined || !isOutOfMemory(lastState)) return [];
    const { finishedAt } = lastState?.terminated ?? {};
    if (finishedAt === undefined || nowMs - new Date(finishedAt).getTime() > memoryNoticeMs) return [];
    const at = new Date(finishedAt).toISOString();
    const message = `${pod.metadata?.name} was restarted at ${at} after it was ${memoryWords(pod)}`;
    return [{ level: "notice", reason: "OutOfMemory", message }];
  });
}

/** A new resource uses the volumes that were kept, even if it asks for another storage class. */
function findOtherClasses({ spec }: Store, { claims }: StoreObjects): readonly Finding[] {
  const wanted = spec.storage.storageClassName;
  if (wanted === undefined) return [];
  const others = [...claims.values()].filter(({ spec }) => (spec?.storageClassName ?? "") !== wanted);
  if (others.length === 0) return [];
  const classes = new Set(others.map(({ spec }) => spec?.storageClassName || "none"));
  const message = `the storage class of ${namesOf(others)} is ${[...classes].join(", ")}, not ${wanted || "none"} as in spec, since these claims are older than the store. ${replacementAdvice(spec)}`;
  return [{ level: "notice", reason: "OtherStorageClass", message }];
}

function namesOf(objects: readonly { readonly metadata?: { readonly name?: string } }[]): string {
  return objects
    .map(({ metadata }) => metadata?.name)
    .sort()
    .join(", ");
}
