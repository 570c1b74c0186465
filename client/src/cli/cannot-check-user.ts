import { isLateLogin, type Reason, RstoreError } from "../errors.ts";

/** Answers of a replica that has no users: it has lost its store, is blank, or was removed. */
const withoutUsers: ReadonlySet<Reason> = new Set<Reason>(["not-ready", "not-initialized", "member-removed"]);

/**
 * Whether a replica runs, but can neither accept nor refuse the caller. For example, a member without a leader can't check
 * a password that it does not know. Its status needs no user.
 */
export function cannotCheckUser(error: unknown): boolean {
  return error instanceof RstoreError && (isLateLogin(error) || withoutUsers.has(error.reason));
}
