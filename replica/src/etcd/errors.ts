import { Code, ConnectError } from "@connectrpc/connect";
import { codeFromReason } from "../rpc/errors.ts";
import { noRetry } from "../rpc/trailers-only.ts";
import { ReplicaError } from "../runtime/replica-api.ts";

/**
 * Errors of the etcd API. Clients look up errors by their whole text, so every byte must be the same as in etcd
 * (api/v3rpc/rpctypes/error.go of etcd 3.6).
 */
const texts = {
  emptyKey: [Code.InvalidArgument, "key is not provided"],
  keyNotFound: [Code.InvalidArgument, "key not found"],
  valueProvided: [Code.InvalidArgument, "value is provided"],
  leaseProvided: [Code.InvalidArgument, "lease is provided"],
  tooManyOperations: [Code.InvalidArgument, "too many operations in txn request"],
  duplicateKey: [Code.InvalidArgument, "duplicate key given in txn request"],
  invalidSort: [Code.InvalidArgument, "invalid sort option"],
  requestTooLarge: [Code.InvalidArgument, "request is too large"],
  invalidDowngradeVersion: [Code.InvalidArgument, "invalid downgrade target version"],
  leaseNotFound: [Code.NotFound, "requested lease not found"],
  memberNotFound: [Code.NotFound, "member not found"],
  noSpace: [Code.ResourceExhausted, "mvcc: database space exceeded"],
  tooManyRequests: [Code.ResourceExhausted, "too many requests"],
  leaseExists: [Code.FailedPrecondition, "lease already exists"],
  authNotEnabled: [Code.FailedPrecondition, "authentication is not enabled"],
  userEmpty: [Code.InvalidArgument, "user name is empty"],
  roleEmpty: [Code.InvalidArgument, "role name is empty"],
  authFailed: [Code.InvalidArgument, "authentication failed, invalid user ID or password"],
  permissionNotGiven: [Code.InvalidArgument, "permission not given"],
  invalidAuthManagement: [Code.InvalidArgument, "invalid auth management"],
  permissionDenied: [Code.PermissionDenied, "permission denied"],
  invalidAuthToken: [Code.Unauthenticated, "invalid auth token"],
  rootUserNotFound: [Code.FailedPrecondition, "root user does not exist"],
  rootRoleNotFound: [Code.FailedPrecondition, "root user does not have root role"],
  userExists: [Code.FailedPrecondition, "user name already exists"],
  userNotFound: [Code.FailedPrecondition, "user name not found"],
  roleExists: [Code.FailedPrecondition, "role name already exists"],
  roleNotFound: [Code.FailedPrecondition, "role name not found"],
  roleNotGranted: [Code.FailedPrecondition, "role is not granted to the user"],
  permissionNotGranted: [Code.FailedPrecondition, "permission is not granted to the role"],
  notLeader: [Code.FailedPrecondition, "not leader"],
  notCapable: [Code.FailedPrecondition, "not capable"],
  badTransferee: [Code.FailedPrecondition, "bad leader transferee"],
  noDowngrade: [Code.FailedPrecondition, "no inflight downgrade job"],
  compacted: [Code.OutOfRange, "mvcc: required revision has been compacted"],
  futureRevision: [Code.OutOfRange, "mvcc: required revision is a future revision"],
  ttlTooLarge: [Code.OutOfRange, "too large lease TTL"],
  watchCanceled: [Code.Canceled, "watch canceled"],
  watchCanceledForLogin: [Code.Unavailable, "watch canceled"],
  noLeader: [Code.Unavailable, "no leader"],
  stopped: [Code.Unavailable, "server stopped"],
  timedOut: [Code.Unavailable, "request timed out"],
  unhealthy: [Code.Unavailable, "unhealthy cluster"],
} as const satisfies Record<string, readonly [Code, string]>;

export type EtcdErrorName = keyof typeof texts;

/** Clients set this header to get the error `noLeader` from a member without a leader. */
export const needsLeaderHeader = "hasleader";

export function etcdError(name: EtcdErrorName, cause?: unknown): ConnectError {
  const [code, text] = texts[name];
  const metadata = name === "timedOut" ? noRetry : retryMetadataOf(cause);
  return new ConnectError(`etcdserver: ${text}`, code, metadata, undefined, cause);
}

/**
 * Converts an error to etcd's error. An unknown outcome becomes "request timed out", after which etcd clients repeat
 * reads, but not writes.
 */
