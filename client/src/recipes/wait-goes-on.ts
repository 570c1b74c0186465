import { type Reason, RstoreError } from "../errors.ts";
import { passes } from "../retry.ts";

/** The store has lost what the attempt began with, after a long outage or because it is a new cluster. */
const outdated: ReadonlySet<Reason> = new Set<Reason>([
  "session-not-found",
  "lease-not-found",
  "future-revision",
]);

/**
 * Whether a wait for a turn or a job begins again after this error. An unknown outcome does no harm, because each
 * attempt writes only keys of its own lease, and revokes that lease.
 */
export function waitGoesOn(error: unknown): error is RstoreError {
  return error instanceof RstoreError && (passes(error) || outdated.has(error.reason));
}
