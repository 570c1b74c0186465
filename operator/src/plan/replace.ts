import { VOTERS_MAX } from "@rstore/proto/words/limits";
import { millisecondsFromTimestamp } from "../api/v1alpha1/timestamp.ts";
import type { MemberId } from "../api/v1alpha1/types.ts";
import { howToEnd } from "./budget.ts";
import { explainRejected, explainStart, explainStuck } from "./explain-stuck.ts";
import {
  describeMembers,
  describeSlot,
  type Goal,
  isHandoverGivenUp,
  isLostForGood,
  isReadyLearner,
  moveLeadership,
  newcomerAt,
  proposeVoters,
  successorsOf,
  wantedSlots,
} from "./membership.ts";
import { describeNoSuccessor } from "./missing-links.ts";
import type { ConfiguredMember, Slot } from "./observation.ts";
import { type Finding, mergeOutcomes, type Outcome, trouble } from "./outcome.ts";
import { canLose, hasMajorityOfSize } from "./quorum-guard.ts";
import { START_GRACE_SECONDS } from "./rolling-change.ts";
import { describeWaiting } from "./slots.ts";
import type { Step } from "./step.ts";
import {
  adviceFor,
  hasLastingCopy,
  isClaimForeign,
  isDiskGoing,
  isNodeThere,
  isStaleDisk,
  membersAt,
  reportedId,
  silentSince,
  type View,
} from "./view.ts";

/** One command deletes several claims one after another, so the first deletion that is observed may not be the last. */
const DELETIONS_SETTLE_SECONDS = 10;

/** Replaces members whose disk is blank, lost, damaged or an old copy, and members of lost nodes. */
export function planReplace(goal: Goal): Outcome {
  return mergeOutcomes([
    swapVoters(goal),
    ...wantedSlots(goal).map((slot) => replaceAt(goal, slot)),
    removeUnslotted(goal),
  ]);
}

/** Replaces lost voters by the newcomers in their slots that have caught up, in one joint change. */
function swapVoters(goal: Goal): Outcome {
  const { view } = goal;
  const lost = wantedSlots(goal).flatMap((slot) => {
    const voter = view.voterAt(slot);
    const newcomer = newcomerAt(goal, slot);
    return voter !== undefined && newcomer !== undefined ? [{ voter, newcomer }] : [];
  });
  if (lost.length === 0) return {};
  const old = lost.map(({ voter }) => voter.id);
  const owners = describeMembers(view, old);
  const message = old.length === 1 ? `the disk of ${owners} is lost` : `the disks of ${owners} are lost`;
  if (view.input.spec.replacementMode === "Manual") return { findings: [manual(message)] };
  const swaps = lost.filter(({ voter, newcomer }) => !voter.active && isReadyLearner(view, newcomer));
  const replaced = new Map(swaps.map(({ voter, newcomer }) => [voter.id, newcomer]));
  const reason = `replace ${swaps.map(({ voter, newcomer }) => `${voter.id} by ${newcomer} (${describeSlot(view.slotOf(newcomer))})`).join(", ")}`;
  const target = view.voters.map(({ id }) => replaced.get(id) ?? id);
  const proposal = swaps.length > 0 ? proposeVoters(view, target, reason) : undefined;
  const waiting = old.length === 1 ? "a new member is catching up" : "new members are catching up";
  const finding: Finding = trouble("Replacing", proposal === undefined ? `${message}; ${waiting}` : reason);
  return { proposal, findings: [finding] };
}

function replaceAt(goal: Goal, index: number): Outcome {
  const { view } = goal;
  const slot = view.slot(index);
  if (slot === undefined || isClaimForeign(view, slot)) return {};
  if (slot.report.kind === "damaged" || isStaleDisk(view, slot)) return replaceUnusable(goal, slot);
  const voter = view.voterAt(index);
  const isVoters = voter !== undefined && reportedId(slot) === voter.id;
  if (isDiskGoing(slot) && isVoters) return restartOnNothing(view, slot, voter);
  if (slot.report.kind === "silent") return replaceSilent(goal, slot);
  return {};
}

