import type { WriteOperation } from "../apply/operation.ts";
import type { RuntimeLimits } from "./limits.ts";

/** Writes of these lanes may pass a backlog of other writes, in this order. */
export const PASSING_LANES = ["lease", "small"] as const;

export type WriteLane = (typeof PASSING_LANES)[number] | "main";

/**
 * A follower forwards the writes of many callers in one call. If one of them is a renewal, the call shares the lane of
 * expiries, so that no expiry passes it. A call with several small writes is small too.
 */
export function laneOf(
  operations: readonly WriteOperation[],
  sizeBytes: number,
  limits: Pick<RuntimeLimits, "smallWriteMaxBytes" | "passingTargetBytes">,
): WriteLane {
  if (operations.some(({ type }) => type === "lease-renew" || type === "expire")) return "lease";
  const smallBytes = Math.min(operations.length * limits.smallWriteMaxBytes, limits.passingTargetBytes);
  return sizeBytes <= smallBytes ? "small" : "main";
}
