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
  if (input.now - since < SILENT_GRACE_SECONDS * 1_000) return { steps: always };
  const roll = planRollingChange({ view, wanted: planGrowth(view).wanted });
  const where = describeSlot(view.slotOf(leader?.id ?? ""));
  const message = `the operator can't reach the leader, ${leader?.name} in ${where}, but its followers can. Members are not changed until it can`;
  const { replicas } = input.spec;
  const waiting: readonly Finding[] =
    replicas === view.voters.length
      ? []
      : [progress("ChangingMembers", `the change to ${counted(replicas, "replica")} waits for the leader`)];
  return {
    steps: [...always, ...(roll.steps ?? []), ...disruption(view, roll)],
    findings: [...waiting, ...(roll.findings ?? []), trouble("LeaderUnreachable", message)],
  };
}

/** Of the latched steps, only a restart is possible without the leader. Other latches are kept or cleared. */
function disruption(view: View, { proposal }: Outcome): readonly Step[] {
  const { change } = view.input.status;
  if (change === undefined) return proposal === undefined ? [] : latchAndAct(view, proposal);
  const steps = resolveLatch(view, change, proposal);
  return change.kind === "Restart" ? steps : steps.filter(({ kind }) => kind === "clearLatch");
}