/**
 * Replaces a member whose disk is damaged or an old copy: removes the member, deletes its claim, and lets a new member
 * start in its slot. The old member was not live, so its removal makes no majority harder to reach.
 */
function replaceUnusable(goal: Goal, slot: Slot): Outcome {
  const { view } = goal;
  const detail = slot.report.kind === "damaged" ? slot.report.detail : "the disk is an old copy";
  const message = `the disk in slot ${slot.index} can't be used: ${detail}`;
  if (view.input.spec.replacementMode === "Manual") return { findings: [manual(message)] };
  const voter = view.voterAt(slot.index);
  if (voter === undefined) return deleteUnusableClaim(view, slot, message);
  const reason = `${message}: remove ${voter.id} and add a new member`;
  const target = view.voters.map(({ id }) => id).filter((id) => id !== voter.id);
  return proposeOrExplain(voter.active ? undefined : proposeVoters(view, target, reason), reason);
}

/**
 * A stale replica still answers, learns that it was removed, and is reset. A damaged one can't be asked, so its claim
 * is deleted.
 */
function deleteUnusableClaim(view: View, slot: Slot, message: string): Outcome {
  const { claim, replica } = slot;
  if (slot.report.kind !== "damaged" || claim === undefined) return {};
  if (membersAt(view, slot.index).length > 0 || view.unslotted.length > 0) return {};
  const reason = `${message}, and its member is no longer in the configuration`;
  const findings: readonly Finding[] = [trouble("Replacing", reason)];
  if (!claim.deleting) return { proposal: proposeClaimDeletion(slot, claim.uid, reason), findings };
  if (replica === undefined || replica.deleting) return { findings };
  const latch = { kind: "Restart", reason, slot: slot.index, uid: replica.uid } as const;
  return { proposal: { latch, steps: [restartOfReplaced(slot, replica.uid, reason)] }, findings };
}

/**
 * The volume was deleted under a running process, which loses its data when it ends. The plan ends it while the
 * others are a majority, and one of them has a volume that outlives its process.
 */
function restartOnNothing(view: View, slot: Slot, voter: ConfiguredMember): Outcome {
  const { replica } = slot;
  if (replica === undefined || replica.deleting) return {};
  const problem = `the volume of slot ${slot.index} was deleted while in use`;
  const warning = `${problem}, and its data is lost when its pod ends`;
  const text = "its data is lost when its pod ends. Don't delete this pod";
  const keepRunning = (after: string): Outcome => ({
    findings: [trouble("QuorumAtRisk", `${problem}, and ${adviceFor(view, "keep-process", text)}${after}`)],
  });
  if (!canSpare(view, voter.id)) return keepRunning(`: ${explainNoSpare(view)}`);
  const isLeader = view.configuration?.leader === voter.id;
  const successors = successorsOf(view, voter.id);
  if (isLeader && successors.length === 0) return keepRunning(` until ${describeNoSuccessor(view)}`);
  // Without a claim there is no volume that waiting could save.
  if (slot.claim !== undefined && !hasLastingCopy(view)) return { findings: [noLastingCopy(view)] };
  if (view.input.spec.replacementMode === "Manual") return { findings: [manual(warning)] };
  const wakeAt = (slot.claim?.deletedAt ?? Number.NEGATIVE_INFINITY) + DELETIONS_SETTLE_SECONDS * 1_000;
  if (view.input.now < wakeAt) {
    return { findings: [trouble("Replacing", `${problem}: its member is replaced shortly`)], wakeAt };
  }
  const awaited = view.voters.find(({ id }) => isBeingReplaced(view, id));
  if (awaited !== undefined && view.live.has(voter.id)) {
    const message = `${problem}: its member is replaced when ${describeSlot(view.slotOf(awaited.id))} has a live voter again`;
    return { findings: [trouble("Replacing", message)] };
  }
  const reason = `${problem}: restart on a new volume`;
  if (isLeader && !isHandoverGivenUp(view)) {
    return proposeOrExplain(
      moveLeadership(view, successors, `another member has to lead: ${reason}`),
      reason,
    );
  }
  const { uid } = replica;
  const how = howToEnd(replica);
  const step: Step = { kind: "restartSlot", slot: slot.index, replicaUid: uid, how, reason };
  const latch = { kind: "Restart", reason, slot: slot.index, uid } as const;
  return proposeOrExplain({ latch, steps: [step] }, reason);
}

