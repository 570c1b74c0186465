import { planBootstrap } from "./bootstrap.ts";
import { mayMissEvictions, planBudget } from "./budget.ts";
import { findCertificateProblems } from "./certificate-problems.ts";
import {
  explainCopiedDisks,
  explainOutdatedLeader,
  explainUnreadConflict,
  findOtherProcesses,
  startDisksInConflict,
} from "./copied-disks.ts";
import { planDeletion } from "./deletion.ts";
import { findDiskShortages, findFullStore } from "./full-store.ts";
import { latchAndAct, resolveLatch } from "./latch.ts";
import { planLeaderlessRestart } from "./leaderless-restart.ts";
import {
  describeMembers,
  type Goal,
  handoversInVain,
  isHandoverGivenUp,
  planLearners,
} from "./membership.ts";
import { findMissingLinks } from "./missing-links.ts";
import type { PlanInput } from "./observation.ts";
import {
  findingOf,
  isBlocked,
  isBudgetBlocked,
  OBSTACLE_POLL_SECONDS,
  obstacleEvents,
  obstaclesOf,
} from "./obstacles.ts";
import { type Finding, mergeOutcomes, type Outcome, type Proposal, progress, trouble } from "./outcome.ts";
import { planLostMajority } from "./recovery.ts";
import { planReplace } from "./replace.ts";
import { planIdleRestarts, planRollingChange } from "./rolling-change.ts";
import { planScaleIn } from "./scale-in.ts";
import { type Growth, planGrowth } from "./scale-out.ts";
import { planPromotion } from "./scale-out-promotion.ts";
import { planWithSilentLeader } from "./silent-leader.ts";
import {
  planHopeless,
  planKnownProcesses,
  planLeftoverClaims,
  planResets,
  planStarts,
  planStops,
} from "./slots.ts";
import { findSharedNode } from "./spread.ts";
import { findStalledWrites } from "./stalled-writes.ts";
import { planStartedRecovery } from "./started-recovery.ts";
import type { Step } from "./step.ts";
import { explainTwoClusters, findForeignClaims } from "./two-clusters.ts";
import { findUnreportedNodes } from "./unreported-nodes.ts";
import { findUnusableDirectories } from "./unusable-directories.ts";
import { clusterIdsOf, type View, viewFromInput } from "./view.ts";

export interface Plan {
  /** In order. The platform stops at the first failure. At most one step is disruptive. */
  readonly steps: readonly Step[];
  /** Reasons why the store differs from the spec. The conditions are derived from them. */
  readonly findings: readonly Finding[];
  /** The longest time until the next reconcile. */
  readonly requeueAfterSeconds: number;
}

const IDLE_SECONDS = 20;
const WATCHED_SECONDS = 10;
const BUSY_SECONDS = 2;

/** The next safe steps from the observed state to the wanted one. Pure: time is an argument. */
export function plan(input: PlanInput): Plan {
  const view = viewFromInput(input);
  const outcome = mergeOutcomes([planAll(view), input.deleting ? {} : findMissingLinks(view)]);
  const standing = input.deleting
    ? []
    : [
        ...findUnusableDirectories(view),
        ...findFullStore(view),
        ...findStalledWrites(view),
        ...findUnreportedNodes(view),
        ...findForeignClaims(view),
        ...findOtherProcesses(view),
        ...(input.findings ?? []),
        ...findCertificateProblems(view),
        // The first trouble becomes the reason of `Degraded`. Shortages come last, because they don't delay requests.
        ...findDiskShortages(view),
      ];
  const findings = [...(outcome.findings ?? []), ...standing];
  const steps = possibleSteps(input, [
    ...withoutRepeats(outcome.steps ?? []),
    ...warningEvents(input, findings),
  ]);
  const obstacles = obstaclesOf(input).map(findingOf);
  // Obstacles are polled: no event reports that they are gone.
  const isWaiting =
    isBlocked(input) ||
    (obstacles.length > 0 && steps.length === 0 && findings.every(({ level }) => level !== "progress"));
  return {
    steps: [...obstacleEvents(input), ...corrections(input), ...steps],
    findings: isBlocked(input) ? [...obstacles, ...findings] : [...findings, ...obstacles],
    requeueAfterSeconds: isWaiting ? OBSTACLE_POLL_SECONDS : requeueAfter(input, outcome),
  };
}

function possibleSteps(input: PlanInput, steps: readonly Step[]): readonly Step[] {
  if (isBlocked(input)) return [];
  return isBudgetBlocked(input) ? steps.filter(({ kind }) => kind !== "setBudget") : steps;
}

function corrections({ drift = [] }: PlanInput): readonly Step[] {
  return drift.map((object) => ({
    kind: "correctObject",
    object,
    reason: `${object} differs from the spec`,
  }));
}

