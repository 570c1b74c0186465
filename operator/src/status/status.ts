import { millisecondsFromTimestamp, timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import type { Condition, ReplicatedStoreStatus, Timestamp } from "../api/v1alpha1/types.ts";
import { diskConflictOf } from "../plan/copied-disks.ts";
import type { PlanInput } from "../plan/observation.ts";
import type { Plan } from "../plan/plan.ts";
import { proposeRecovery } from "../plan/recovery.ts";
import { isDue } from "../plan/rolling-change.ts";
import { foreignSlotsOf } from "../plan/two-clusters.ts";
import { type View, viewFromInput } from "../plan/view.ts";
import { conditionsFrom } from "./conditions.ts";
import { isConfigurationDisputed, memberStatuses } from "./members.ts";

const OBSERVED_EVERY_SECONDS = 60;

/**
 * The whole status after a reconcile.
 * @param current the status after the steps of the plan, which wrote the latch, the bootstrap, the cluster id and the
 * scale-out
 */
export function statusFrom(
  input: PlanInput,
  plan: Plan,
  current: ReplicatedStoreStatus,
): ReplicatedStoreStatus {
  const view = viewFromInput(input);
  const conditions = conditionsFrom(view, plan);
  const running = input.slots.filter(({ replica }) => replica !== undefined);
  const ready = running.filter(({ replica }) => replica?.ready === true && !replica.deleting).length;
  const leader = view.configuration?.members.find(({ id }) => id === view.configuration?.leader)?.name;
  const settledReplicas = settledReplicasOf(view) ?? current.settledReplicas;
  const {
    leader: _leader,
    rollingSince: _since,
    foreignSlots: _foreign,
    foreignClaims: _claims,
    diskConflict: _conflict,
    recovery: started,
    ...kept
  } = current;
  const foreignSlots = foreignSlotsOf(view);
  const configurationIndex = configurationIndexOf(view);
  const diskConflict = diskConflictOf(view);
  const recovery = started?.startedTime === undefined ? proposeRecovery(view) : started;
  const rollingSince = rollingSinceOf(view, plan, current);
  const next: ReplicatedStoreStatus = {
    ...kept,
    observedGeneration: input.generation,
    replicas: running.length,
    readyReplicas: ready,
    ready: `${ready}/${input.spec.replicas}`,
    summary: summaryOf(conditions),
    ...(leader === undefined ? {} : { leader }),
    members: memberStatuses(view),
    ...(configurationIndex === undefined ? {} : { configurationIndex }),
    ...(settledReplicas === undefined ? {} : { settledReplicas }),
    ...(rollingSince === undefined ? {} : { rollingSince }),
    ...(recovery === undefined ? {} : { recovery }),
    ...(foreignSlots.length === 0 ? {} : { foreignSlots }),
    ...(diskConflict === undefined ? {} : { diskConflict }),
    conditions,
  };
  return { ...next, lastObservedTime: observedTime(input, current, next) };
}

/** From the first restart of a rolling change until every voter is ready with the wanted template. */
function rollingSinceOf(
  view: View,
  { findings }: Plan,
  current: ReplicatedStoreStatus,
): Timestamp | undefined {
  const { input, voters } = view;
  if (findings.some(({ reason }) => reason === "Rolling")) {
    return current.rollingSince ?? timestampFromMilliseconds(input.now);
  }
  const isWhole =
    input.template.wanted === input.template.current &&
    input.slots.every(({ replica }) => replica === undefined || !isDue(input, replica)) &&
    voters.length > 0 &&
    voters.every(({ id }) => view.slotHolding(id)?.replica?.ready === true);
  return isWhole ? undefined : current.rollingSince;
}

/** undefined: the recorded index stays. Indexes of different clusters can't be compared. */
function configurationIndexOf(view: View): string | undefined {
  const { status } = view.input;
  const isOwn =
    status.clusterId !== undefined &&
    status.recovery?.startedTime === undefined &&
    !isConfigurationDisputed(view);
  return isOwn && view.settled ? view.configuration?.index.toString() : undefined;
}

/** spec.replicas, if each of these slots has a voter and there are no other members. */
function settledReplicasOf(view: View): number | undefined {
  const { replicas } = view.input.spec;
  if (isConfigurationDisputed(view)) return undefined;
  if (!view.settled || view.voters.length !== replicas || view.learners.length > 0) return undefined;
  const isFull = Array.from({ length: replicas }, (_, slot) => slot).every(
    (slot) => view.voterAt(slot) !== undefined,
  );
  return isFull ? replicas : undefined;
}

function summaryOf(conditions: readonly Condition[]): string {
  const [available, progressing, degraded] = conditions;
  if (available?.status === "False") return available.reason;
  for (const condition of [available, degraded]) {
    // Programs of version 0.1.0 know this word.
    if (condition?.status === "Unknown") return "Unknown";
  }
  if (degraded?.status === "True") return degraded.reason;
  if (progressing?.status === "True" || progressing?.reason === "Paused") return progressing.reason;
  return "Healthy";
}

/**
 * The value of `lastObservedTime`. It is updated once a minute, and whenever another field changes. With an outdated CRD it
 * is updated only once a minute: the API server drops new fields, so every status would seem changed, and every write
 * would trigger another reconcile.
 */
function observedTime(
  { now, findings = [] }: PlanInput,
  current: ReplicatedStoreStatus,
  next: ReplicatedStoreStatus,
): string {
  const before = millisecondsFromTimestamp(current.lastObservedTime);
  const isRecent = before !== undefined && now - before < OBSERVED_EVERY_SECONDS * 1_000 && now >= before;
  const isSame = sameContent(current, { ...next, lastObservedTime: current.lastObservedTime });
  const mayDropFields = findings.some(({ reason }) => reason === "OldDefinition");
  return isRecent && (isSame || mayDropFields) ? current.lastObservedTime! : timestampFromMilliseconds(now);
}

/** Compares plain JSON, in any order of fields. */
function sameContent(a: unknown, b: unknown): boolean {
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
  const keys = new Set([...Object.keys(a), ...Object.keys(b)]);
  return [...keys].every((key) =>
    sameContent((a as Record<string, unknown>)[key], (b as Record<string, unknown>)[key]),
  );
}