/**
 * Whether the voter is down, and its process restarts or a successor catches up in its slot. Live voters are not ended
 * meanwhile: that would leave a store of five or more with a bare majority.
 */
function isBeingReplaced(view: View, id: MemberId): boolean {
  const slot = view.slotHolding(id);
  if (slot === undefined || view.live.has(id) || slot.index >= view.input.spec.replicas) return false;
  const reported = reportedId(slot);
  if (reported !== undefined) return reported !== id || slot.replica?.deleting === true;
  const waiting = slot.replica?.waiting;
  // What keeps this process from starting, such as a lack of room, may keep the next one from starting, too.
  const isHeld = isNodeThere(slot) && waiting !== undefined && waiting !== "CrashLoop";
  return isHeld || slot.claim?.isEmpty === true || isStarting(view, slot);
}

/**
 * Whether the other voters are a live majority. If the process is ready, it is evicted later, and then the budget
 * counts only voters that are ready.
 */
function canSpare(view: View, id: MemberId): boolean {
  const voters = view.voters.map((voter) => voter.id);
  const isReady = (one: MemberId): boolean => view.slotHolding(one)?.replica?.ready === true;
  return canLose(voters, isReady(id) ? new Set([...view.live].filter(isReady)) : view.live, id);
}

function noLastingCopy(view: View): Finding {
  const problem =
    "the volumes of all live voters were deleted while in use, and the data is lost when their pods end";
  const size = view.voters.length;
  const { replicas } = view.input.spec;
  const isGrowing =
    replicas > size || view.learners.some(({ id }) => (view.slotOf(id) ?? replicas) < replicas);
  const advice =
    size < VOTERS_MAX
      ? `raise spec.replicas to ${size + 1}`
      : `set spec.replicas to ${size - 1}, and to ${size} again when the member has left`;
  const next = isGrowing ? "a new member gets the data first" : advice;
  return trouble("QuorumAtRisk", `${problem}. Don't delete these pods: ${next}`);
}

/** With `spec.replicas` below three, nothing adds the voter that is missing for a majority. */
function explainNoSpare(view: View): string {
  const { replicas } = view.input.spec;
  const tooFew = "too few other members are alive and caught up";
  const raise = "raise spec.replicas to 3";
  if (replicas > 2) return tooFew;
  if (view.voters.length <= 2) return raise;
  const isLeaverDown = view.voters.some(({ id }) => !view.live.has(id) && (view.slotOf(id) ?? 0) >= replicas);
  return isLeaverDown ? `${tooFew}. If they don't come back, ${raise}` : tooFew;
}

/**
 * The replica can't be reached. Its claim is deleted only past the deadline, when the volume can't be attached
 * elsewhere, and with a live majority that has caught up. A learner is removed from the configuration first.
 */
function replaceSilent(goal: Goal, slot: Slot): Outcome {
  const { view } = goal;
  const { claim } = slot;
  const { spec, now } = view.input;
  const since = silentSince(view, slot) ?? now;
  const wakeAt = since + spec.replaceAfterSeconds * 1_000;
  const voter = view.voterAt(slot.index);
  if (claim === undefined || !isLostForGood(view, slot.index)) {
    return { findings: findingsOfSilent(view, slot, since), ...(wakeAt > now ? { wakeAt } : {}) };
  }
  const owner = voter === undefined ? "" : ` of ${voter.id}`;
  const message = `the disk${owner} in slot ${slot.index} is lost: it was out of reach past the deadline`;
  if (spec.replacementMode === "Manual") return { findings: [manual(message)] };
  if (voter?.active === true) return { findings: [heardByLeaderOnly(slot)] };
  if (membersAt(view, slot.index).some(({ kind }) => kind === "learner")) return {};
  if (!mayDeleteSilentClaim(view, slot, voter)) return proposeOrExplain(undefined, message);
  const reason = `${message}; a new one is created`;
  return proposeOrExplain(proposeClaimDeletion(slot, claim.uid, reason), reason);
}

