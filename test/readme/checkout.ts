import { cpSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../", import.meta.url));
const workspaces = ["proto", "replica", "client", "operator", "charts", "test"];

/** Folders that a clone does not contain. */
const notCloned = new Set(["node_modules", ".git", ".turbo", ".rstore", ".worktrees", "coverage", "dist"]);

/**
 * Copies the files of this checkout and the result of `npm ci`. External packages are links to those of this checkout.
 * The project's own packages are links within the copy.
 */
export function copyCheckout(target: string): void {
  for (const entry of readdirSync(root)) {
    if (notCloned.has(entry)) continue;
    cpSync(join(root, entry), join(target, entry), {
      recursive: true,
      verbatimSymlinks: true,
      filter: (source) => !notCloned.has(basename(source)),
    });
  }
  const installed = join(root, "node_modules");
  const copied = join(target, "node_modules");
  mkdirSync(join(copied, "@rstore"), { recursive: true });
  for (const entry of readdirSync(installed)) {
    // The compiled sources belong to their own checkout.
    if (entry === "@rstore" || entry === ".cache") continue;
    // The links in .bin point to the packages by relative paths, so copies of them stay within the copy.
    if (entry === ".bin")
      cpSync(join(installed, entry), join(copied, entry), { recursive: true, verbatimSymlinks: true });
    else symlinkSync(join(installed, entry), join(copied, entry));
  }
  for (const name of workspaces) symlinkSync(join("..", "..", name), join(copied, "@rstore", name));
}

/** The shell blocks of a section in a Markdown text, each as a list of commands. */
export function shellBlocks(markdown: string, heading: string): string[][] {
  const section = markdown.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? "";
  return [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map((match) =>
    match[1]!.split("\n").filter((line) => line !== ""),
  );
}
