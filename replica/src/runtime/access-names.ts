import type { AccessChange } from "../apply/access-change.ts";

/** Returns the names that a change affects, such as `user ada` and `role app`. They are safe to log. */
export function namesIn(change: AccessChange): string[] {
  const names: string[] = [];
  if ("user" in change) names.push(`user ${change.user}`);
  if ("role" in change) names.push(`role ${change.role}`);
  if ("issuer" in change) names.push(`issuer ${change.issuer}`);
  return names;
}
