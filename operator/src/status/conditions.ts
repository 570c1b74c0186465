import type { Reason } from "../api/v1alpha1/reasons.ts";
import { timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import type { Condition, ConditionStatus, ConditionType } from "../api/v1alpha1/types.ts";
import { hasEarlierCluster } from "../plan/bootstrap.ts";
import type { Finding } from "../plan/outcome.ts";
import type { Plan } from "../plan/plan.ts";
import { majority } from "../plan/quorum-guard.ts";
import { describeSlots } from "../plan/slots.ts";
import {
  counted,
  hasLostStore,
  recordedVoters,
  reportedId,
  unrecordedVoters,
  type View,
} from "../plan/view.ts";

interface Verdict {
  readonly status: ConditionStatus;
  readonly reason: Reason;
  readonly message: string;
}

/** All conditions are derived from the observation and its plan, never from earlier conditions. */
export function conditionsFrom(view: View, plan: Plan): readonly Condition[] {
  const available = availability(view, plan.findings);
  return [
    stamp(view, "Available", available),
    stamp(view, "Progressing", progress(view, plan.findings)),
    stamp(view, "Degraded", degradation(view, plan.findings, available)),
  ];
}

function stamp(view: View, type: ConditionType, verdict: Verdict): Condition {
  const { status, now, generation } = view.input;
  const before = status.conditions?.find((condition) => condition.type === type);
  return {
    type,
    ...verdict,
    observedGeneration: generation,
    lastTransitionTime: transitionTime(before, verdict.status, now),
  };
}

/** Since when the condition has this status. The conditions that a new resource begins with have no time. */
export function transitionTime(
  before: Condition | undefined,
  status: ConditionStatus,
  nowMs: number,
): string {
  const isKept = before?.status === status && before.observedGeneration > 0;
  return isKept ? before.lastTransitionTime : timestampFromMilliseconds(nowMs);
}

const notObserved = {
  status: "Unknown",
  reason: "NotObserved",
  message: "no member answered the operator with a majority",
} as const;

/** True only with an answer that a majority confirms. False only when enough members are seen to be down. */
function availability(view: View, findings: readonly Finding[]): Verdict {
  const { configuration, voters, live, input } = view;
  if (configuration !== undefined) {
    const message = `${voters.filter(({ id }) => live.has(id)).length} of ${voters.length} voters are alive and caught up`;
    return { status: "True", reason: "Serving", message };
  }
  if (input.status.clusterId === undefined) return notFoundedVerdict(view, findings);
  // The latched change may have replaced the voters.
  if (input.status.change?.kind === "ChangeMembership") return notObserved;
  const known = recordedVoters(view);
  const down = known.filter(({ id }) => isSeenDown(view, id));
  if (known.length > 0 && known.length - down.length < majority(known.length)) {
    const slots = down.flatMap(({ id }) => view.slotOf(id) ?? []);
    const message = `${down.length} of ${known.length} voters are down or know no leader: ${describeSlots(view, slots)}`;
    // If the majority is lost, `Degraded` has the advice: there may be no member to fetch a store from.
    const stores = isMajorityLost(findings) ? "" : lostStoresNote(view, slots, known.length);
    return { status: "False", reason: "NoQuorum", message: message + stores + unrecordedVotersNote(view) };
  }
  return notObservedVerdict(view);
}

function isMajorityLost(findings: readonly Finding[]): boolean {
  return findings.some(({ reason }) => reason === "MajorityLost");
}

/** Names the voters that have lost `store/`. Their pods and claims look healthy, so nothing else shows the cause. */
function lostStoresNote(view: View, down: readonly number[], voters: number): string {
  const slots = down.filter((index) => {
    const slot = view.slot(index);
    return slot !== undefined && hasLostStore(slot);
  });
  if (slots.length === 0) return "";
  if (slots.length === voters) {
    return ". The folder store/ was lost or damaged on the volume of every voter, so waiting does not help: restore a backup (docs/guide/backup.md), or salvage the keys (docs/guide/salvage.md)";
  }
  return `. The folder store/ was lost or damaged in ${describeSlots(view, slots)}, and is fetched from a member that has it: keep the claims of all members`;
}

/** Status learns the members only from a leader. If it is older than the disks, it counts the wrong voters. */
function unrecordedVotersNote(view: View): string {
  const unrecorded = unrecordedVoters(view);
  if (unrecorded.size === 0) return "";
  return `. Replicas also wait for ${counted(unrecorded.size, "voter")} that this status does not list. If the control plane was restored, see "After a restore of the control plane" in docs/guide/troubleshooting.md`;
}

/** Findings that don't explain why a store has not begun to serve. */
const noCauses: readonly Reason[] = ["Bootstrapping", "MemberStarting", "VolumesTooSmall", "TwoBudgets"];

function notFoundedVerdict(view: View, findings: readonly Finding[]): Verdict {
  const causes = findings.filter(
    ({ level, reason }) => level !== "hint" && level !== "notice" && !noCauses.includes(reason),
  );
  const cause = causes.find(({ level }) => level === "trouble") ?? causes[0];
  const state = hasEarlierCluster(view)
    ? "the cluster on the disks is not adopted yet"
    : "the cluster is not bootstrapped yet";
  // Shown in Available, where people look first.
  const reason = cause?.level === "trouble" ? cause.reason : "NotFounded";
  return { status: "False", reason, message: cause === undefined ? state : `${state}: ${cause.message}` };
}

/** Names the nodes that are out of reach with their voters, since nothing else may explain the silence. */
function notObservedVerdict(view: View): Verdict {
  const away = recordedVoters(view).flatMap(({ slot }) => {
    const found = view.slot(slot ?? -1);
    return found?.report.kind === "silent" && found.node.state === "unreachable" ? [found] : [];
  });
  if (away.length === 0) return notObserved;
  const slots = describeSlots(
    view,
    away.map(({ index }) => index),
  );
  const what =
    away.length === 1 ? `the node of ${slots} is unreachable` : `the nodes of ${slots} are unreachable`;
  const advice = away.every(({ claim }) => claim?.attachableElsewhere === true)
    ? ". If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
    : "";
  return { ...notObserved, message: `${notObserved.message}: ${what}${advice}` };
}

function isSeenDown(view: View, id: string): boolean {
  const slot = view.slotHolding(id);
  if (slot === undefined) return false;
  const { replica, report, node } = slot;
  if (node.state === "gone" || node.state === "out-of-service") return true;
  if (replica === undefined || (replica.waiting !== undefined && !replica.ready)) return true;
  if (report.kind === "silent") return false;
  return report.kind === "member" ? report.leaderless || report.memberId !== id : true;
}

function progress(view: View, findings: readonly Finding[]): Verdict {
  const { input, configuration } = view;
  const isStart = ({ reason }: Finding): boolean => reason === "MemberStarting";
  const found = findings.filter(({ level }) => level === "progress");
  const steps = found.filter((finding) => !isStart(finding));
  if (steps[0]?.reason === "Paused") {
    return { status: "False", reason: steps[0].reason, message: steps[0].message };
  }
  if (steps.length > 0) return underWay([...steps, ...found.filter(isStart)]);
  const { change } = input.status;
  // A latch is resolved only with a majority.
  if (change !== undefined && !isMajorityLost(findings))
    return { status: "True", reason: change.kind, message: change.reason };
  const replacing = findings.filter(({ reason }) => reason === "Replacing").slice(0, 1);
  if (replacing.length + found.length > 0) return underWay([...replacing, ...found]);
  if (configuration === undefined && input.status.clusterId !== undefined) return notObserved;
  return { status: "False", reason: "Settled", message: "nothing is in progress" };
}

function underWay(findings: readonly Finding[]): Verdict {
  const messages = findings.map(({ message }) => message);
  return { status: "True", reason: findings[0]!.reason, message: [...new Set(messages)].join("; ") };
}

function degradation(view: View, findings: readonly Finding[], available: Verdict): Verdict {
  const { configuration, input } = view;
  const troubles = findings.filter(
    ({ level, reason }) => level === "trouble" && reason !== notObserved.reason,
  );
  if (troubles.length > 0) {
    const message = [...new Set(troubles.map((trouble) => trouble.message))].join("; ");
    return { status: "True", reason: troubles[0]!.reason, message };
  }
  if (configuration === undefined && input.status.clusterId !== undefined) {
    // Members that are seen to be down are known without an answer.
    return available.status === "False" ? { ...available, status: "True" } : available;
  }
  if (configuration === undefined) {
    const message = hasEarlierCluster(view) ? "the members are not known yet" : "there are no members yet";
    return { status: "False", reason: "NotFounded", message };
  }
  // During a rolling change pods are unready one after another, which is no problem of its own.
  const cause = findings.some(({ reason }) => reason === "Rolling") ? "Rolling" : "MembersNotReady";
  const weak = view.voters.filter(({ id }) => !view.live.has(id));
  if (weak.length > 0) {
    const message = `not alive or not caught up: ${weak.map(({ name }) => name).join(", ")}`;
    return { status: "True", reason: cause, message };
  }
  const size = Math.min(input.status.settledReplicas ?? 0, input.spec.replicas);
  if (view.voters.length < size) {
    const message = `${view.voters.length} of ${size} members: new ones are being added`;
    return { status: "True", reason: "MembersMissing", message };
  }
  const unready = view.voters.filter(({ id }) => !isReady(view, id));
  if (unready.length > 0) {
    return { status: "True", reason: cause, message: describeUnready(view, unready) };
  }
  const message = "every member is alive and has caught up";
  const notices = findings.filter(({ level }) => level === "notice" || level === "hint");
  const reason = notices.find(({ level }) => level === "notice")?.reason ?? "FullStrength";
  return {
    status: "False",
    reason,
    message: [message, ...notices.map((notice) => notice.message)].join("; "),
  };
}

/** Also names sidecars and readiness gates that are the cause, because the replica's log shows no problem then. */
function describeUnready(view: View, unready: View["voters"]): string {
  const namesOf = (voters: View["voters"]): string => voters.map(({ name }) => name).join(", ");
  const byObstacle = Map.groupBy(unready, ({ id }) => view.slotHolding(id)?.replica?.readinessObstacle);
  const causes = [...byObstacle].flatMap(([obstacle, voters]) =>
    obstacle === undefined
      ? []
      : `${obstacle} is not ready in ${namesOf(voters)}, so the Service sends no clients there`,
  );
  return [`not ready: ${namesOf(unready)}`, ...causes].join("; ");
}

function isReady(view: View, id: string): boolean {
  const slot = view.slotHolding(id);
  return slot?.replica?.ready === true && (slot.report.kind === "silent" || reportedId(slot) === id);
}
