import type { MemberId } from "../api/v1alpha1/types.ts";
import { liveUnder } from "./missing-links.ts";
import type { ConfiguredMember, Handover, Slot } from "./observation.ts";
import { type Outcome, type Proposal, progress } from "./outcome.ts";
import { canChange, canLose } from "./quorum-guard.ts";
import type { ChangeMembership, Step } from "./step.ts";
import {
  hasLastingCopy,
  isConfigured,
  isDataGoing,
  isNodeLost,
  isStaleDisk,
  recordedVoters,
  removalOf,
  reportedId,
  silentSince,
  type View,
} from "./view.ts";

/** The input of the planners after the scale-out: slots 0 to `wanted` - 1 shall have one voter each. */
export interface Goal {
  readonly view: View;
  readonly wanted: number;
}

export function wantedSlots(goal: Goal): readonly number[] {
  return Array.from({ length: goal.wanted }, (_, slot) => slot);
}

/** Wanted slots without a voter's disk. */
export function slotsWithoutVoter(goal: Goal): readonly number[] {
  return wantedSlots(goal).filter((slot) => goal.view.voterAt(slot) === undefined);
}

/** The member id on the slot's disk, if it is a learner or may be added as one. */
export function newcomerAt({ view }: Goal, slot: number): MemberId | undefined {
  const observed = view.slot(slot);
  const id = reportedId(observed);
  if (observed === undefined || id === undefined || view.voterAt(slot)?.id === id) return undefined;
  if (view.learners.some((learner) => learner.id === id)) return id;
  const isNew = observed.report.kind === "blank" && !isConfigured(view, id);
  return isNew && removalOf(view, id) === undefined ? id : undefined;
}

export function isReadyLearner(view: View, id: MemberId | undefined): id is MemberId {
  return id !== undefined && view.live.has(id) && view.learners.some((learner) => learner.id === id);
}

/** Adds and removes learners to match the slots. The voters stay the same. */
export function planLearners(goal: Goal): Outcome {
  const { view } = goal;
  const kept = view.learners.filter((learner) => isLearnerKept(goal, learner)).map(({ id }) => id);
  const added = wantedSlots(goal)
    .filter((slot) => isNewcomerWelcome(goal, slot))
    .map((slot) => newcomerAt(goal, slot))
    .filter((id) => id !== undefined && !kept.includes(id)) as MemberId[];
  const isSame = added.length === 0 && kept.length === view.learners.length;
  if (isSame) return explainUnwantedLearners(goal);
  const dropped = view.learners.filter(({ id }) => !kept.includes(id)).map(({ id }) => id);
  const parts = [
    added.length > 0 ? `add learners: ${describeMembers(view, added)}` : "",
    dropped.length > 0
      ? `remove learners that are lost or not wanted: ${describeMembers(view, dropped)}`
      : "",
  ];
  const voters = view.voters.map(({ id }) => id);
  const reason = parts.filter((part) => part !== "").join("; ");
  const step = changeMembership(view, voters, [...kept, ...added], reason);
  return { steps: [step], findings: [progress("ChangingMembers", reason)] };
}

function explainUnwantedLearners({ view, wanted }: Goal): Outcome {
  const unwanted = view.learners.map(({ id }) => id).filter((id) => view.slotOf(id)! >= wanted);
  if (unwanted.length === 0) return {};
  const message = `learners that are no longer wanted stay until a voter has a volume that was not deleted: ${describeMembers(view, unwanted)}`;
  return { findings: [progress("ChangingMembers", message)] };
}

/** Whether the learner runs on a volume that outlives its pod, and no voter does. */
function hasLastCopy(view: View, id: MemberId): boolean {
  const slot = view.slotHolding(id);
  return slot !== undefined && reportedId(slot) === id && !isDataGoing(slot) && !hasLastingCopy(view);
}

/** Whether the slot may get a new member. A lost voter is replaced only in automatic mode. */
function isNewcomerWelcome({ view }: Goal, slot: number): boolean {
  return view.voterAt(slot) === undefined || view.input.spec.replacementMode === "Automatic";
}

function isLearnerKept(goal: Goal, learner: ConfiguredMember): boolean {
  const { view } = goal;
  const slot = view.slotOf(learner.id);
  if (slot === undefined || !isNewcomerWelcome(goal, slot)) return false;
  if (slot >= goal.wanted && !hasLastCopy(view, learner.id)) return false;
  const observed = view.slot(slot);
  if (observed === undefined) return learner.active;
  if (observed.report.kind === "damaged" || isStaleDisk(view, observed)) return false;
  const id = reportedId(observed);
  if (id !== undefined) return id === learner.id;
  return !isLostForGood(view, slot);
}

/**
 * Whether the disk of a silent slot is lost: its volume is gone, or tied to a node that is gone or unreachable past
 * the deadline. False for everything that the platform may still bring back.
 */
export function isLostForGood(view: View, index: number): boolean {
  const slot = view.slot(index);
  if (slot?.claim === undefined || slot.claim.deleting) return false;
  const since = silentSince(view, slot);
  const { now, spec } = view.input;
  if (since === undefined || now - since < spec.replaceAfterSeconds * 1_000) return false;
  return slot.claim.lost || (!slot.claim.attachableElsewhere && isNodeLost(view, slot.node));
}

/**
 * Whether the store loses its majority for good when the slot's pod ends: the data ends with the pod, and the
 * other voters are no majority. False if the pod was never scheduled, because it has no data yet. During an adoption the
 * voters are unknown, and the result is true for every disk that is not blank.
 */
