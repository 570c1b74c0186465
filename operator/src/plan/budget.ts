import type { MemberId } from "../api/v1alpha1/types.ts";
import { lossesWithSuccessor } from "./missing-links.ts";
import type { Budget, Replica } from "./observation.ts";
import type { Proposal } from "./outcome.ts";
import { majority } from "./quorum-guard.ts";
import { listSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import { recordedVoters, reportedId, survivesRestart, type View } from "./view.ts";

/**
 * Plans how many of the marked voters must keep running during evictions. During a change of members, the voters of the
 * old and of the new configuration are marked. Only as many of them may be evicted as the smaller configuration can
 * lose, because all evicted ones may belong to it. For {0, 1, 2, 3, 4} → {0, 1, 2} that is one. Two, as a majority of
 * five would allow, could be 0 and 1, and {0, 1, 2} would lose its majority.
 *
 * The number rises before a change. It falls only when one configuration is in force, there are no learners to promote,
 * and no latched change may still arrive.
 *
 * Missing connections between voters raise the number, too, because a budget can't protect the leader alone. The operator's own
 * restarts are exempt: they spare a leader without a successor, and the new template may bring the connections back.
 * @param wanted number of voters to prepare for; undefined if the next step is an eviction, which a larger budget would
 * refuse
 */
export function planBudget(view: View, proposal?: Proposal, wanted?: number): readonly Step[] {
  const { configuration } = view;
  if (configuration === undefined) return planUnobservedBudget(view);
  const { budget, status } = view.input;
  const now = configuration.members.filter(({ kind }) => kind !== "learner").map(({ id }) => id);
  const targets = [status.change?.voters, proposal?.latch?.voters].flatMap((voters) =>
    voters === undefined ? [] : [voters],
  );
  const all = [...new Set([now, ...targets].flat())];
  const isRestart = (status.change ?? proposal?.latch)?.kind === "Restart";
  // No eviction in a joint configuration: members don't report whether an incoming voter is an outgoing one, too.
  const mayGo = configuration.joint
    ? 0
    : Math.min(
        isRestart ? Number.POSITIVE_INFINITY : lossesWithSuccessor(view),
        ...[now.length, wanted ?? now.length, ...targets.map(({ length }) => length)].map((voters) =>
          bearable(view, voters),
        ),
      );
  const needed = all.length - mayGo;
  const isHeld = !view.settled || (wanted !== undefined && view.learners.length > 0);
  const minAvailable = isHeld ? Math.max(needed, budget?.minAvailable ?? 0) : needed;
  const voters = all
    .filter((id) => isThere(view, id))
    .flatMap((id) => view.slotOf(id) ?? [])
    .sort((a, b) => a - b);
  const isMarked = budget !== undefined && sameMarks(view, voters, budget.voters);
  if (budget?.minAvailable === minAvailable && isMarked) return [];
  return [{ kind: "setBudget", minAvailable, voters, reason: budgetReason({ minAvailable, voters }) }];
}

/**
 * Whether the observation may lack evictions that the planned budget would refuse. This is possible if the plan raises
 * the number or adds a mark, or if a granted eviction has not yet taken effect. A change of voters then waits for a
 * later observation (E18).
 */
export function mayMissEvictions(view: View, planned: readonly Step[]): boolean {
  const { obstacles, budget } = view.input;
  // A budget is impossible while its name is taken, so nothing waits for one.
  if (obstacles?.some(({ blocks, isPassing }) => blocks === "budget" && !isPassing)) return false;
  const isStricter = (step: Step): boolean =>
    step.kind === "setBudget" &&
    (step.minAvailable > (budget?.minAvailable ?? 0) || step.voters.some((slot) => lacksMark(view, slot)));
  return budget?.isEvicting === true || planned.some(isStricter);
}

/**
 * If no member reports a configuration, the budget only becomes stricter. New processes of the recorded voters are
 * marked, and the number rises to a majority when a voter could not start again.
 */
function planUnobservedBudget(view: View): readonly Step[] {
  const { budget, slots, status } = view.input;
  if (budget === undefined) return [];
  const recorded = recordedVoters(view).map(({ id }) => id);
  const unmarked = slots
    .filter(({ report }) => report.kind === "member" && recorded.includes(report.memberId))
    .map(({ index }) => index)
    .filter((slot) => lacksMark(view, slot));
  const voters = [...budget.voters, ...unmarked].sort((a, b) => a - b);
  // A latched change may have removed recorded voters, whose marks must not allow further evictions.
  const mayMarkRemoved = unmarked.length > 0 && status.change?.voters !== undefined;
  const minAvailable = Math.max(
    budget.minAvailable,
    allComeBack(view, voters) ? 0 : majority(voters.length),
    mayMarkRemoved ? voters.length : 0,
  );
  if (minAvailable === budget.minAvailable && unmarked.length === 0) return [];
  return [{ kind: "setBudget", minAvailable, voters, reason: budgetReason({ minAvailable, voters }) }];
}

/** A process that is ending gets no mark. */
function lacksMark(view: View, slot: number): boolean {
  return view.slot(slot)?.replica?.deleting === false && view.input.budget?.voters.includes(slot) !== true;
}

/** The number can exceed the marked voters, because it also counts voters that have lost their slots. */
function budgetReason({ minAvailable, voters }: Budget): string {
  if (minAvailable > voters.length) return "no voter may be evicted for now";
  return `evictions must leave ${minAvailable} of the voters in ${listSlots(voters)}`;
}

/**
 * Decides like the Eviction API with the policy `IfHealthyBudget`: any voter may be evicted while enough others are
 * ready.
 * @param isReady whether the process in a slot is ready and not being ended
 */
export function allowsEviction(
  { minAvailable, voters }: Budget,
  victim: number,
  isReady: (slot: number) => boolean,
): boolean {
  if (!voters.includes(victim)) return true;
  return voters.filter((slot) => slot !== victim && isReady(slot)).length >= minAvailable;
}

/**
 * How to end a process when the other voters are a majority without it. One that is not ready is deleted, because its
 * eviction would be refused while too few others are ready.
 */
export function howToEnd({ ready }: Replica): "evict" | "delete" {
  return ready ? "evict" : "delete";
}

/**
 * Whether the slot of the voter still has its disk. A newcomer there has no vote, and must not be marked as a voter. A
 * replica that does not answer the operator counts as the voter if the voter is live, or if it is marked already and
 * no learner is in its slot. A learner is marked shortly before its promotion.
 */
function isThere(view: View, id: MemberId): boolean {
  if (view.live.has(id)) return true;
  const index = view.slotOf(id) ?? -1;
  const reported = reportedId(view.slot(index));
  if (reported !== undefined) return reported === id;
  const isReplaced = view.learners.some((learner) => learner.id !== id && view.slotOf(learner.id) === index);
  return !isReplaced && view.input.budget?.voters.includes(index) === true;
}

/** Marks are labels of replicas, so slots without a replica are ignored. */
function sameMarks(view: View, wanted: readonly number[], marked: readonly number[]): boolean {
  return view.input.slots
    .filter(({ replica }) => replica !== undefined)
    .every(({ index }) => wanted.includes(index) === marked.includes(index));
}

/**
 * How many voters may be evicted at once. Each eviction interrupts a store of one or two voters, so there it is allowed
 * only by `spec.drains.mayInterruptService`, and only if every voter can start again.
 */
function bearable(view: View, voters: number): number {
  if (voters > 2) return voters - majority(voters);
  const slots = view.voters.flatMap(({ id }) => view.slotOf(id) ?? []);
  return view.input.spec.drainsMayInterruptService && allComeBack(view, slots) ? 1 : 0;
}

function allComeBack(view: View, slots: readonly number[]): boolean {
  return slots.every((index) => {
    const slot = view.slot(index);
    return slot === undefined || survivesRestart(slot);
  });
}
