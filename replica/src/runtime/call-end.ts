import type { CallOptions } from "./replica-api.ts";

/** The options that can end a read early. */
export type CallEnd = Pick<CallOptions, "deadlineMs" | "caller">;

/**
 * Whether the deadline has passed, or the caller has disconnected. Reads fail with deadline-exceeded in both cases,
 * because a caller that has disconnected receives no error.
 */
export function hasEnded({ deadlineMs, caller }: CallEnd, nowMs: number): boolean {
  return deadlineMs <= nowMs || caller?.isClosed === true;
}
