import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { scratchDirectory } from "./reaper.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** The commit of version 0.1.0. Current replicas must work with its data, programs and replicas. */
const released = "10ab2d8f8748b3b80396307bc6307dacfebe6fd3";

export const missingHistory = "this checkout lacks the commit of version 0.1.0 (git fetch --unshallow)";

/**
 * Returns a folder with the sources of the release. It uses the installed packages of this checkout, except for the
 * project's own. Undefined if this checkout has no history.
 */
export function checkOutReleased(): string | undefined {
  const folder = scratchDirectory("released");
  try {
    const sources = execFileSync("git", ["archive", released], { cwd: root, maxBuffer: 2 ** 28 });
    execFileSync("tar", ["-x", "-C", folder], { input: sources });
  } catch {
    return undefined;
  }
  const [packages, own] = [join(folder, "node_modules"), join(folder, "node_modules", "@rstore")];
  mkdirSync(own, { recursive: true });
  for (const name of readdirSync(join(root, "node_modules"))) {
    if (name !== "@rstore") symlinkSync(join(root, "node_modules", name), join(packages, name));
  }
  for (const name of readdirSync(join(root, "node_modules", "@rstore"))) {
    symlinkSync(join(folder, name), join(own, name));
  }
  return folder;
}
