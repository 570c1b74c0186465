import { TXN_RESULT_MAX_BYTES } from "@rstore/proto/words/limits";
import type { AttemptError } from "./attempt-error.ts";
import { withoutOutcome, withTimeoutText } from "./error-texts.ts";
import { type ErrorFacts, type Reason, RstoreError } from "./errors.ts";

/** Temporary failures, such as an election, a restart or a full queue. */
const passing: ReadonlySet<Reason> = new Set<Reason>([
  "not-leader",
  "no-leader",
  "no-quorum",
  "not-ready",
  "not-initialized",
  "member-removed",
  "shutting-down",
  "limit-exceeded",
  "unavailable",
  "deadline-exceeded",
  "outcome-unknown",
]);

/** Answers of a replica that is no member. They don't say why the cluster fails. */
const ofOutsider: ReadonlySet<Reason> = new Set<Reason>(["not-initialized", "member-removed"]);

/** Limits of a single request. Waiting does not help. */
const lastingLimits: ReadonlySet<string | undefined> = new Set([
  "delete_max_keys",
  "txn_max_operations",
  "txn_put_max_keys",
  "txn_delete_max_keys",
  "txn_scan_max_keys",
  "txn_result_max_bytes",
  "sessions_max",
]);

/**
 * Refusals of the state machine. The cluster answers a repeated write with its first answer, so none of its attempts
 * was applied.
 */
const decided: ReadonlySet<Reason> = new Set<Reason>([
  "compare-failed",
  "key-not-found",
  "lease-not-found",
  "compacted",
  "future-revision",
]);

/** Whether the same request may succeed later or at another replica. */
export function passes({ reason, facts }: Pick<AttemptError, "reason" | "facts">): boolean {
  if (lacksSharedRoom(facts)) return true;
  return passing.has(reason) && !lastingLimits.has(facts.subject) && facts.subject !== forgottenAnswer;
}

/** Whether a transaction got a lower limit than usual, because others in its log entry returned much. */
function lacksSharedRoom({ subject, limit = 0n }: ErrorFacts): boolean {
  return subject === "txn_result_max_bytes" && limit < TXN_RESULT_MAX_BYTES;
}

/** The subject of the error for a write whose sequence number the session has forgotten. */
const forgottenAnswer = "request_id";

/** Whether the session no longer accepts this write, or any write. */
export function endsSession({ reason, facts }: AttemptError): boolean {
  return (
    reason === "session-not-found" || (reason === "outcome-unknown" && facts.subject === forgottenAnswer)
  );
}

const backoffFirstMs = 10;
const backoffMaxMs = 500;
export const writeAdvice = "the write may have been applied: read the key before you write again";
export const revokeAdvice = "the lease may have been revoked, and otherwise ends after its TTL";
/** A replica that serves answers within this time, usually far earlier. */
const answerMaxMs = 100;

export type RetryDecision =
  | { readonly type: "retry"; readonly afterMs: number }
  | { readonly type: "fail"; readonly error: RstoreError };

export interface Attempt {
  readonly write: boolean;
  readonly error: AttemptError;
  /** The error of an earlier attempt, as {@link errorToKeep} chooses it. */
  readonly earlierError?: AttemptError | undefined;
  /** The write has a sequence number in a session, so it is applied only once, however often it is sent. */
  readonly once?: boolean;
  /** An earlier attempt of the write may have been applied. */
  readonly doubtful?: boolean;
  /** The session refused the number of a write that was never applied, so the write gets a new one. */
  readonly renumbered?: boolean;
  /** Advice for the error message of a write without an answer. By default: read the key before you write again. */
  readonly unknownAdvice?: string | undefined;
  /** The number of attempts, including this one. */
  readonly attempts: number;
  readonly elapsedMs: number;
  readonly remainingMs: number;
  /** The timeout of the whole call. By default the sum of `elapsedMs` and `remainingMs`. */
  readonly timeoutMs?: number;
  /** A random number in [0, 1). */
  readonly random: number;
}

/**
 * Reads are retried after every temporary failure. So are writes with a sequence number. Other writes are retried only
 * if they were certainly not applied. A write without a number whose outcome is unknown is never sent again. A second
 * application could overwrite another client's write, and a compare-and-set could fail because of its own first
 * application.
 */