function planAll(view: View): Outcome {
  const { input } = view;
  if (input.deleting) return planDeletion(view);
  const { recovery } = input.status;
  const conflicts = findConflicts(view);
  const unread = explainUnreadConflict(view);
  const always = mergeOutcomes([firstTemplate(input), planIdleRestarts(view), planHopeless(view)]);
  if (conflicts.length > 0 && recovery?.startedTime === undefined) {
    // The documented commands to stop a store wait for the reason Paused.
    if (input.spec.paused) return { findings: [...conflicts, explainPause(input, "nothing is changed")] };
    // A silent replica may need a corrected template or another node before its disk can be read.
    const repairs = unread.length > 0 ? (always.steps ?? []) : [];
    return { steps: [...repairs, ...startDisksInConflict(view)], findings: conflicts };
  }
  if (input.spec.paused) return mergeOutcomes([planPaused(view), { findings: unread }]);
  if (recovery?.startedTime !== undefined)
    return mergeOutcomes([always, planStartedRecovery(view, recovery)]);
  if (unread.length > 0) return mergeOutcomes([always, planKnownProcesses(view), { findings: unread }]);
  if (input.status.clusterId === undefined) return mergeOutcomes([always, planBootstrap(view)]);
  if (!view.settled) return mergeOutcomes([always, planUnsettled(view)]);
  if (view.configuration?.isLeaderSilent === true) return mergeOutcomes([always, planWithSilentLeader(view)]);
  return mergeOutcomes([always, planSettled(view)]);
}

/** Disks that contradict each other. Only a person can tell which of them have the wanted data. */
function findConflicts(view: View): readonly Finding[] {
  const clusterIds = clusterIdsOf(view.input);
  if (clusterIds.length > 1) return [explainTwoClusters(view, clusterIds)];
  return [...explainCopiedDisks(view), ...explainOutdatedLeader(view)];
}

/**
 * Keeps the budget for drains up to date: a pod that was replaced meanwhile has no mark and would not count as a
 * voter.
 */
function planPaused(view: View): Outcome {
  return {
    steps: view.input.status.clusterId === undefined ? [] : planBudget(view),
    findings: [explainPause(view.input, "only the disruption budget is updated")],
  };
}

function explainPause({ findings = [] }: PlanInput, effect: string): Finding {
  // The operator also pauses a store if an older CustomResourceDefinition hides fields of its spec.
  const isDefinitionOld = findings.some(({ reason }) => reason === "OldDefinition");
  return progress("Paused", `${isDefinitionOld ? "the store is paused" : "spec.paused is set"}: ${effect}`);
}

function firstTemplate({ template }: PlanInput): Outcome {
  if (template.current !== undefined) return {};
  return {
    steps: [{ kind: "setTemplate", hash: template.wanted, reason: "template of the first processes" }],
  };
}

/**
 * No member answers with a majority behind it, or a change of members is being committed: only harmless steps are
 * planned.
 */
function planUnsettled(view: View): Outcome {
  const known: Outcome = { steps: planKnownProcesses(view).steps ?? [] };
  const budget: Outcome = { steps: planBudget(view) };
  if (view.configuration !== undefined) {
    const findings = [progress("ChangingMembers", "a change of members is being committed")];
    return mergeOutcomes([known, budget, { findings }]);
  }
  const message = "no member answered with a majority: the members are not changed until one does";
  const findings = [trouble("NotObserved", message)];
  // The budget is last, so that its failure can't stop the steps that bring a majority back.
  return mergeOutcomes([known, planLeaderlessRestart(view), planLostMajority(view), budget, { findings }]);
}

function planSettled(view: View): Outcome {
  const growth = planGrowth(view);
  const goal: Goal = { view, wanted: growth.wanted };
  const harmless = mergeOutcomes([planStarts(goal), planResets(goal)]);
  const learners = planLearners(goal);
  const choice = choose(goal, growth);
  const { change } = view.input.status;
  const { proposal } = choice;
  // A restart has to fit into the budget. The larger budget for a later change of voters would not allow it.
  const isRestart = (change ?? proposal?.latch)?.kind === "Restart";
  const budget = planBudget(view, proposal, isRestart ? undefined : goal.wanted);
  const disruption = planDisruption(view, learners.steps ?? [], choice, budget);
  const { findings, wakeAt } = mergeOutcomes([growth, learners, choice, harmless]);
  const waiting = disruption.length === 0 && proposal !== undefined ? explainWait(view, proposal) : [];
  return {
    steps: [...(growth.steps ?? []), ...budget, ...(harmless.steps ?? []), ...disruption],
    findings: [...(findings ?? []), ...waiting, ...explainHandovers(view, choice), ...findSharedNode(view)],
    wakeAt,
  };
}

