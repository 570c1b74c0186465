import { ACCESS_ENDED, WRONG_PASSWORD } from "@rstore/proto/words/subjects";
import { ReplicaError } from "./replica-api.ts";
import type { Credentials } from "./request-context.ts";

export function isOfAccess({ reason }: ReplicaError): boolean {
  return reason === "permission-denied" || reason === "unauthenticated";
}

export function permissionDenied(missing = "do this"): ReplicaError {
  const message = `the user has no right to ${missing}: \`rstore user get NAME\` shows what its roles permit`;
  return new ReplicaError("permission-denied", message, { outcome: "not-applied" });
}

export function loginEnded(): ReplicaError {
  const message = "the login is no longer valid: log in again";
  return new ReplicaError("unauthenticated", message, {
    outcome: "not-applied",
    detail: { subject: "token" },
  });
}

/** The login was made at a member that has newer users than this one. */
export function loginTooNew(): ReplicaError {
  const message = "this member lags behind, and does not know the login yet: ask another one, or wait";
  return new ReplicaError("not-ready", message, { outcome: "not-applied", detail: { subject: "token" } });
}

export function rightsUncertain(): ReplicaError {
  const message =
    "this member has no leader or is behind, and knows no right of the caller to watch these keys: ask another one, or wait";
  return new ReplicaError("not-ready", message);
}

export function stillReplaying(): ReplicaError {
  const message =
    "this member is new or rebuilds its data, and has not caught up: ask another one, or wait until it is ready";
  return new ReplicaError("not-ready", message, { outcome: "not-applied" });
}

/** A token of a service account was refused. Unlike `loginEnded`, it doesn't advise a login. */
export function tokenRefused(why: string): ReplicaError {
  return new ReplicaError("unauthenticated", `the token is not accepted: ${why}`, {
    outcome: "not-applied",
    detail: { subject: "token" },
  });
}

const certificateAdvice = {
  "not-asked":
    "a client certificate if the replica has --client-tls-ca-file (for metrics: --metrics-tls-ca-file)",
  "not-sent":
    "a client certificate; the replica asked for a certificate, and got none: if you gave one, check its private key and its authority",
  "no-name":
    "another client certificate; this one names no user: its subject must have exactly one common name (CN)",
} as const;

export function loginMissing(certificateProblem: Credentials["certificateProblem"]): ReplicaError {
  const certificate = certificateAdvice[certificateProblem ?? "not-asked"];
  const message = `access control is on: call with a user and password (--user NAME:PASSWORD), a token, or ${certificate}`;
  return new ReplicaError("unauthenticated", message, {
    outcome: "not-applied",
    detail: { subject: "user" },
  });
}

/** Ends a watch. `why` continues "the caller's". */
export function accessEnded(why: string): ReplicaError {
  return new ReplicaError("not-ready", `the caller's ${why}: watch again`, {
    detail: { subject: ACCESS_ENDED },
  });
}

export function loginRefused(): ReplicaError {
  return new ReplicaError("unauthenticated", "the user or the password is wrong", {
    outcome: "not-applied",
    detail: { subject: WRONG_PASSWORD },
  });
}

/** `why` there are no users yet by whom a caller can be judged. */
export function usersMissing(why: string): ReplicaError {
  return new ReplicaError("not-ready", `only users may read this, and ${why}`, {
    outcome: "not-applied",
    detail: { subject: "user" },
  });
}

/** The client has a valid certificate or token, but there is no user of that name yet. */
export function userUnknown(name: string): ReplicaError {
  const add = "an administrator can create it with `rstore user add NAME --no-password`";
  const advice = name.startsWith("system:serviceaccount:")
    ? `check the pod's serviceAccountName, or add the account to spec.access.serviceAccounts of the store. Without the operator, ${add}`
    : add;
  const message = `there is no user ${JSON.stringify(name)}: ${advice}`;
  return new ReplicaError("permission-denied", message, {
    outcome: "not-applied",
    detail: { subject: "user", unknownUser: name },
  });
}

export function accessOff(): ReplicaError {
  const message = "access control is off: no login is needed. `rstore access enable` switches it on";
  return new ReplicaError("access-refused", message, {
    outcome: "not-applied",
    detail: { subject: "disabled" },
  });
}
