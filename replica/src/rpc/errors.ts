import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  ErrorDetailSchema,
  type OperationError,
  OperationErrorSchema,
  Outcome as WireOutcome,
} from "@rstore/proto/rstore/v1/kv";
import { TXN_RESULT_MAX_BYTES } from "@rstore/proto/words/limits";
import { reasonToWire } from "@rstore/proto/words/wire-reasons";
import type { AccessProblem, ReplicatedLimit, WriteOperation, WriteRefusal } from "../apply/operation.ts";
import { loginEnded, permissionDenied } from "../runtime/access-errors.ts";
import { type Outcome, type Reason, ReplicaError } from "../runtime/replica-api.ts";

/**
 * The codes of errors follow google/rpc/code.proto: UNAVAILABLE if the same call may succeed later or at another
 * replica, ABORTED if the caller must read again before it writes, FAILED_PRECONDITION if something else must change
 * first. An unknown outcome is UNKNOWN and never UNAVAILABLE: generic retry policies repeat calls after UNAVAILABLE,
 * which could apply a write twice.
 */
const codes: Record<Reason, Code> = {
  "invalid-argument": Code.InvalidArgument,
  "not-leader": Code.FailedPrecondition,
  "no-leader": Code.Unavailable,
  "no-quorum": Code.Unavailable,
  compacted: Code.OutOfRange,
  "future-revision": Code.OutOfRange,
  "compare-failed": Code.Aborted,
  "too-large": Code.ResourceExhausted,
  "limit-exceeded": Code.ResourceExhausted,
  "no-space": Code.ResourceExhausted,
  "deadline-exceeded": Code.DeadlineExceeded,
  "outcome-unknown": Code.Unknown,
  "not-initialized": Code.Unavailable,
  "member-removed": Code.FailedPrecondition,
  "wrong-cluster": Code.FailedPrecondition,
  "wrong-member": Code.FailedPrecondition,
  "configuration-mismatch": Code.Aborted,
  "change-in-progress": Code.FailedPrecondition,
  "learner-not-ready": Code.FailedPrecondition,
  "quorum-at-risk": Code.FailedPrecondition,
  "transfer-failed": Code.Aborted,
  "shutting-down": Code.Unavailable,
  "already-initialized": Code.AlreadyExists,
  unimplemented: Code.Unimplemented,
  internal: Code.Internal,
  "not-ready": Code.Unavailable,
  "unsupported-version": Code.FailedPrecondition,
  "lease-not-found": Code.NotFound,
  "lease-exists": Code.AlreadyExists,
  "session-not-found": Code.NotFound,
  "key-not-found": Code.NotFound,
  "permission-denied": Code.PermissionDenied,
  unauthenticated: Code.Unauthenticated,
  "access-refused": Code.FailedPrecondition,
};

const wireOutcomes: Record<Outcome, WireOutcome> = {
  unspecified: WireOutcome.UNSPECIFIED,
  "not-applied": WireOutcome.NOT_APPLIED,
  unknown: WireOutcome.UNKNOWN,
};

export function codeFromReason(reason: Reason): Code {
  return codes[reason];
}

function errorDetailInit(error: ReplicaError): MessageInitShape<typeof ErrorDetailSchema> {
  const { detail } = error;
  return {
    reason: reasonToWire(error.reason),
    outcome: wireOutcomes[error.outcome],
    leaderId: detail.leaderId ?? 0n,
    leaderClientUrl: detail.leaderClientUrl ?? "",
    leaderPeerUrl: detail.leaderPeerUrl ?? "",
    subject: detail.subject ?? "",
    limit: BigInt(detail.limit ?? 0),
    revision: detail.revision ?? 0n,
    index: detail.index ?? 0n,
  };
}

/** Converts errors to the format of an API. */
export type ErrorDialect = (error: ReplicaError) => ConnectError;

export function connectErrorFromReplicaError(error: ReplicaError): ConnectError {
  const detail = { desc: ErrorDetailSchema, value: errorDetailInit(error) };
  return new ConnectError(error.message, codeFromReason(error.reason), undefined, [detail], error);
}

export function operationErrorFromReplicaError(error: ReplicaError): OperationError {
  return create(OperationErrorSchema, {
    code: codeFromReason(error.reason),
    message: error.message,
    detail: errorDetailInit(error),
  });
}

/**
 * Converts any thrown value to the caller's error. It hides internal details. The outcome is unknown, because a write
 * may have been applied.
 */
export function replicaErrorFromUnknown(thrown: unknown): ReplicaError {
  if (thrown instanceof ReplicaError) return thrown;
  return new ReplicaError("internal", "internal error; see the log of the replica", {
    outcome: "unknown",
    cause: thrown,
  });
}

const limitAdvice: Record<ReplicatedLimit, string> = {
  txn_delete_max_keys: "delete the keys in several transactions, or outside a transaction",
  txn_scan_max_keys: "compare and read fewer keys in one transaction",
  txn_result_max_bytes: "read less in one transaction",
  sessions_max: "close unused sessions, or open sessions with a shorter TTL",
  leases_max: "revoke unused leases, or attach several keys to one lease",
  access_max_bytes: "delete unused users and roles, or give roles prefixes instead of single keys",
};