function findingsOfSilent(view: View, slot: Slot, since: number): readonly Finding[] {
  const voter = view.voterAt(slot.index);
  if (voter === undefined) return explainHeld(view, slot);
  if (!view.live.has(voter.id)) return [explainSilence(view, slot)];
  return view.input.now - since < START_GRACE_SECONDS * 1_000 ? [] : [heardByLeaderOnly(slot)];
}

function heardByLeaderOnly({ index }: Slot): Finding {
  const message = `the operator can't reach the replica in slot ${index}, but the leader can`;
  return trouble("MemberUnreachable", message);
}

function mayDeleteSilentClaim(view: View, slot: Slot, voter: ConfiguredMember | undefined): boolean {
  const others = membersAt(view, slot.index).filter(({ id }) => id !== voter?.id);
  if (others.length > 0 || view.unslotted.length > 0) return false;
  if (voter === undefined) return true;
  const voters = view.voters.map(({ id }) => id);
  return canLose(voters, view.live, voter.id);
}

/** Deletes the claim, then ends the process. The platform creates both again. */
function proposeClaimDeletion(slot: Slot, uid: string, reason: string) {
  const { replica } = slot;
  const steps: Step[] = [{ kind: "deleteClaim", slot: slot.index, uid, reason }];
  if (replica !== undefined) steps.push(restartOfReplaced(slot, replica.uid, reason));
  return { latch: { kind: "DeleteClaim", reason, slot: slot.index, uid } as const, steps };
}

/** Does not wait for a lost node: the claim is being replaced, so its data is not needed. */
export function restartOfReplaced(slot: Slot, replicaUid: string, reason: string): Step {
  const how = isNodeThere(slot) || slot.replica?.waiting === "Unschedulable" ? "delete" : "force";
  return { kind: "restartSlot", slot: slot.index, replicaUid, how, reason };
}

/** Removes voters without a slot, since the platform keeps no process for them. */
function removeUnslotted(goal: Goal): Outcome {
  const { view } = goal;
  const gone: MemberId[] = view.unslotted.filter((voter) => isGone(view, voter)).map(({ id }) => id);
  if (gone.length === 0) return {};
  const target = view.voters.map(({ id }) => id).filter((id) => !gone.includes(id));
  const reason = `remove members that belong to no slot: ${gone.join(", ")}`;
  if (view.input.spec.replacementMode === "Manual") return { findings: [manual(reason)] };
  const isSafe = hasMajorityOfSize(target, view.live, goal.wanted);
  return proposeOrExplain(isSafe ? proposeVoters(view, target, reason) : undefined, reason);
}

function isGone(view: View, voter: ConfiguredMember): boolean {
  const { status, now, spec } = view.input;
  const remembered = status.members?.find(({ id }) => id === voter.id);
  if (voter.active || remembered === undefined || remembered.health === "Healthy") return false;
  const since = millisecondsFromTimestamp(remembered.since) ?? now;
  return now - since >= spec.replaceAfterSeconds * 1_000;
}

function proposeOrExplain(proposal: Outcome["proposal"], reason: string): Outcome {
  const finding: Finding =
    proposal === undefined
      ? trouble("QuorumAtRisk", `${reason}. This has to wait: too few other members are alive and caught up`)
      : trouble("Replacing", reason);
  return { proposal, findings: [finding] };
}

