import { shortened } from "@rstore/proto/words/shortened";
import type { Condition, ConditionType, ReplicatedStoreStatus } from "../api/v1alpha1/types.ts";
import { transitionTime } from "./conditions.ts";

const types: readonly ConditionType[] = ["Available", "Progressing", "Degraded"];
const beginning = "the store could not be observed: ";
const messageMaxCharacters = 1_024;

interface Failure {
  readonly generation: number;
  readonly nowMs: number;
  /** The error that prevented the observation. */
  readonly why: string;
}

/**
 * The status when a store could not be observed: its conditions become Unknown, and `lastObservedTime` stays. Written
 * once, since each write starts another reconcile, whose error may have another text.
 */
export function notObservedStatus(
  current: ReplicatedStoreStatus,
  { generation, nowMs, why }: Failure,
): ReplicatedStoreStatus {
  const told = (type: ConditionType) => current.conditions?.find((condition) => condition.type === type);
  const isTold = types.every((type) => {
    const condition = told(type);
    return condition?.observedGeneration === generation && condition.message.startsWith(beginning);
  });
  if (isTold) return current;
  const conditions = types.map((type): Condition => {
    const before = told(type);
    return {
      type,
      status: "Unknown",
      reason: "NotObserved",
      message: shortened(`${beginning}${why}`, messageMaxCharacters),
      observedGeneration: generation,
      lastTransitionTime: transitionTime(before, "Unknown", nowMs),
    };
  });
  return { ...current, summary: "Unknown", conditions };
}
