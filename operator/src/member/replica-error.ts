import { Code, ConnectError } from "@connectrpc/connect";
import { ErrorDetailSchema } from "@rstore/proto/rstore/v1/kv";
import { connectionFailure } from "@rstore/proto/words/connection-failure";
import type { Reason } from "@rstore/proto/words/reasons";
import { reasonFromWire } from "@rstore/proto/words/wire-reasons";

/** A call to a replica that failed. */
export class ReplicaCallError extends Error {
  /** undefined: no answer, not from a replica, or with a reason of a newer version. */
  readonly reason: Reason | undefined;
  /** Of the configuration in force, or of a removal; 0n when the reason has none. */
  readonly index: bigint;
  /** The message without the call and the replica's address. */
  readonly problem: string;

  constructor(
    message: string,
    reason: Reason | undefined,
    options: ErrorOptions & { index?: bigint; problem?: string } = {},
  ) {
    super(message, options);
    this.name = "ReplicaCallError";
    this.reason = reason;
    this.index = options.index ?? 0n;
    this.problem = options.problem ?? message;
  }
}

/** @param what the call, for the message: "GetIdentity of 10.0.0.7" */
export function replicaCallError(error: unknown, what: string): ReplicaCallError {
  const connectError = ConnectError.from(error, Code.Unavailable);
  const [detail] = connectError.findDetails(ErrorDetailSchema);
  const reason = detail && reasonFromWire(detail.reason);
  const problem = problemOf(connectError);
  return new ReplicaCallError(`${what}: ${problem}`, reason, {
    problem,
    cause: error,
    index: detail?.index ?? 0n,
  });
}

function problemOf({ cause, rawMessage }: ConnectError): string {
  return cause instanceof Error
    ? connectionFailure(cause, { "no-tls": "it does not speak TLS" })
    : rawMessage;
}

/** The change names a member that was removed at `index`. Its id can't be used again (A7). */
export function isRemovedRefusal(error: unknown): error is ReplicaCallError {
  return error instanceof ReplicaCallError && error.reason === "member-removed";
}
