import type { MemberId } from "../api/v1alpha1/types.ts";
import {
  describeMembers,
  type Goal,
  isReadyLearner,
  newcomerAt,
  proposeVoters,
  slotsWithoutVoter,
} from "./membership.ts";
import { allMissingLinks, describeNoSuccessor } from "./missing-links.ts";
import { type Outcome, progress, trouble } from "./outcome.ts";
import { hasMajorityOfSize } from "./quorum-guard.ts";
import { counted, isDataGoing, survivesRestart, type View } from "./view.ts";

/**
 * Removes the voters in the highest slots in one joint change, which also promotes learners that are ready. If the
 * smaller configuration would lack a live majority, dead members in lower slots are replaced first.
 */
export function planScaleIn(goal: Goal): Outcome {
  const { view } = goal;
  const victims = view.voters.filter(({ id }) => (view.slotOf(id) ?? 0) >= goal.wanted).map(({ id }) => id);
  if (victims.length === 0) return {};
  const newcomers = slotsWithoutVoter(goal)
    .map((slot) => newcomerAt(goal, slot))
    .filter((id) => isReadyLearner(view, id)) as MemberId[];
  const rest = view.voters.map(({ id }) => id).filter((id) => !victims.includes(id));
  const target = [...rest, ...newcomers];
  const reason = `scale in to ${counted(goal.wanted, "replica")}: remove ${describeMembers(view, victims)}`;
  const fragile = needsRepairsFirst(goal, target, victims) ? target.filter((id) => isFragile(view, id)) : [];
  const isSafe = fragile.length === 0 && hasMajorityOfSize(target, view.live, goal.wanted);
  const proposal = isSafe ? proposeVoters(view, target, reason) : undefined;
  if (proposal !== undefined) {
    return { proposal, findings: [progress("ScalingIn", reason)] };
  }
  const waits = `the scale-in to ${counted(goal.wanted, "replica")} waits until`;
  const isLeaderLeaving = victims.some((id) => id === view.configuration?.leader);
  if (isSafe && isLeaderLeaving && allMissingLinks(view).length > 0) {
    return { findings: [trouble("ScaleInWaits", `${waits} ${describeNoSuccessor(view)}`)] };
  }
  const dead = rest.filter((id) => !view.live.has(id));
  const cause =
    fragile.length > 0
      ? describeRepair(view, fragile)
      : `enough of the remaining members are alive and caught up (missing: ${describeMembers(view, dead) || "new members"})`;
  return { findings: [trouble("ScaleInWaits", `${waits} ${cause}`)] };
}

/**
 * Whether fragile members must be replaced or repaired before the scale-in. A store of one or two stops when one of them
 * ends. A larger store must not remove intact members while those that stay lack an intact majority.
 */
function needsRepairsFirst(
  { view, wanted }: Goal,
  target: readonly MemberId[],
  victims: readonly MemberId[],
): boolean {
  if (wanted <= 2) return true;
  const intact = new Set([...view.live].filter((id) => !isFragile(view, id)));
  return victims.some((id) => intact.has(id)) && !hasMajorityOfSize(target, intact, wanted);
}

/** Whether the member is alive, but would not come back after a restart. */
function isFragile(view: View, id: MemberId): boolean {
  const slot = view.slotHolding(id);
  return view.live.has(id) && slot !== undefined && !survivesRestart(slot);
}

function describeRepair(view: View, fragile: readonly MemberId[]): string {
  const withoutVolume = fragile.filter((id) => isDataGoing(view.slotHolding(id)!));
  return withoutVolume.length > 0
    ? `these members have new volumes: ${describeMembers(view, withoutVolume)}`
    : `these members may write to their data directories: ${describeMembers(view, fragile)}`;
}
