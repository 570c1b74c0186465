import type { AccessChange } from "../apply/access-change.ts";

/** The user, role and issuer of a change, for the log. Contains no keys and no secrets. */
export function namesIn(change: AccessChange): string[] {
  const names: string[] = [];
  if ("user" in change) names.push(`user ${change.user}`);
  if ("role" in change) names.push(`role ${change.role}`);
  if ("issuer" in change) names.push(`issuer ${change.issuer}`);
  return names;
}