export function isLastOfMajority(view: View, slot: Slot): boolean {
  if (!isDataGoing(slot) || slot.replica?.waiting === "Unschedulable") return false;
  const known = [...view.voters, ...recordedVoters(view)];
  if (known.length === 0) return slot.report.kind !== "blank";
  const voter = known.find(({ id }) => view.slotOf(id) === slot.index);
  const voters = view.voters.map(({ id }) => id);
  return voter !== undefined && !canLose(voters, view.live, voter.id);
}

/** Names every member of the new configuration, learners included. */
export function changeMembership(
  view: View,
  voters: readonly MemberId[],
  learners: readonly MemberId[],
  reason: string,
): ChangeMembership & { readonly reason: string } {
  const target = [
    ...voters.map((id) => ({ id, kind: "voter", slot: view.slotOf(id) }) as const),
    ...learners.map((id) => ({ id, kind: "learner", slot: view.slotOf(id) }) as const),
  ];
  return { kind: "changeMembership", expectedIndex: view.configuration!.index, target, reason };
}

/**
 * Proposes one joint change to these voters. If the change removes the leader, a handover is proposed first.
 *
 * A joint change needs a live majority of the present voters and of the new voters. Returns undefined if one of these
 * majorities is missing, or if the leader leaves and no successor has connections to both of them.
 */
export function proposeVoters(view: View, voters: readonly MemberId[], reason: string): Proposal | undefined {
  const current = view.voters.map(({ id }) => id);
  if (!canChange(current, voters, view.live)) return undefined;
  const leader = view.configuration?.leader;
  const isLeaving = leader !== undefined && current.includes(leader) && !voters.includes(leader);
  const successors = voters.filter(
    (id) => view.live.has(id) && canChange(current, voters, liveUnder(view, id)),
  );
  if (isLeaving && successors.length === 0) return undefined;
  if (isLeaving && !isHandoverGivenUp(view)) {
    return moveLeadership(
      view,
      successors.filter((id) => current.includes(id)),
      `the leader has to hand over first: ${reason}`,
    );
  }
  const learners = view.learners.map(({ id }) => id).filter((id) => !voters.includes(id));
  const step: Step = changeMembership(view, voters, learners, reason);
  return { latch: { kind: "ChangeMembership", reason, voters }, steps: [step] };
}

/** The followers that have connections to a majority of the voters while the process of the leader is down. */
export function successorsOf(
  view: View,
  leader: MemberId,
  voters: readonly MemberId[] = view.voters.map(({ id }) => id),
): readonly MemberId[] {
  return voters.filter(
    (id) => id !== leader && view.live.has(id) && canLose(voters, liveUnder(view, id), leader),
  );
}

/** Older attempts to move leadership are not counted. */
const HANDOVER_COUNTS_SECONDS = 600;
/** In a store of three, two attempts for each other voter. */
const HANDOVERS_MAX = 4;

/** Recent attempts to make the present leader hand over, all without success. */
export function handoversInVain({ input, configuration }: View): readonly Handover[] {
  const oldest = input.now - HANDOVER_COUNTS_SECONDS * 1_000;
  return (input.handovers ?? []).filter(({ from, at }) => from === configuration?.leader && at > oldest);
}

/**
 * Whether the plan continues although the leader has not handed over, because it can't be reached or was asked too
 * often. That is safe: a leader whose process ends is replaced by an election, and one that loses its vote steps down.
 */
export function isHandoverGivenUp(view: View): boolean {
  return view.configuration?.isLeaderSilent === true || handoversInVain(view).length >= HANDOVERS_MAX;
}

/**
 * Hands leadership to one of these voters that is alive. The order of preference: fewest attempts, has connections to all
 * live voters, answers the operator, reports no problem of its disk, `preferred`, lowest slot.
 */
export function moveLeadership(
  view: View,
  candidates: readonly MemberId[],
  reason: string,
  preferred: (slot: number | undefined) => boolean = () => true,
): Proposal | undefined {
  const tried = handoversInVain(view);
  const rank = (id: MemberId): number => {
    const slot = view.slotOf(id);
    const isHeard = reportedId(view.slot(slot ?? -1)) === id;
    const tries = tried.filter(({ to }) => to === id).length;
    const isConnected = liveUnder(view, id).size === view.live.size;
    return (
      tries * 1_600 +
      (isConnected ? 0 : 800) +
      (isHeard ? 0 : 400) +
      (hasDiskProblem(view.slot(slot ?? -1)) ? 200 : 0) +
      (preferred(slot) ? 0 : 100) +
      (slot ?? 99)
    );
  };
  const to = candidates
    .filter((id) => view.live.has(id) && id !== view.configuration?.leader)
    .sort((a, b) => rank(a) - rank(b))[0];
  if (to === undefined) return undefined;
  return { steps: [{ kind: "transferLeadership", to, slot: view.slotOf(to), reason }] };
}

/** As a leader, such a member would refuse puts, delay them, or end without a handover. */
function hasDiskProblem(slot: Slot | undefined): boolean {
  if (slot?.report.kind !== "member") return false;
  const { full, isOutOfInodes, isDiskStalled, directory } = slot.report;
  return full === "disk" || isOutOfInodes === true || isDiskStalled === true || directory !== undefined;
}

export function describeMembers(view: View, ids: readonly MemberId[]): string {
  return ids.map((id) => `${id} (${describeSlot(view.slotOf(id))})`).join(", ");
}

export function describeSlot(slot: number | undefined): string {
  return slot === undefined ? "no slot" : `slot ${slot}`;
}
