import { reasons as wireReasons } from "@rstore/proto/words/reasons";

/** The reasons of rstore.v1.Reason, and three that only the client uses. */
export const reasons = [...wireReasons, "unavailable", "canceled", "closed"] as const;

export type Reason = (typeof reasons)[number];

/** Whether a failed write may have been applied. For a read it is always "not-applied". */
export type Outcome = "not-applied" | "unknown";

/** Additional data for programs. Fields are missing if they do not apply to the reason. */
export interface ErrorFacts {
  readonly leaderId?: bigint;
  readonly leaderClientUrl?: string;
  readonly leaderPeerUrl?: string;
  /**
   * The name of the limit or of the invalid field. deadline-exceeded: `connection` or `login` if the call still waited
   * for one, and `lag` if its member has not caught up. unavailable: `connection` if none opened within `connectTimeoutMs`.
   * `peer-port` if the connection to a peer port has failed.
   */
  readonly subject?: string;
  readonly limit?: bigint;
  /**
   * compacted: the compacted revision. future-revision: the store's revision. compare-failed: the key's mod revision.
   * deadline-exceeded: the revision of a member that has not reached `minRevision`.
   */
  readonly revision?: bigint;
  /** The id of the failed request in the logs of the replicas. */
  readonly requestId?: string;
  /** configuration-mismatch: the index of the configuration in force. member-removed: the index of the removal. */
  readonly index?: bigint;
}

/** The only error that this library throws. Its message tells the user what to do. */
export class RstoreError extends Error {
  readonly reason: Reason;
  readonly outcome: Outcome;
  readonly facts: ErrorFacts;
  // A field, because an assignment throws if a program has frozen Error.prototype.
  override name = "RstoreError";

  constructor(
    reason: Reason,
    message: string,
    options: { outcome?: Outcome; facts?: ErrorFacts; cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.reason = reason;
    this.outcome = options.outcome ?? "not-applied";
    this.facts = options.facts ?? {};
  }
}

/**
 * Copies an error that was made by a timer or for a shared request, whose stack has no function of the program. Call it
 * in the async function that the program awaits: the stack of the copy then names the callers.
 */
export function withCallerStack(error: unknown): unknown {
  if (!(error instanceof RstoreError)) return error;
  const { reason, message, outcome, facts, cause } = error;
  return new RstoreError(reason, message, { outcome, facts, cause });
}

export const loginSubject = "login";
export const connectionSubject = "connection";
/** The subject of an error for which `isConnectionError` holds, if the connection was to a peer port. */
export const peerPortSubject = "peer-port";
/** The subject of a configuration-mismatch when a replacement fails because the old member has already left. */
export const replacedSubject = "replaced";

/** Whether the call failed because a connection was not made, was refused or broke. */
export function isConnectionError({ reason, facts }: RstoreError): boolean {
  return reason === "unavailable" || facts.subject === connectionSubject;
}

/** Whether a replica has neither answered nor refused. The timeout of the call or that of its connection may come first. */
export function isSilence(error: RstoreError | undefined): boolean {
  return error?.reason === "deadline-exceeded" || error?.facts.subject === connectionSubject;
}

export function isLateLogin({ reason, facts }: RstoreError): boolean {
  return reason === "deadline-exceeded" && facts.subject === loginSubject;
}

/** A program may load this library by `import` and by `require`. `instanceof` recognizes the errors of both copies. */
const mark = Symbol.for("@rstore/client/RstoreError");
Object.defineProperty(RstoreError.prototype, mark, { value: true });
Object.defineProperty(RstoreError, Symbol.hasInstance, {
  value(this: unknown, error: unknown): boolean {
    if (this === RstoreError) return mark in Object(error);
    return Function.prototype[Symbol.hasInstance].call(this as typeof RstoreError, error);
  },
});
