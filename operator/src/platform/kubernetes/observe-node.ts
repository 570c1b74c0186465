import type { V1Node, V1Pod } from "../../kube/objects.ts";
import type { NodeState } from "../../plan/observation.ts";

const outOfServiceTaint = "node.kubernetes.io/out-of-service";

/**
 * @param node undefined: the node does not exist
 * @param pod the pod that was placed on the node
 */
export function nodeState(node: V1Node | undefined, pod?: V1Pod): NodeState {
  if (node === undefined) return { state: "gone" };
  if (node.spec?.taints?.some(({ key }) => key === outOfServiceTaint)) {
    return { state: "out-of-service", ...(toleratesAllTaints(pod, node) ? { isTolerated: true } : {}) };
  }
  const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
  // False: the kubelet answers. Unknown: the node does not.
  if (ready?.status !== "Unknown") return { state: "ok" };
  return { state: "unreachable", since: milliseconds(ready.lastTransitionTime) };
}

/** Follows the scheduler, which does not look at `tolerationSeconds`. */
function toleratesAllTaints(pod: V1Pod | undefined, node: V1Node): boolean {
  const tolerations = pod?.spec?.tolerations ?? [];
  const taints = (node.spec?.taints ?? []).filter(({ effect }) => effect !== "PreferNoSchedule");
  if (tolerations.length === 0) return false;
  return taints.every((taint) =>
    tolerations.some(
      ({ key, effect, operator, value }) =>
        (!key || key === taint.key) &&
        (!effect || effect === taint.effect) &&
        (operator === "Exists" || (value ?? "") === (taint.value ?? "")),
    ),
  );
}

function milliseconds(time: Date | string | undefined): number {
  return time === undefined ? 0 : new Date(time).getTime();
}
