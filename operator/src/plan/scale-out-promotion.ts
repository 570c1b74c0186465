import type { MemberId } from "../api/v1alpha1/types.ts";
import {
  describeMembers,
  type Goal,
  isReadyLearner,
  newcomerAt,
  proposeVoters,
  slotsWithoutVoter,
  successorsOf,
} from "./membership.ts";
import { allMissingLinks, describeLinks } from "./missing-links.ts";
import type { Slot } from "./observation.ts";
import { type Outcome, progress, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { hasDeniedDirectory, hasLastingCopy, isDataGoing, type View } from "./view.ts";

/**
 * Promotes newcomers in one joint change. Those in slots below `grownFrom` fill a gap and do not wait for those that
 * enlarge the store.
 */
export function planPromotion(goal: Goal, grownFrom: number): Outcome {
  const missing = slotsWithoutVoter(goal);
  const refill = promote(
    goal,
    missing.filter((slot) => slot < grownFrom),
  );
  if (refill.proposal !== undefined) return refill;
  const growth = promote(
    goal,
    missing.filter((slot) => slot >= grownFrom),
  );
  const findings = [...(refill.findings ?? []), ...(growth.findings ?? [])];
  return { proposal: growth.proposal, findings };
}

function promote(goal: Goal, slots: readonly number[]): Outcome {
  if (slots.length === 0) return {};
  const { view } = goal;
  const newcomers = slots.map((slot) => newcomerAt(goal, slot));
  const ready = newcomers.filter((id) => isReadyLearner(view, id)) as MemberId[];
  const hindered = planUnfitNewcomers(view, ready);
  if (hindered !== undefined) return hindered;
  if (ready.length < slots.length) {
    const waiting = slots.filter((_, i) => !isReadyLearner(view, newcomers[i]));
    const message = `new members are catching up: ${describeSlots(view, waiting)}`;
    return { findings: [progress("CatchingUp", message)] };
  }
  const voters = [...view.voters.map(({ id }) => id), ...ready];
  if (losesLastSuccessor(view, voters)) {
    const message = `new members get no vote yet, because the larger store could elect no new leader: ${describeLinks(allMissingLinks(view))}`;
    return { findings: [progress("CatchingUp", message)] };
  }
  const reason = `promote to voters: ${describeMembers(view, ready)}`;
  const proposal = proposeVoters(view, voters, reason);
  const finding =
    proposal === undefined
      ? trouble("QuorumAtRisk", `${reason}. This has to wait: too few members are alive`)
      : progress("ChangingMembers", reason);
  return { proposal, findings: [finding] };
}

/**
 * Withholds the vote from newcomers that would not come back after a restart, because the majority of the larger store
 * may depend on them. A newcomer whose claim or files were deleted is restarted. Returns undefined if the promotion may
 * go on. A replacement needs no such guard, because the voter that it replaces is dead.
 */
function planUnfitNewcomers(view: View, ids: readonly MemberId[]): Outcome | undefined {
  // If no voter has a lasting copy, the promotion goes on: a newcomer's copy may be the last one that can be saved.
  if (!hasLastingCopy(view)) return undefined;
  const slots = ids.flatMap((id) => view.slotHolding(id) ?? []);
  const going = slots.find(isDataGoing);
  if (going !== undefined) return restartNewcomer(going);
  const denied = slots.filter(hasDeniedDirectory).map(({ index }) => index);
  if (denied.length === 0) return undefined;
  const message = `new members get no vote until they may write to their data directories: ${describeSlots(view, denied)}`;
  return { findings: [progress("CatchingUp", message)] };
}

function restartNewcomer({ index: slot, replica }: Slot): Outcome {
  const { uid } = replica!;
  const reason = `the claim or the files of the new member in slot ${slot} were deleted: its pod is restarted before it gets a vote`;
  return {
    proposal: {
      latch: { kind: "Restart", reason, slot, uid },
      steps: [{ kind: "restartSlot", slot, replicaUid: uid, how: "delete", reason }],
    },
    findings: [progress("CatchingUp", reason)],
  };
}

/**
 * Whether the store could elect a new leader now, but not with these voters. More voters need a larger majority, and
 * newcomers that reach only the leader don't contribute to it.
 */
function losesLastSuccessor(view: View, voters: readonly MemberId[]): boolean {
  const leader = view.configuration?.leader;
  if (leader === undefined) return false;
  return successorsOf(view, leader).length > 0 && successorsOf(view, leader, voters).length === 0;
}
