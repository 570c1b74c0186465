/** A certificate is reported when less than this time is left. One with a short life is reported in the last fifth of it. */
const EXPIRY_WARNING_MS = 7 * 86_400_000;

/** Whether the end of a certificate is near enough to report it, or has passed. */
export function isEnding(leftMs: number, lifeMs: number): boolean {
  return leftMs < Math.min(EXPIRY_WARNING_MS, lifeMs / 5);
}
