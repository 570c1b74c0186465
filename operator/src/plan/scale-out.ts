import { millisecondsFromTimestamp, timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import type { ScaleOutStatus } from "../api/v1alpha1/types.ts";
import type { Slot } from "./observation.ts";
import { type Outcome, progress, trouble } from "./outcome.ts";
import { hasLastingCopy, highestVoterSlot, isConfigured, orderedSlots, type View } from "./view.ts";

const RETRY_AFTER_SECONDS = 600;
const RETRY_AT_MOST_SECONDS = 24 * 3_600;

/** The number of slots that should have a voter now, and the state of the scale-out. */
export interface Growth extends Outcome {
  /** spec.replicas, or the number that was reached before a scale-out that has been given up. */
  readonly wanted: number;
  /** The record after `steps` are done. */
  readonly record: ScaleOutStatus | undefined;
}

/**
 * Decides what to do about a scale-out: begin it, continue it, or give it up and try again later. Slots that have had a
 * voter before get another one without a scale-out.
 */
export function planGrowth(view: View): Growth {
  return keepPossibleVoters(view, chooseGrowth(view));
}

function chooseGrowth(view: View): Growth {
  const { status, spec } = view.input;
  const reached = Math.max(status.settledReplicas ?? 0, highestVoterSlot(view) + 1);
  if (spec.replicas <= reached) return planLeftovers(view, reached);
  const { scaleOut } = status;
  const isSame = scaleOut?.generation === view.input.generation && scaleOut.from === reached;
  return isSame ? continueGrowth(view, scaleOut) : beginGrowth(view, reached, 0);
}

function beginGrowth(view: View, reached: number, givenUp: number): Growth {
  const { now, generation, spec } = view.input;
  const record: ScaleOutStatus = {
    generation,
    target: spec.replicas,
    from: reached,
    startedTime: timestampFromMilliseconds(now),
    givenUp,
    keptClaims: claimsToKeep(view, reached),
  };
  const reason = `scale out from ${reached} to ${spec.replicas} replicas`;
  return {
    wanted: spec.replicas,
    record,
    steps: [{ kind: "recordScaleOut", scaleOut: record, reason }],
    findings: [progress("ScalingOut", reason)],
    wakeAt: now + spec.catchUpDeadlineSeconds * 1_000,
  };
}

function continueGrowth(view: View, record: ScaleOutStatus): Growth {
  const { now, spec, status } = view.input;
  const retryAt = millisecondsFromTimestamp(record.retryTime);
  if (retryAt !== undefined) {
    if (now >= retryAt) return beginGrowth(view, record.from, record.givenUp);
    const message = `the scale-out to ${record.target} replicas was given up, since new members did not catch up and connect to the voters in time. It is retried at ${record.retryTime}, or when spec is edited`;
    const findings = [trouble("ScaleOutGivenUp", message)];
    return { wanted: record.from, record, findings, wakeAt: retryAt };
  }
  const deadline =
    (millisecondsFromTimestamp(record.startedTime) ?? now) + spec.catchUpDeadlineSeconds * 1_000;
  const isLate = now >= deadline;
  // A new store keeps its learners, which have the only other copies of its data.
  // So does a store whose voters run on deleted volumes: only the copies of its learners would outlive their pods.
  const needsLearners =
    status.settledReplicas === undefined || (view.learners.length > 0 && !hasLastingCopy(view));
  if (isLate && !needsLearners) return giveUp(view, record);
  const message = `scale out from ${record.from} to ${record.target} replicas`;
  return {
    wanted: spec.replicas,
    record,
    findings: [progress("ScalingOut", message)],
    ...(isLate ? {} : { wakeAt: deadline }),
  };
}

function giveUp(view: View, record: ScaleOutStatus): Growth {
  const { now, spec } = view.input;
  const delaySeconds = Math.min(RETRY_AT_MOST_SECONDS, RETRY_AFTER_SECONDS * 2 ** record.givenUp);
  const retryTime = timestampFromMilliseconds(now + delaySeconds * 1_000);
  const scaleOut = { ...record, givenUp: record.givenUp + 1, retryTime };
  const reason = `new members did not catch up and connect to the voters within ${spec.catchUpDeadlineSeconds} s and are removed. The scale-out is retried in ${delaySeconds} s, or when spec is edited`;
  return {
    wanted: record.from,
    record: scaleOut,
    steps: [
      { kind: "recordScaleOut", scaleOut, reason },
      { kind: "event", type: "Warning", eventReason: "ScaleOutGivenUp", reason },
    ],
    findings: [trouble("ScaleOutGivenUp", reason)],
    wakeAt: now + delaySeconds * 1_000,
  };
}

/**
 * Called when no scale-out is wanted. After one was given up, its record stays until the processes and volumes that it made
 * are gone.
 */
function planLeftovers(view: View, reached: number): Growth {
  const { spec, status } = view.input;
  const { scaleOut } = status;
  if (scaleOut === undefined) return { wanted: spec.replicas, record: undefined };
  const isLeft = (slot: Slot): boolean =>
    slot.index >= reached && (slot.replica !== undefined || slot.kept || isMadeClaim(view, scaleOut, slot));
  if (!orderedSlots(view).some(isLeft)) {
    const reason = "the scale-out has ended, and nothing is left to clean up";
    return {
      wanted: spec.replicas,
      record: undefined,
      steps: [{ kind: "recordScaleOut", scaleOut: undefined, reason }],
    };
  }
  if (scaleOut.from === reached) return { wanted: spec.replicas, record: scaleOut };
  const record = { ...scaleOut, from: reached, keptClaims: claimsToKeep(view, reached) };
  const reason = `${reached} replicas were reached, whose claims are kept from now on`;
  return {
    wanted: spec.replicas,
    record,
    steps: [{ kind: "recordScaleOut", scaleOut: record, reason }],
  };
}

/**
 * Keeps the claims of members whose promotion is latched and that someone else has removed since. They may have had a
 * vote in between, and the claim of a former voter is deleted only if the policy says so.
 */
function keepPossibleVoters(view: View, growth: Growth): Growth {
  const claims = (view.input.status.change?.voters ?? [])
    .filter((id) => !isConfigured(view, id))
    .flatMap((id) => view.slotHolding(id) ?? [])
    .filter((slot) => isMadeClaim(view, growth.record, slot))
    .flatMap(({ claim }) => claim?.uid ?? []);
  if (growth.record === undefined || claims.length === 0) return growth;
  const record = { ...growth.record, keptClaims: [...growth.record.keptClaims, ...claims] };
  const reason = "a new member may have had a vote before it was removed, so its claim is kept";
  const steps = [...(growth.steps ?? []), { kind: "recordScaleOut", scaleOut: record, reason } as const];
  return { ...growth, record, steps };
}

/**
 * Whether the slot's claim was made for a newcomer that never had a vote. False if one of the older claims is gone: that
 * claim may have been restored with its data and a new UID.
 */
export function isMadeClaim({ input }: View, record: ScaleOutStatus | undefined, slot: Slot): boolean {
  if (record === undefined || slot.claim === undefined || slot.index < record.from) return false;
  const present = input.slots.map(({ claim }) => claim?.uid);
  if (record.keptClaims.some((uid) => !present.includes(uid))) return false;
  return !record.keptClaims.includes(slot.claim.uid);
}

/**
 * The claims in slot `from` and above that existed before the scale-out. They are kept if the scale-out is given up. The
 * claim of a blank disk is left out, unless it was recorded before: a reset has then set older data aside on that disk.
 */
function claimsToKeep(view: View, from: number): readonly string[] {
  const recorded = view.input.status.scaleOut?.keptClaims ?? [];
  return orderedSlots(view)
    .filter(({ index }) => index >= from)
    .filter(({ report, claim }) => report.kind !== "blank" || recorded.includes(claim?.uid ?? ""))
    .filter((slot) => !isMadeClaim(view, view.input.status.scaleOut, slot))
    .flatMap(({ claim }) => (claim === undefined ? [] : [claim.uid]));
}
