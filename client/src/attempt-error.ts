import { type ErrorDetail, Outcome as WireOutcome, Reason as WireReason } from "@rstore/proto/rstore/v1/kv";
import { messageOf } from "@rstore/proto/words/is-error";
import { reasonFromWire } from "@rstore/proto/words/wire-reasons";
import { withoutOutcome } from "./error-texts.ts";
import { type ErrorFacts, loginSubject, type Reason, RstoreError } from "./errors.ts";

/**
 * The failure of one attempt, before the client decides whether to retry. It is internal: callers see RstoreError.
 * `applied` is "no" if a write was certainly not applied.
 */
export class AttemptError extends Error {
  readonly reason: Reason;
  readonly applied: "no" | "maybe";
  readonly facts: ErrorFacts;
  /** The endpoint did not work at all, so another one should be tried. */
  readonly endpointFailed: boolean;
  override name = "AttemptError";

  constructor(
    reason: Reason,
    message: string,
    options: { applied: "no" | "maybe"; facts?: ErrorFacts; endpointFailed?: boolean; cause?: unknown },
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.reason = reason;
    this.applied = options.applied;
    this.facts = options.facts ?? {};
    this.endpointFailed = options.endpointFailed ?? false;
  }

  /** A copy for a request that preceded the write: the write itself was not applied. */
  notApplied(): AttemptError {
    const { facts, endpointFailed, cause } = this;
    // The write is retried, so its caller sees this failure only when the time is over.
    const reason = this.reason === "outcome-unknown" ? "deadline-exceeded" : this.reason;
    const message = withoutOutcome(this.message);
    return new AttemptError(reason, message, { applied: "no", facts, endpointFailed, cause });
  }

  /** A copy that counts as temporary, so that the request is sent again with a new login. */
  asTemporary(): AttemptError {
    return new AttemptError("not-ready", this.message, { applied: this.applied, facts: this.facts });
  }
}

/** Converts any error that was thrown while a request was made, sent or answered. */
export function attemptErrorFrom(error: unknown): AttemptError {
  if (error instanceof AttemptError) return error;
  if (error instanceof RstoreError) {
    return new AttemptError(error.reason, error.message, { applied: "no", cause: error });
  }
  const message = messageOf(error);
  return new AttemptError("internal", message, { applied: "maybe", cause: error });
}

/**
 * The error for a login that timed out. The call that waited for the login was not sent. If the application's function
 * has not returned the password or the token yet, the message says so.
 */
export function lateLogin(
  { waitsForSecret }: { readonly waitsForSecret?: boolean },
  problem = "the login did not end in time",
): AttemptError {
  const message = waitsForSecret
    ? `${problem}: the function for the password or the token has not returned`
    : problem;
  return new AttemptError("deadline-exceeded", message, { applied: "no", facts: { subject: loginSubject } });
}

/** Whether the next attempt should go to another endpoint. A member that is cut off lets calls time out. */
export function blamesEndpoint({ endpointFailed, reason }: AttemptError, isRepeatable: boolean): boolean {
  return endpointFailed || (isRepeatable && reason === "deadline-exceeded");
}

/** With these reasons only this replica can't serve the request. Another endpoint may. */
const replicaAtFault: ReadonlySet<Reason> = new Set<Reason>([
  "not-initialized",
  "member-removed",
  "shutting-down",
  "not-ready",
  "no-leader",
]);

/** gRPC codes for a request that was rejected without being processed, when the error has no detail. */
const refusedCodes: ReadonlySet<number> = new Set([3, 5, 6, 7, 9, 11, 12, 16]);

const reasonFromCode: Readonly<Record<number, Reason>> = {
  1: "canceled",
  3: "invalid-argument",
  4: "deadline-exceeded",
  8: "limit-exceeded",
  12: "unimplemented",
  14: "unavailable",
};

/**
 * An error response. Replicas always add the detail. Without it the response came from something else, such as a proxy.
 */
export function attemptErrorFromAnswer(
  code: number,
  message: string,
  detail: ErrorDetail | undefined,
): AttemptError {
  if (detail === undefined) {
    return new AttemptError(reasonFromCode[code] ?? "internal", message, {
      applied: refusedCodes.has(code) ? "no" : "maybe",
      endpointFailed: code === 14 || code === 12,
    });
  }
  const reason = reasonFromWire(detail.reason) ?? "internal";
  return new AttemptError(reason, message, {
    applied: detail.outcome === WireOutcome.UNKNOWN ? "maybe" : "no",
    facts: factsFrom(detail),
    endpointFailed: replicaAtFault.has(reason),
  });
}

function factsFrom(detail: ErrorDetail): ErrorFacts {
  return {
    ...(detail.leaderId !== 0n && { leaderId: detail.leaderId }),
    ...(detail.leaderClientUrl !== "" && { leaderClientUrl: detail.leaderClientUrl }),
    ...(detail.leaderPeerUrl !== "" && { leaderPeerUrl: detail.leaderPeerUrl }),
    ...(detail.subject !== "" && { subject: detail.subject }),
    ...(detail.limit !== 0n && { limit: detail.limit }),
    ...((detail.revision !== 0n || detail.reason === WireReason.COMPARE_FAILED) && {
      revision: detail.revision,
    }),
    ...(detail.index !== 0n && { index: detail.index }),
  };
}

/** A copy that includes the id of the request that failed. */
export function namedAttemptError(error: AttemptError, requestId: string): AttemptError {
  const { applied, endpointFailed, cause } = error;
  const facts = { ...error.facts, requestId };
  return new AttemptError(error.reason, error.message, { applied, facts, endpointFailed, cause });
}
