import { FatalError } from "../errors.ts";

/**
 * Rewords the error for a missing permission. The usual error advises `chown -R`, which suits a replica that starts, but
 * not an administrator who has run a restore without `sudo`.
 */
export function withAccessAdvice(error: unknown): unknown {
  const cause = error instanceof FatalError && error.reason === "directoryUnusable" ? error.cause : error;
  const { code, path } = (cause ?? {}) as NodeJS.ErrnoException;
  if (code !== "EACCES" || path === undefined) return error;
  const message = `this user has no access to ${path}: run the command as root, or as a user who may write there`;
  return new FatalError("directoryUnusable", message, { cause });
}
