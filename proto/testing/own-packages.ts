import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";

/**
 * Says what to do if `@rstore/*` does not lead to the sources of this checkout. In a worktree without packages, Node.js
 * finds those of the checkout around it. Tests would then pass with code that they never ran.
 */
export function missingOwnPackages(checkout: string): string | undefined {
  const link = join(checkout, "node_modules/@rstore/proto");
  if (existsSync(link) && realpathSync(link) === realpathSync(join(checkout, "proto"))) return undefined;
  return `${checkout} has no packages of its own, so the code of another checkout would run: run "npm ci" in it`;
}
