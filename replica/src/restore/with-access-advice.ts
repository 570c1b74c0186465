import { FatalError } from "../errors.ts";

/**
 * Replaces the error for a missing permission. A replica advises to give the directory to its user, which is wrong for an
 * administrator who has left out `sudo`.
 */
export function withAccessAdvice(error: unknown): unknown {
  const cause = error instanceof FatalError && error.reason === "directoryUnusable" ? error.cause : error;
  const { code, path } = (cause ?? {}) as NodeJS.ErrnoException;
  if (code !== "EACCES" || path === undefined) return error;
  const message = `this user has no access to ${path}: run the command as root, or as a user who may write there`;
  return new FatalError("directoryUnusable", message, { cause });
}
