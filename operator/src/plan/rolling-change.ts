import type { MemberId } from "../api/v1alpha1/types.ts";
import { howToEnd } from "./budget.ts";
import {
  type Goal,
  isHandoverGivenUp,
  isLastOfMajority,
  moveLeadership,
  successorsOf,
  wantedSlots,
} from "./membership.ts";
import { describeNoSuccessor, lastingLinks } from "./missing-links.ts";
import type { PlanInput, Replica, Slot } from "./observation.ts";
import { type Outcome, progress } from "./outcome.ts";
import { canLose, majority } from "./quorum-guard.ts";
import { describeSlots, listSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import {
  hasDeniedDirectory,
  hasLostDirectory,
  isDiskGoing,
  isNodeThere,
  membersAt,
  orderedSlots,
  reportedId,
  type View,
} from "./view.ts";

/** How long a process may neither be ready nor answer before it counts as not serving. */
export const START_GRACE_SECONDS = 60;

/** Failing processes are restarted with the new template only after this time, because they may recover. */
const HELD_GRACE_SECONDS = 10;

/** A replaced process is ready within seconds, unless it has much to recover or to catch up with. */
const RETURN_SECONDS = 120;

/**
 * Restarts processes that serve nothing and were made from an old template, and sets the wanted template for
 * processes that can't be created. No serving member is lost, so this needs no quorum and no order. It is the way out
 * of every broken template.
 */
export function planIdleRestarts(view: View): Outcome {
  const steps: Step[] = [];
  for (const slot of orderedSlots(view)) {
    const { replica } = slot;
    if (replica === undefined || !servesNothing(view, slot) || isLastOfMajority(view, slot)) continue;
    const isOld = isDue(view.input, replica);
    if (!isOld && !hasFinishedRestore(view.input, slot)) continue;
    const reason = isOld
      ? "the process has an old template and serves nothing"
      : "the process serves nothing, and its restore is no longer needed";
    steps.push({ kind: "restartSlot", slot: slot.index, replicaUid: replica.uid, how: "delete", reason });
  }
  const unmade = orderedSlots(view).filter((slot) => isUnmade(view, slot));
  const template = maybeSetTemplate(view, "processes that serve nothing need the new template");
  if (steps.length === 0 && (unmade.length === 0 || template.length === 0)) {
    // The plan for lost nodes restarts such a process, and reports it.
    return orderedSlots(view).some(returnsToLostNode) ? { steps: template } : {};
  }
  const message =
    steps.length > 0
      ? "processes that serve nothing are being restarted with the new template"
      : `missing processes are being created from the new template: ${describeSlots(
          view,
          unmade.map(({ index }) => index),
        )}`;
  return { steps: [...template, ...steps], findings: [progress("Rolling", message)] };
}

/** Whether the successor of a silent process can be placed on the same lost node, unless it gets other tolerations. */
function returnsToLostNode({ node, report }: Slot): boolean {
  return report.kind === "silent" && node.state === "out-of-service" && node.isTolerated === true;
}

/**
 * Whether a silent process was made for a restore that has ended. Each of its starts still needs the Secret and the volume of
 * the backup, which may be gone.
 */
function hasFinishedRestore({ status }: PlanInput, { replica, report, warning }: Slot): boolean {
  if (replica?.restores === undefined || report.kind !== "silent") return false;
  if (status.recovery?.startedTime !== undefined) return false;
  if (status.clusterId !== undefined) return true;
  // The status was lost. A process that is starting may still be restoring.
  return status.restore === undefined && (warning !== undefined || isHeld(replica));
}

/**
 * Whether the platform can't create the slot's process, for instance because of an unknown priority class or a quota.
 * False while the slot's volume is being deleted, since the process waits for that.
 */
function isUnmade({ input }: View, { kept, replica, claim, report }: Slot): boolean {
  if (!kept || replica !== undefined || claim?.deleting === true || report.kind !== "silent") return false;
  return input.now - report.since >= HELD_GRACE_SECONDS * 1_000;
}

/** Whether the process does not run, belongs to no member or is silent, and its node is not the cause. */
function servesNothing(view: View, slot: Slot): boolean {
  const { replica, report } = slot;
  if (replica === undefined || replica.deleting || replica.ready || !isNodeThere(slot)) return false;
  if (membersAt(view, slot.index).some(({ active, kind }) => active && kind !== "learner")) return false;
  // A member that answers has a vote, even when it serves nobody now.
  if (report.kind !== "silent") return report.kind !== "member";
  const graceSeconds = isHeld(replica) ? HELD_GRACE_SECONDS : START_GRACE_SECONDS;
  return view.input.now - report.since >= graceSeconds * 1_000;
}

/** Whether something keeps the process from starting. */
function isHeld(replica: Replica | undefined): boolean {
  return replica?.waiting !== undefined && replica.waiting !== "Starting";
}

export function maybeSetTemplate(view: View, reason: string): Step[] {
  const { wanted, current } = view.input.template;
  return wanted === current ? [] : [{ kind: "setTemplate", hash: wanted, reason }];
}

/**
 * Replaces one process at a time: followers first, then the leader after it has handed over. Each step needs all
 * members at full strength, so the change stops at the first process that does not come back.
 */
export function planRollingChange(goal: Goal): Outcome {
  const { view } = goal;
  const { template } = view.input;
  const due = wantedSlots(goal).filter((index) => isSlotDue(view, index));
  const isLastDue = due.length === 0 && template.wanted === template.current;
  if (isLastDue && view.input.status.rollingSince === undefined) return {};
  const rest = due.length === 0 ? "" : `; left: ${listSlots(due)}`;
  const weak = weakSlots(goal);
  if (weak.length > 0 && weak.every((index) => isComingBack(view, view.slot(index)))) {
    const message = `processes are being replaced one at a time; waiting for ${describeSlots(view, weak)}${rest}`;
    return { findings: [progress("Rolling", message)] };
  }
  if (isLastDue) return {};
  const wait =
    describeWaitForFiles(view) ?? describeWaitForPermissions(view, due) ?? describeWaitForFinding(view);
  if (wait !== undefined) return { findings: [progress("RollingWaits", wait)] };
  const mending = weak.length > 0 ? proposeMending(goal, weak) : undefined;
  if (mending !== undefined) {
    const message = `processes of members that are not ready or lag behind are being replaced first: ${describeSlots(view, weak)}`;
    return {
      steps: maybeSetTemplate(view, "members that are not ready or lag behind need the new template"),
      proposal: mending,
      findings: [progress("Rolling", message)],
    };
  }
  if (weak.length > 0) {
    const message = `the rolling change waits until ${describeAwaited(view, weak)} ${describeSlots(view, weak)}`;
    return { findings: [progress("RollingWaits", message)] };
  }
  const steps = maybeSetTemplate(view, "a rolling change begins");
  const proposal = proposeNext(goal, due);
  if (proposal === undefined && due.length > 0 && lastingLinks(view).length > 0) {
    const message = `the rolling change waits until ${describeNoSuccessor(view)}`;
    return { steps, findings: [progress("RollingWaits", message)] };
  }
  const message = `processes are being replaced one at a time${rest}`;
  return { steps, proposal, findings: [progress("Rolling", message)] };
}

/**
 * A member that has lost its files does not come back after a restart. Returns undefined if the other voters are a
 * majority, because they can replace it.
 */
function describeWaitForFiles(view: View): string | undefined {
  const size = view.voters.length;
  const slots = orderedSlots(view)
    .filter((slot) => hasLostDirectory(slot) && view.voterAt(slot.index) !== undefined)
    .map(({ index }) => index);
  if (slots.length === 0 || size - slots.length >= majority(size)) return undefined;
  const awaited = size > 2 ? "a majority has its files" : "the store has three members";
  return `the rolling change waits until ${awaited}, because a restart would lose the data of ${describeSlots(view, slots)}`;
}

/** A member that may not open its files does not come back after a restart. Returns undefined if none of them is due. */
function describeWaitForPermissions(view: View, due: readonly number[]): string | undefined {
  const slots = due.filter((index) => hasDeniedDirectory(view.slot(index)!));
  if (slots.length === 0) return undefined;
  return `the rolling change waits until every replica may write to its data directory, because a restart may fail in ${describeSlots(view, slots)}`;
}

function describeWaitForFinding({ input }: View): string | undefined {
  const finding = input.findings?.find(({ endangersRestart }) => endangersRestart === true);
  if (finding === undefined) return undefined;
  return `the rolling change waits until ${finding.reason} is corrected, because a restarted replica may fail to start`;
}

function describeAwaited(view: View, weak: readonly number[]): string {
  if (weak.every((index) => isLiveButSilent(view, index))) return "the operator can reach";
  if (weak.every((index) => view.slot(index)?.claim?.deleting === true)) {
    return "the members on deleted volumes are replaced:";
  }
  return "every member is ready and has caught up:";
}

function isLiveButSilent(view: View, index: number): boolean {
  const voter = view.voterAt(index);
  return voter !== undefined && view.live.has(voter.id) && view.slot(index)?.report.kind === "silent";
}

/** Whether the process was replaced so recently that it may still be starting. */
function isComingBack({ input }: View, slot: Slot | undefined): boolean {
  if (slot === undefined || !slot.kept || !isNodeThere(slot) || isDiskGoing(slot)) return false;
  const { replica, report } = slot;
  if (input.status.rollingSince === undefined) return false;
  if (isHeld(replica) || slot.warning !== undefined) return false;
  if (replica === undefined || replica.deleting) {
    return report.kind !== "silent" || input.now - report.since < RETURN_SECONDS * 1_000;
  }
  return !isDue(input, replica) && input.now - (replica.madeAt ?? 0) < RETURN_SECONDS * 1_000;
}

function isSlotDue(view: View, index: number): boolean {
  const replica = view.slot(index)?.replica;
  return replica !== undefined && isDue(view.input, replica);
}

export function isDue({ template }: PlanInput, { templateHash, isRestartDue }: Replica): boolean {
  return templateHash !== template.wanted || isRestartDue === true;
}

/**
 * Wanted slots whose voter is missing, new, dead, behind, not ready or in another slot. A voter whose volume is being
 * deleted is among them: a replacement restarts it.
 */
function weakSlots(goal: Goal): readonly number[] {
  const { view } = goal;
  const moving = [...view.learners, ...view.unslotted].map(({ id }) => view.slotOf(id));
  return wantedSlots(goal).filter((index) => {
    const voter = view.voterAt(index);
    const slot = view.slot(index);
    return (
      moving.includes(index) ||
      voter === undefined ||
      !view.live.has(voter.id) ||
      slot?.replica?.ready !== true ||
      isDiskGoing(slot) ||
      !isThere(view, slot, voter.id)
    );
  });
}

/**
 * Whether the voter is in the slot, by its own report or, for a leader that the operator can't reach, by that of its
 * followers.
 */
function isThere({ configuration }: View, slot: Slot, voter: MemberId): boolean {
  const isHeardOf = configuration?.isLeaderSilent === true && configuration.leader === voter;
  return reportedId(slot) === voter || (isHeardOf && slot.report.kind === "silent");
}

/**
 * A template with which members answer but do not get ready or keep up would block its own replacement. So weak
 * members with an old template are replaced first. A weak member with the wanted template still stops the change.
 */
function proposeMending(goal: Goal, weak: readonly number[]): Outcome["proposal"] {
  const { view } = goal;
  if (view.learners.length > 0 || view.unslotted.length > 0) return undefined;
  // A member whose volume is being deleted is left alone until the others are ready.
  const due = weak.filter((index) => {
    const slot = view.slot(index);
    return slot === undefined || !isDiskGoing(slot);
  });
  if (!due.every((index) => isMendable(view, index))) return undefined;
  const isLive = (index: number): boolean => view.live.has(view.voterAt(index)!.id);
  return proposeNext(goal, [...due.filter((index) => !isLive(index)), ...due.filter(isLive)]);
}

/** Whether the member answers as the voter of its slot, on a node that can end the process. */
function isMendable(view: View, index: number): boolean {
  const slot = view.slot(index);
  const voter = view.voterAt(index);
  if (slot?.replica === undefined || slot.replica.deleting || !isDue(view.input, slot.replica)) return false;
  return isNodeThere(slot) && voter !== undefined && reportedId(slot) === voter.id;
}

function proposeNext(goal: Goal, due: readonly number[]): Outcome["proposal"] {
  const { view } = goal;
  const leader = view.configuration?.leader;
  if (leader === undefined) return undefined;
  const followers = due.filter((slot) => view.voterAt(slot)?.id !== leader);
  const index = followers[0] ?? due[0];
  if (index === undefined) return undefined;
  const voters = view.voters.map(({ id }) => id);
  const voter = view.voterAt(index)!;
  const replica = view.slot(index)!.replica!;
  // One or two members can't be replaced without an interruption, and the budget would refuse it. The edit of the spec
  // asks for it.
  const isSmall = voters.length <= 2;
  const successors = isSmall ? voters : successorsOf(view, leader);
  if (voter.id === leader && successors.length === 0) return undefined;
  if (voter.id === leader && voters.length > 1 && !isHandoverGivenUp(view)) {
    const isDone = (slot: number | undefined): boolean => slot !== undefined && !due.includes(slot);
    return moveLeadership(view, successors, "the process of the leader has to be replaced", isDone);
  }
  if (!isSmall && !canLose(voters, view.live, voter.id)) return undefined;
  const isOther = replica.templateHash !== view.input.template.wanted;
  const why = isOther ? "has an old template" : "is older than the requested restart";
  const reason = `slot ${index} ${why}`;
  const how = isSmall ? "delete" : howToEnd(replica);
  return {
    latch: { kind: "Restart", reason, slot: index, uid: replica.uid },
    steps: [{ kind: "restartSlot", slot: index, replicaUid: replica.uid, how, reason }],
  };
}