export function etcdErrorFrom(error: ReplicaError): ConnectError {
  const name = nameOf(error);
  if (name !== undefined) return etcdError(name, error);
  // etcd clients change to another member only after Unavailable.
  const code = error.reason === "member-removed" ? Code.Unavailable : codeFromReason(error.reason);
  return new ConnectError(`rstore: ${error.message}`, code, retryMetadataOf(error), undefined, error);
}

/** A write that may have been applied must not be retried by gRPC or a proxy. */
function retryMetadataOf(cause: unknown): typeof noRetry | undefined {
  return cause instanceof ReplicaError && cause.outcome === "unknown" ? noRetry : undefined;
}

/** Whether a token was signed with an unknown key. All members may refuse it until an administrator stores the key. */
export function isKeyUnknown({ detail }: ReplicaError): boolean {
  return detail.subject === "token key";
}

/** Whether the caller must log in again. */
export function isTokenInvalid(error: ReplicaError): boolean {
  return nameOf(error) === "invalidAuthToken";
}

/** Whether this replica can't serve a call, while another one can. */
function isOfThisMember(error: ReplicaError): boolean {
  if (error.reason === "not-ready") return !isKeyUnknown(error);
  return error.reason === "member-removed" || error.reason === "not-initialized";
}

/**
 * Throws the error of a write. Go's client repeats a refused write on another member only if the error has this text, which
 * it knows from gRPC. Otherwise a part of its writes would fail as long as a removed member runs.
 */
export function failWrite(thrown: unknown): never {
  if (!(thrown instanceof ReplicaError)) throw thrown;
  if (!isOfThisMember(thrown) || thrown.outcome !== "not-applied") throw thrown;
  throw askAnotherMember(thrown);
}

/** Throws the error of a transaction that only reads. Go's client treats every transaction as a write. */
export function failReadingTxn(thrown: unknown): never {
  throw thrown instanceof ReplicaError && isOfThisMember(thrown) ? askAnotherMember(thrown) : thrown;
}

/** Throws the error of a login. Go's client treats a login as a write, and gives up its watches if the login fails. */
export function failLogin(thrown: unknown): never {
  if (!(thrown instanceof ReplicaError)) throw thrown;
  if (!isOfThisMember(thrown) && thrown.reason !== "deadline-exceeded") throw thrown;
  throw askAnotherMember(thrown);
}

function askAnotherMember(cause: ReplicaError): ConnectError {
  return new ConnectError("there is no connection available", Code.Unavailable, undefined, undefined, cause);
}

/** Returns undefined if etcd has no such error. The caller then gets the message of rstore. */
function nameOf({ reason, outcome, detail }: ReplicaError): EtcdErrorName | undefined {
  switch (reason) {
    case "compacted":
      return "compacted";
    case "future-revision":
      return "futureRevision";
    case "lease-not-found":
      return "leaseNotFound";
    case "lease-exists":
      return "leaseExists";
    case "key-not-found":
      return "keyNotFound";
    case "too-large":
      return "requestTooLarge";
    case "no-space":
      return "noSpace";
    case "limit-exceeded":
      return detail.subject?.startsWith("inflight_") ? "tooManyRequests" : undefined;
    case "permission-denied":
      return "permissionDenied";
    case "unauthenticated":
    case "access-refused":
      return accessErrors[detail.subject ?? ""];
    case "no-leader":
    case "not-leader":
      return "noLeader";
    case "shutting-down":
      return "stopped";
    case "no-quorum":
    case "deadline-exceeded":
    case "outcome-unknown":
      return "timedOut";
    case "internal":
      return outcome === "unknown" ? "timedOut" : undefined;
    default:
      return undefined;
  }
}

/** By the subject of the error. */
const accessErrors: Readonly<Record<string, EtcdErrorName>> = {
  user: "userEmpty",
  password: "authFailed",
  token: "invalidAuthToken",
  disabled: "authNotEnabled",
  "root-user-missing": "rootUserNotFound",
  "root-role-missing": "rootRoleNotFound",
  "root-needed": "invalidAuthManagement",
  "user-exists": "userExists",
  "user-not-found": "userNotFound",
  "role-exists": "roleExists",
  "role-not-found": "roleNotFound",
  "role-not-granted": "roleNotGranted",
  "permission-not-granted": "permissionNotGranted",
};
