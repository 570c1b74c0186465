import type { V1Pod, V1PodDisruptionBudget } from "@rstore/operator/internal/kube/objects";
import type { AdminApi } from "../admin-api.ts";
import { hasLabels, isDeleting, isReady, type Objects, placeOf } from "./objects.ts";
import { ignoreOutdated } from "./stateful-sets.ts";

/** A granted eviction has failed if its pod is still there after this time. Kubernetes waits two minutes. */
const evictionExpiresMs = 20_000;

/** Writes the number of allowed disruptions to each budget. The API server decides about evictions by it. */
export async function keepBudgets(api: AdminApi, { budgets, pods }: Objects): Promise<void> {
  for (const budget of budgets) {
    const { namespace, resourceVersion } = budget.metadata ?? {};
    const labels = budget.spec?.selector?.matchLabels ?? {};
    const counted = pods.filter((pod) => pod.metadata?.namespace === namespace && hasLabels(pod, labels));
    const evicting = counted.filter((pod) => isEvicting(budget, pod)).map((pod) => placeOf(pod).name);
    const ended = Object.keys(budget.status?.disruptedPods ?? {}).filter((name) => !evicting.includes(name));
    const status = statusOf(budget, counted);
    const before = budget.status as unknown as Record<string, unknown> | undefined;
    if (ended.length === 0 && Object.entries(status).every(([key, value]) => before?.[key] === value))
      continue;
    const disruptedPods = Object.fromEntries(ended.map((name) => [name, null]));
    const place = { ...placeOf(budget), subresource: "status" };
    const patch = { metadata: { resourceVersion }, status: { ...status, disruptedPods } };
    await api.patch("poddisruptionbudgets", place, patch).catch(ignoreOutdated);
  }
}

/** The API server notes an eviction in the budget first, and then deletes the pod. */
function isEvicting({ status }: V1PodDisruptionBudget, pod: V1Pod): boolean {
  const granted = status?.disruptedPods?.[placeOf(pod).name];
  return (
    granted !== undefined && !isDeleting(pod) && Date.now() - new Date(granted).getTime() < evictionExpiresMs
  );
}

function statusOf(budget: V1PodDisruptionBudget, counted: readonly V1Pod[]): Record<string, number> {
  const healthy = counted.filter(
    (pod) => isReady(pod) && !isDeleting(pod) && !isEvicting(budget, pod),
  ).length;
  const wanted = Number(budget.spec?.minAvailable ?? 0);
  return {
    observedGeneration: budget.metadata?.generation ?? 0,
    currentHealthy: healthy,
    desiredHealthy: wanted,
    expectedPods: counted.length,
    disruptionsAllowed: Math.max(0, healthy - wanted),
  };
}
