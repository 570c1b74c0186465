import { type Finding, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { orderedSlots, reportedId, type View } from "./view.ts";

/**
 * Reports replicas that answer on nodes that Kubernetes counts as unreachable. Kubernetes takes their pods out of the
 * Service, while `kubectl get pods` still shows them as ready.
 */
export function findUnreportedNodes(view: View): readonly Finding[] {
  // A missing majority matters more.
  if (view.configuration === undefined) return [];
  const slots = orderedSlots(view)
    .filter((slot) => slot.node.state === "unreachable" && reportedId(slot) !== undefined)
    .map(({ index }) => index);
  if (slots.length === 0) return [];
  const problem =
    slots.length === 1
      ? `the replica in ${describeSlots(view, slots)} answers, but its node does not report to Kubernetes, so the Service does not use its pod`
      : `the replicas in ${describeSlots(view, slots)} answer, but their nodes don't report to Kubernetes, so the Service does not use their pods`;
  const advice =
    "Check the kubelet and its connection to the API server. Don't delete or taint a node that runs";
  return [trouble("NodeUnreachable", `${problem}. ${advice}`)];
}
