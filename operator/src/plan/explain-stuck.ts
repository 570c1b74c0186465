import type { Slot } from "./observation.ts";
import { type Finding, progress, trouble } from "./outcome.ts";
import { START_GRACE_SECONDS } from "./rolling-change.ts";
import { describeSlots, listSlots } from "./slots.ts";
import { adviceFor, isNodeThere, type View } from "./view.ts";

/** A stuck process is reported and not replaced, because the recovery of a large disk may take longer than this. */
const STUCK_AFTER_SECONDS = 600;

const CREATED_WITHIN_SECONDS = 20;

/** Reports processes that the platform refuses to create, with its message; undefined: none is known. */
export function explainRejected(view: View, slots: readonly number[]): Finding | undefined {
  const rejected = slots.filter((index) => {
    const slot = view.slot(index);
    return slot?.replica === undefined && slot?.warning !== undefined;
  });
  if (rejected.length === 0) return undefined;
  const advice = rejected.every((index) => view.slot(index)?.claim?.deleting === true)
    ? "a deleted claim stays while another pod or a finalizer keeps it, which `kubectl describe pvc` shows. Its data may be deleted when that pod ends"
    : "correct spec, or the quotas and admission policies of the namespace";
  const message = `Kubernetes refuses to create the pods of ${describeSlots(view, rejected)}: ${advice}`;
  return trouble("PodRejected", message);
}

/** Reports silent processes on unreachable nodes. Their pods keep their last status, and Kubernetes does not move them. */
export function explainUnreachableNodes(view: View, slots: readonly number[]): readonly Finding[] {
  const unreachable = slots.filter((index) => {
    const slot = view.slot(index);
    return slot?.report.kind === "silent" && slot.node.state === "unreachable";
  });
  if (unreachable.length === 0) return [];
  const problem =
    unreachable.length === 1
      ? `the node of slot ${unreachable[0]} is unreachable`
      : `the nodes of slots ${unreachable.join(", ")} are unreachable`;
  const advice =
    "If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service";
  return [trouble("NodeUnreachable", `${problem}. ${advice}`)];
}

/** Reports processes that run but don't answer, in a store whose members are not known yet. */
export function explainUnanswered(view: View, slots: readonly number[]): readonly Finding[] {
  const { now, findings = [] } = view.input;
  // Another problem, such as a missing certificate, may cause the silence. `Degraded` must name that problem instead.
  if (findings.some(({ level }) => level === "trouble")) return [];
  const unanswered = slots.filter((index) => {
    const slot = view.slot(index);
    if (slot?.report.kind !== "silent" || !isNodeThere(slot)) return false;
    const { replica } = slot;
    const isRunning = replica?.deleting === false && replica.waiting === undefined;
    // A pod also counts as running while it restores a backup, but its replica has not started yet.
    return (
      isRunning && replica.restores === undefined && now - slot.report.since >= START_GRACE_SECONDS * 1_000
    );
  });
  if (unanswered.length === 0) return [];
  const message = `processes run, but don't answer the operator: ${listSlots(unanswered)}. Look at their logs, and check that the operator can reach their port for members`;
  return [trouble("MemberUnreachable", message)];
}

/**
 * Reports a start that is in progress, or a process that has just fallen silent. After 25 Events of a StatefulSet,
 * Kubernetes sends one in five minutes, so a refusal of the pod may be unknown for that long.
 */
export function explainStart({ input }: View, slot: Slot): Finding {
  const { index, replica, report, kept, claim, warning } = slot;
  if (replica?.deleting === true) {
    return progress("MemberStarting", `the process of slot ${index} is ending, and then starts again`);
  }
  if (replica !== undefined && replica.waiting === undefined) {
    return progress("MemberStarting", `the process of slot ${index} runs, but does not answer`);
  }
  if (replica !== undefined && warning !== undefined) {
    return progress("MemberStarting", `the process of slot ${index} has not started yet: ${warning}`);
  }
  const isLate = report.kind === "silent" && input.now - report.since >= CREATED_WITHIN_SECONDS * 1_000;
  const isMissing = kept && replica === undefined && claim?.deleting !== true;
  const message =
    isMissing && isLate
      ? `the pod of slot ${index} has not been created: a quota or an admission policy may refuse it, and Kubernetes can take five minutes to report that`
      : `the process of slot ${index} is starting`;
  return progress("MemberStarting", message);
}

/**
 * Reports a process that has been starting or ending for too long, because its volume can't be mounted for instance;
 * undefined: there is none, or its node is the cause.
 */
export function explainStuck(view: View, slot: Slot, name?: string): Finding | undefined {
  const { input } = view;
  const { report, index, replica, warning } = slot;
  if (report.kind !== "silent" || input.now - report.since < STUCK_AFTER_SECONDS * 1_000) return undefined;
  if (!isNodeThere(slot)) return undefined;
  const namespace = input.namespace === undefined ? "" : ` --namespace ${input.namespace}`;
  const look = `see \`kubectl describe${namespace} pod${name === undefined ? "" : ` ${name}`}\``;
  const problem = `the process of slot ${index} has not`;
  const inspect = (verb: string, text: string): Finding =>
    trouble("PodStuck", `${problem} ${verb} for ten minutes: ${adviceFor(view, "inspect-process", text)}`);
  if (replica === undefined) return inspect("been created", "see the events of the StatefulSet");
  if (replica.deleting) return inspect("ended", look);
  if (replica.waiting !== "Starting") return undefined;
  if (warning !== undefined) return trouble("PodStuck", `${problem} started for ten minutes: ${warning}`);
  return inspect(
    "started",
    `${look}, or its log if it recovers a large disk. If its volume is lost, delete the claim and the pod`,
  );
}
