import { planBudget } from "./budget.ts";
import { latchAndAct, resolveLatch } from "./latch.ts";
import { describeSlot } from "./membership.ts";
import { type Finding, type Outcome, progress, trouble } from "./outcome.ts";
import { planRollingChange } from "./rolling-change.ts";
import { planGrowth } from "./scale-out.ts";
import { planKnownProcesses } from "./slots.ts";
import type { Step } from "./step.ts";
import { counted, type View } from "./view.ts";

/** A leader that has just been elected or started answers at the next reconcile. */
const SILENT_GRACE_SECONDS = 10;

/**
 * The operator reaches the followers but not their leader. Members can't be changed without it, and only the leader
 * knows which ones are lost. Processes are kept and replaced as usual.
 */
export function planWithSilentLeader(view: View): Outcome {
  const { input, configuration } = view;
  const always: readonly Step[] = [...(planKnownProcesses(view).steps ?? []), ...planBudget(view)];
  const leader = configuration?.members.find(({ id }) => id === configuration.leader);
  const report = view.slotHolding(leader?.id ?? "")?.report;
  const since = report?.kind === "silent" ? report.since : input.now;
  const roll = planRollingChange({ view, wanted: planGrowth(view).wanted });
  const unfinished = [...findWaitingChange(view), ...(roll.findings ?? [])];
  // Without these findings the store would be `Settled`, which ends a script's wait for the change.
  if (input.now - since < SILENT_GRACE_SECONDS * 1_000) return { steps: always, findings: unfinished };
  const where = describeSlot(view.slotOf(leader?.id ?? ""));
  const message = `the operator can't reach the leader, ${leader?.name} in ${where}, but its followers can. Members are not changed until it can`;
  return {
    steps: [...always, ...(roll.steps ?? []), ...disruption(view, roll)],
    findings: [...unfinished, trouble("LeaderUnreachable", message)],
  };
}

function findWaitingChange({ input, voters, learners }: View): readonly Finding[] {
  const { replicas } = input.spec;
  if (replicas === voters.length && learners.length === 0) return [];
  const change =
    replicas === voters.length
      ? `the promotion or removal of ${counted(learners.length, "learner")}`
      : `the change to ${counted(replicas, "replica")}`;
  return [progress("ChangingMembers", `${change} waits for the leader`)];
}

/** Of the latched steps, only a restart is possible without the leader. Other latches are kept or cleared. */
function disruption(view: View, { proposal }: Outcome): readonly Step[] {
  const { change } = view.input.status;
  if (change === undefined) return proposal === undefined ? [] : latchAndAct(view, proposal);
  const steps = resolveLatch(view, change, proposal);
  return change.kind === "Restart" ? steps : steps.filter(({ kind }) => kind === "clearLatch");
}