/**
 * A write that the state machine refused. It changed nothing, but an earlier attempt of the same write may have been
 * applied.
 */
export function replicaErrorFromRefusal(refusal: WriteRefusal, operation?: WriteOperation): ReplicaError {
  const outcome = "not-applied";
  switch (refusal.reason) {
    case "compare-failed": {
      const revision = refusal.modRevision;
      const found = revision === 0n ? "the key does not exist" : `the key's mod revision is ${revision}`;
      const message = `the expected revision is not that of the key: ${found}; read the key again`;
      return new ReplicaError("compare-failed", message, { outcome, detail: { revision } });
    }
    case "compacted": {
      const revision = refusal.compactedRevision;
      const message = `the revision is compacted; the oldest available revision is ${revision}`;
      return new ReplicaError("compacted", message, { outcome, detail: { subject: "revision", revision } });
    }
    case "future": {
      const { revision } = refusal;
      const message = `the revision doesn't exist yet; the newest revision is ${revision}`;
      const detail = { subject: "revision", revision };
      return new ReplicaError("future-revision", message, { outcome, detail });
    }
    case "too-many-keys": {
      const { limit } = refusal;
      const isPlain = operation?.type === "delete" && !operation.previous;
      const cause = isPlain
        ? "all deletes are limited before cluster version 3; delete smaller ranges"
        : "the number and size of previous values are limited; delete without previous values, or delete smaller ranges";
      const message = `one delete takes at most ${limit} keys of this range: ${cause}`;
      const detail = { subject: "delete_max_keys", limit };
      return new ReplicaError("limit-exceeded", message, { outcome, detail });
    }
    case "key-not-found": {
      const message = "the key does not exist, so it has no value or lease to keep";
      return new ReplicaError("key-not-found", message, { outcome });
    }
    case "lease-not-found":
      return new ReplicaError("lease-not-found", `lease ${refusal.lease} does not exist or has ended`, {
        outcome,
      });
    case "lease-exists":
      return new ReplicaError("lease-exists", `lease ${refusal.lease} already exists: choose another id`, {
        outcome,
      });
    case "session-not-found": {
      const message =
        "the session doesn't exist, or has ended: an earlier attempt of this write may have been applied; read the key before you repeat it";
      return new ReplicaError("session-not-found", message, { outcome: "unknown" });
    }
    case "request-reused": {
      const message = `request_id.sequence ${refusal.sequence} was used for another write: use a new number for each write`;
      return new ReplicaError("invalid-argument", message, {
        outcome,
        detail: { subject: "request_id.sequence" },
      });
    }
    case "request-forgotten": {
      const message = `the session no longer has results below sequence ${refusal.floor}: an earlier attempt of this write may have been applied; read the key before you repeat it`;
      return new ReplicaError("outcome-unknown", message, {
        outcome: "unknown",
        detail: { subject: "request_id" },
      });
    }
    case "permission-denied":
      return permissionDenied(refusal.missing);
    case "login-ended":
      return loginEnded();
    case "access": {
      const { problem: subject } = refusal;
      return new ReplicaError("access-refused", accessProblems[subject], { outcome, detail: { subject } });
    }
    case "limit": {
      const { subject, limit } = refusal;
      const isShared = subject === "txn_result_max_bytes" && limit < TXN_RESULT_MAX_BYTES;
      const advice = isShared
        ? "other transactions have read much at the same time; try again"
        : limitAdvice[subject];
      const message = `${subject} (${limit}) is reached: ${advice}`;
      return new ReplicaError("limit-exceeded", message, { outcome, detail: { subject, limit } });
    }
  }
}

const accessProblems: Record<AccessProblem, string> = {
  "root-user-missing": "access control needs a user with the name root: `rstore user add root`",
  "root-role-missing": "the user root needs the role root: `rstore user grant-role root root`",
  "root-needed": "the user root and its role root can't be removed while access control is on",
  "user-exists": "a user with this name already exists",
  "user-not-found": "the user does not exist; see `rstore user list`",
  "role-exists": "a role with this name already exists",
  "role-not-found": "the role does not exist; see `rstore role list`",
  "role-not-granted": "the user does not have this role",
  "permission-not-granted":
    "the role has no permission for exactly this key or range; see `rstore role get NAME`",
  "issuer-not-found": "the issuer is not known; see `rstore access status`",
};

/** `keptFrom` is the first revision from which a watch can start. */
export function watchCompacted(keptFrom: number): ReplicaError {
  const message = `changes before revision ${keptFrom} are compacted: read the keys, then watch from the revision of that response`;
  return new ReplicaError("compacted", message, {
    detail: { subject: "start_revision", revision: BigInt(keptFrom) },
  });
}

/** The replica refuses the request before it tries anything. */
export function limitExceeded(subject: string, limit: number, advice: string): ReplicaError {
  return new ReplicaError("limit-exceeded", `${subject} (${limit}) is reached: ${advice}`, {
    outcome: "not-applied",
    detail: { subject, limit },
  });
}

export function requestTooLarge(limit: number): ReplicaError {
  return new ReplicaError(
    "too-large",
    `the request is larger than request_max_bytes (${limit}): send less at once, or raise the setting`,
    {
      outcome: "not-applied",
      detail: { subject: "request_max_bytes", limit },
    },
  );
}
