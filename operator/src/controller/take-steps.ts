import { isKubeError, KubeError } from "../kube/kube-error.ts";
import type { Plan } from "../plan/plan.ts";
import type { Step } from "../plan/step.ts";
import { act } from "../platform/kubernetes/act.ts";
import type { ActContext } from "../platform/kubernetes/act-context.ts";
import type { ReconcilerParts } from "./reconciler-parts.ts";
import { isExpected, refusalFrom } from "./refusal.ts";
import { isChangeRefused } from "./refused-change.ts";
import { stepEvent } from "./step-event.ts";
import type { StoreMemory } from "./store-memories.ts";
import { nameOf } from "./store-memories.ts";

/**
 * Corrects objects first, all at once: a refusal concerns one object alone. The other steps follow in order, and end
 * at the first failure, since later steps were planned on the success of earlier ones. Returns why not all were
 * taken, a lasting refusal first.
 */
export async function takeSteps(
  parts: ReconcilerParts,
  memory: StoreMemory,
  { steps }: Plan,
  context: ActContext,
): Promise<Error | undefined> {
  const before = memory.steps;
  const taken = new Set<string>();
  memory.steps = taken;
  const isCorrection = ({ kind }: Step): boolean => kind === "correctObject";
  const corrections = await Promise.allSettled(
    steps.filter(isCorrection).map((step) => takeStep(parts, step, context, before)),
  );
  const failures = corrections.flatMap((result) => {
    if (result.status === "rejected") throw result.reason;
    return result.value ?? [];
  });
  const end = failures.find((failure) => !concernsOneObject(failure));
  if (end !== undefined) return end;
  for (const step of steps.filter((one) => !isCorrection(one))) {
    const failure = await takeStep(parts, step, context, before);
    memory.isChangeRefused = isChangeRefused(memory.isChangeRefused, step, failure);
    if (failure !== undefined) {
      return [...failures, failure].find((one) => refusalFrom(one) !== undefined) ?? failure;
    }
    taken.add(describe(step));
  }
  return failures.find((failure) => refusalFrom(failure) !== undefined) ?? failures[0];
}

/** @param before steps of the last reconcile, which are not reported again */
async function takeStep(
  { log, stepTaken }: ReconcilerParts,
  step: Step,
  context: ActContext,
  before: ReadonlySet<string>,
): Promise<Error | undefined> {
  const { store } = context;
  const fields = { store: nameOf(store), step: step.kind, reason: step.reason };
  try {
    await act(step, context);
  } catch (error) {
    stepTaken(store, step, false);
    if (!isExpected(error)) throw error;
    log.record("step.refused", { ...fields, why: error.message });
    return error;
  }
  stepTaken(store, step, true);
  if (step.kind === "event" || step.kind === "correctObject" || before.has(describe(step))) return undefined;
  const event = stepEvent(step);
  // Events are for people: nothing waits for them.
  if (event !== undefined) void context.event(event);
  log.record("step.taken", fields);
  return undefined;
}

function describe({ kind, reason }: Step): string {
  return `${kind} ${reason}`;
}

/**
 * Whether the steps for members can go on. A conflict shows that the observation is outdated, and in a terminating
 * namespace nothing can be created.
 */
function concernsOneObject(failure: Error): boolean {
  const isOver = isKubeError(failure, "conflict") || isKubeError(failure, "namespace-terminating");
  return failure instanceof KubeError && !isOver;
}
