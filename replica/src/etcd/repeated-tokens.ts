import type { Credentials } from "../runtime/request-context.ts";

/** Refusals within this time count as one attempt, because a client resumes all its watches at once. */
const ATTEMPT_MS = 1_000;

/** More than one, because a busy client or replica spreads the watches over several seconds. */
const ATTEMPTS_MAX = 4;

/** The count restarts after this time without an attempt. */
const FORGET_AFTER_MS = 10_000;

interface Attempts {
  readonly token: string | undefined;
  count: number;
  lastMs: number;
}

/** Attempts are counted per connection. Clients share a token if they log in as one user in the same second. */
const attemptsByConnection = new WeakMap<object, Attempts>();

/** Counts a refusal of the caller's token. Returns "repeated" if the caller keeps sending it instead of logging in. */
export function countRefusedToken(credentials: Credentials | undefined): "new" | "repeated" {
  if (credentials?.connection === undefined) return "new";
  const { connection, token } = credentials;
  const nowMs = performance.now();
  const attempts = attemptsByConnection.get(connection);
  if (attempts === undefined || attempts.token !== token || nowMs - attempts.lastMs > FORGET_AFTER_MS) {
    attemptsByConnection.set(connection, { token, count: 1, lastMs: nowMs });
    return "new";
  }
  if (nowMs - attempts.lastMs >= ATTEMPT_MS) {
    attempts.count++;
    attempts.lastMs = nowMs;
  }
  return attempts.count > ATTEMPTS_MAX ? "repeated" : "new";
}