function manual(problem: string): Finding {
  return trouble(
    "ReplacementManual",
    `${problem}. Nothing is done about it, since spec.replacement.mode is Manual`,
  );
}

/** The process starts, is being replaced or recovers its disk, so it is too early to call it lost. */
function isStarting({ input }: View, slot: Slot): boolean {
  const { node, replica, report } = slot;
  if (!isNodeThere(slot)) return false;
  if (replica === undefined || replica.deleting || replica.waiting === "Starting") return true;
  if (replica.waiting !== undefined || replica.ready || node.state === "unknown") return false;
  const sinceMs = report.kind === "silent" ? input.now - report.since : 0;
  return sinceMs < START_GRACE_SECONDS * 1_000;
}

/** Why the process of a newcomer does not run, if a person has to act. */
function explainHeld(view: View, slot: Slot): readonly Finding[] {
  const rejected = explainRejected(view, [slot.index]);
  if (rejected !== undefined) return [rejected];
  const waiting = slot.replica?.waiting;
  if (waiting === undefined || waiting === "Starting") return [];
  const message = `the process of slot ${slot.index} is not running: ${describeWaiting(slot)}`;
  return [trouble(`Pod${waiting}`, message)];
}

const nodesUnreadable =
  "Members of lost nodes are not replaced, since the operator has no right to read nodes";

/** Whether the node can't be read, and the process behaves as after its loss: it does not end, or finds no other node. */
function mayWaitForLostNode({ input }: View, { node, replica, report, claim }: Slot): boolean {
  if (node.state !== "unknown" || report.kind !== "silent") return false;
  if (replica?.waiting === "Unschedulable") return claim !== undefined && claim.isEmpty !== true;
  return replica?.deleting === true && input.now - report.since >= START_GRACE_SECONDS * 1_000;
}

/** An unreachable volume may be a network disk that waits for a node. Only a person can tell. */
function explainSilence(view: View, slot: Slot): Finding {
  const finding = explainProcess(view, slot);
  if (finding.reason !== "NodesUnreadable" && mayWaitForLostNode(view, slot)) {
    return { ...finding, message: `${finding.message.replace(/\.$/, "")}. ${nodesUnreadable}` };
  }
  const labels = slot.claim?.missingLabels;
  if (labels === undefined) return finding;
  const advice = `its volume needs a node with ${labels}: add one or, if the disk was lost with its node, delete the claim and the pod`;
  return { ...finding, message: `${finding.message}; ${advice}` };
}

function explainProcess(view: View, slot: Slot): Finding {
  const { node, claim } = slot;
  const where = `slot ${slot.index}`;
  const known =
    explainRejected(view, [slot.index]) ?? explainStuck(view, slot, view.voterAt(slot.index)?.name);
  if (known !== undefined) return known;
  if (isStarting(view, slot) && !mayWaitForLostNode(view, slot)) return explainStart(view, slot);
  const [held] = explainHeld(view, slot);
  if (held !== undefined) return held;
  if (node.state === "unknown")
    return trouble("NodesUnreadable", `${where} does not answer. ${nodesUnreadable}`);
  if (node.state === "unreachable" && claim?.attachableElsewhere === true) {
    const message = `the node of ${where} is unreachable. If the machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node`;
    return trouble("NodeUnreachable", message);
  }
  if (node.state === "out-of-service" && node.isTolerated === true) {
    const message = `the node of ${where} is out-of-service, but its pod tolerates all taints of that node and can be placed there again. Delete the node, or narrow spec.scheduling.tolerations`;
    return trouble("NodeLost", message);
  }
  if (node.state !== "ok") return trouble("NodeLost", `the node of ${where} is ${node.state}`);
  const seconds = view.input.spec.replaceAfterSeconds;
  const message =
    claim?.lost === true
      ? `${where} does not answer, and its volume is gone: the member is replaced after ${seconds} s`
      : `${where} does not answer: look at its log and its disk. A member whose process or disk hangs is not replaced`;
  return trouble("MemberUnreachable", message);
}
