import type { Violation } from "../world/world.ts";

/**
 * Whether the mutated code failed with an error of the language. Such a run does not show that a check notices the
 * missing guard.
 */
export function isBrokenCode({ message }: Pick<Violation, "message">): boolean {
  return /\b(?:Reference|Type)Error: /.test(message);
}