/** Reports that the next step waits for the latched one, or for an eviction. */
function explainWait({ input }: View, { latch }: Proposal): readonly Finding[] {
  const { change } = input.status;
  if (change === undefined) {
    const waits = latch?.voters !== undefined && input.budget?.isEvicting === true;
    return waits
      ? [progress(latch.kind, "waiting up to two minutes for a granted eviction to take effect")]
      : [];
  }
  const message = `the next step waits for the effect of the last one: ${change.reason}`;
  return [progress(change.kind, message)];
}

/** Reports that a step waits for another leader, and that the present one does not hand over. */
function explainHandovers(view: View, { proposal }: Outcome): readonly Finding[] {
  const tried = handoversInVain(view);
  if (proposal === undefined || tried.length < 2) return [];
  const targets = [...new Set(tried.map(({ to }) => to))];
  const next = isHandoverGivenUp(view) ? "the plan continues without that" : "the next member is tried";
  const message = `the leader did not hand over to ${describeMembers(view, targets)} in ${tried.length} attempts; ${next}`;
  return [trouble("LeadershipStays", message)];
}

/** Disruptive planners in order of priority. The first proposal is taken. */
function choose(goal: Goal, growth: Growth): Outcome {
  // Only a rolling change has steps beside its proposal: it sets the template first.
  return mergeOutcomes([
    planReplace(goal),
    // Before the promotion, because a scale-in promotes learners in the same joint change.
    planScaleIn(goal),
    planPromotion(goal, growth.record?.from ?? goal.wanted),
    planStops(goal),
    planLeftoverClaims(goal, growth.record),
    planRollingChange(goal),
  ]);
}

/**
 * Resolves the latched step, changes learners or takes one disruptive step. Only one of them, because all expect the
 * present configuration index.
 */
function planDisruption(
  view: View,
  learners: readonly Step[],
  { proposal, steps = [] }: Outcome,
  budget: readonly Step[],
): readonly Step[] {
  const { change } = view.input.status;
  const waits = proposal?.latch?.voters !== undefined && mayMissEvictions(view, budget);
  if (change !== undefined) {
    const resolved = resolveLatch(view, change, proposal);
    return waits ? resolved.filter((step) => !proposal.steps.includes(step)) : resolved;
  }
  if (learners.length > 0) return learners;
  return proposal === undefined || waits ? steps : [...steps, ...latchAndAct(view, proposal)];
}

/** Drops restarts that a replacement repeats later in its own order, and keeps one setTemplate, and one start for each slot. */
function withoutRepeats(steps: readonly Step[]): readonly Step[] {
  return steps.filter((step, at) => {
    if (step.kind === "setTemplate") return steps.findIndex(({ kind }) => kind === step.kind) === at;
    if (step.kind === "startSlot")
      return steps.findIndex((other) => other.kind === step.kind && other.slot === step.slot) === at;
    if (step.kind !== "restartSlot") return true;
    const uid = step.replicaUid;
    return !steps.some((later, i) => i > at && later.kind === step.kind && later.replicaUid === uid);
  });
}

/**
 * One event for each new trouble or notice that no condition reports yet. Conditions show a notice only when there is
 * no progress.
 */
function warningEvents({ status }: PlanInput, findings: readonly Finding[]): readonly Step[] {
  const isBusy = findings.some(({ level }) => level === "progress");
  const finding =
    findings.find(({ level }) => level === "trouble") ??
    (isBusy ? undefined : findings.find(({ level }) => level === "notice"));
  const conditions = status.conditions ?? [];
  const isUnavailable = conditions.some(({ type, status }) => type === "Available" && status !== "True");
  const isKnown =
    conditions.some(({ type, reason }) => type === "Degraded" && reason === finding?.reason) ||
    (finding?.reason === "NotObserved" && isUnavailable);
  if (finding === undefined || isKnown) return [];
  return [{ kind: "event", type: "Warning", eventReason: finding.reason, reason: finding.message }];
}

function requeueAfter({ now, slots, status, ...input }: PlanInput, outcome: Outcome): number {
  const isBusy =
    (outcome.steps ?? []).length > 0 ||
    status.change !== undefined ||
    (outcome.findings ?? []).some(({ level }) => level === "progress") ||
    (input.findings ?? []).some(({ isBrief }) => isBrief === true);
  const isWatched =
    (outcome.findings ?? []).some(({ level }) => level === "trouble") ||
    slots.some(({ replica }) => replica !== undefined && !replica.ready);
  const due = outcome.wakeAt === undefined ? Number.POSITIVE_INFINITY : (outcome.wakeAt - now) / 1_000;
  const longest = isBusy ? BUSY_SECONDS : isWatched ? WATCHED_SECONDS : IDLE_SECONDS;
  const isObstructed = !input.deleting && (input.obstacles ?? []).length > 0;
  const atMost = isObstructed ? Math.min(OBSTACLE_POLL_SECONDS, longest) : longest;
  return Math.max(1, Math.min(atMost, Math.ceil(due)));
}