export function decideRetry(attempt: Attempt): RetryDecision {
  const { error, write, once = false, renumbered = false } = attempt;
  const safe = !write || once || !mayBeApplied(attempt);
  if (!safe || !(passes(error) || renumbered)) return { type: "fail", error: finalError(attempt) };
  const { attempts, elapsedMs, remainingMs } = attempt;
  const afterMs = backoffMs(attempts, attempt.random);
  // A retry without time for an answer would replace the real error by a timeout.
  const answerMs = Math.min(answerMaxMs, elapsedMs / attempts);
  if (afterMs + answerMs >= remainingMs) return { type: "fail", error: finalError(attempt) };
  return { type: "retry", afterMs };
}

function mayBeApplied({ error, write, doubtful = false, renumbered = false }: Attempt): boolean {
  if (!write || renumbered) return false;
  if (!doubtful) return error.applied === "maybe";
  return !decided.has(error.reason) && !lastingLimits.has(error.facts.subject);
}

/**
 * Exponential backoff with a random factor between a half and one. The first retry after a redirect is almost
 * immediate.
 */
export function backoffMs(attempts: number, random: number): number {
  const ceiling = Math.min(backoffMaxMs, backoffFirstMs * 2 ** Math.min(attempts - 1, 16));
  return ceiling * (0.5 + random / 2);
}

function finalError(attempt: Attempt): RstoreError {
  const {
    error,
    earlierError,
    attempts,
    elapsedMs,
    timeoutMs = elapsedMs + attempt.remainingMs,
    renumbered = false,
    unknownAdvice = writeAdvice,
  } = attempt;
  // Changes that are retried like reads, such as new leases, can have an unknown outcome, too.
  const reason = renumbered ? "session-not-found" : error.reason;
  const saysUnknown = reason === "outcome-unknown";
  const unknown = saysUnknown || mayBeApplied(attempt);
  const tries = attempts > 1 ? ` (failed after ${attempts} attempts in ${Math.round(elapsedMs)} ms)` : "";
  let advice = "";
  if (unknown && !saysUnknown) advice = `; ${unknownAdvice}`;
  else if (error.facts.subject === "delete_max_keys") advice = "; use deletePages() to delete them in steps";
  let message = withTimeoutText(error.message, timeoutMs);
  // The replica knows only the outcome of the last attempt.
  if (renumbered) message = "the client's session has ended, and the write was not applied";
  else if (unknown && !saysUnknown) message = withoutOutcome(message);
  // The last attempt may have had too little time to fail in the same way.
  const isCutShort = error.reason === "deadline-exceeded" && earlierError?.reason === "unavailable";
  const hidesCause = isCutShort || errorToKeep(earlierError, error) !== error;
  const before = hidesCause ? earlierFailureText(earlierError) : "";
  const revision = hiddenRevision(earlierError, error);
  return new RstoreError(reason, `${message}${before}${advice}${tries}`, {
    outcome: unknown ? "unknown" : "not-applied",
    facts: revision === undefined ? error.facts : { ...error.facts, revision },
    cause: hidesCause ? earlierError : error,
  });
}

/**
 * The revision of a member that lacked the `minRevision` of a read, if a later attempt has only timed out. A member reports
 * its revision just before the attempt's deadline, so on a busy machine that answer often comes too late.
 */
function hiddenRevision(earlierError: AttemptError | undefined, error: AttemptError): bigint | undefined {
  const { subject, revision } = error.facts;
  const isBareTimeout =
    error.reason === "deadline-exceeded" && subject === undefined && revision === undefined;
  return isBareTimeout && earlierError?.reason === "deadline-exceeded"
    ? earlierError.facts.revision
    : undefined;
}

/** The error to keep for the next attempt: the last one, unless the earlier one says more about the cause. */
export function errorToKeep(earlierError: AttemptError | undefined, error: AttemptError): AttemptError {
  if (earlierError === undefined) return error;
  const isOfOutsider = ofOutsider.has(error.reason) && !ofOutsider.has(earlierError.reason);
  return isOfOutsider || hiddenRevision(earlierError, error) !== undefined ? earlierError : error;
}

/** Text to append to an error message, with the failure of an earlier attempt; empty if there was none. */
export function earlierFailureText(earlierError: AttemptError | undefined): string {
  return earlierError === undefined
    ? ""
    : `; an earlier attempt failed: ${withoutOutcome(earlierError.message)}`;
}
