import type { WriteOperation } from "../apply/operation.ts";
import type { RuntimeLimits } from "./limits.ts";

/** Writes of these lanes may pass a backlog of other writes, in this order. */
export const PASSING_LANES = ["lease", "small"] as const;

export type WriteLane = (typeof PASSING_LANES)[number] | "main";

/**
 * An expiry shares the lane of renewals, so that it can't pass a renewal that arrived in time. A call with several small
 * writes is small too, because a follower forwards the writes of many callers in one call.
 */
export function laneOf(
  operations: readonly WriteOperation[],
  sizeBytes: number,
  limits: Pick<RuntimeLimits, "smallWriteMaxBytes" | "passingTargetBytes">,
): WriteLane {
  if (operations.every(({ type }) => type === "lease-renew" || type === "expire")) return "lease";
  const smallBytes = Math.min(operations.length * limits.smallWriteMaxBytes, limits.passingTargetBytes);
  return sizeBytes <= smallBytes ? "small" : "main";
}
