import { readdirSync, readFileSync } from "node:fs";
import { join, posix, relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { testSupport } from "./file-kinds.ts";
import { type ScannedSource, scanSource } from "./scan-source.ts";

/** A source file of the repository. */
export interface SourceFile extends ScannedSource {
  /** Relative to the root of the repository, with slashes. */
  readonly path: string;
  readonly text: string;
}

/** A violation of a rule. The message contains the problem and what to do. */
export interface Violation {
  readonly file: string;
  readonly line: number;
  readonly message: string;
}

export const repositoryRoot = fileURLToPath(new URL("../../", import.meta.url));

const skippedFolders = new Set(["node_modules", "dist", "coverage", "testdata"]);

export function sourceFile(path: string, text: string): SourceFile {
  return { path, text, ...scanSource(text) };
}

/** All TypeScript and JavaScript files of the packages. */
export function loadSources(packages: readonly string[]): SourceFile[] {
  const files: SourceFile[] = [];
  for (const name of packages) {
    for (const path of filesIn(join(repositoryRoot, name))) {
      const fromRoot = relative(repositoryRoot, path).split(sep).join("/");
      files.push(sourceFile(fromRoot, readFileSync(path, "utf8")));
    }
  }
  return files;
}

function* filesIn(folder: string): Generator<string> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.name.startsWith(".") || skippedFolders.has(entry.name)) continue;
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* filesIn(path);
    else if (/\.(ts|js)$/.test(entry.name)) yield path;
  }
}

/** Whether the file is a test or is used only by tests. */
export function isTest(path: string): boolean {
  return /\.(test|bench)\.ts$/.test(path) || testSupport.some((pattern) => pattern.test(path));
}

/**
 * The file of this repository that an import refers to. Undefined for libraries and Node.js modules. It is also
 * undefined if a package of this repository does not export the path, because the compiler reports that.
 */
export function resolveImport(from: string, specifier: string): string | undefined {
  if (specifier.startsWith(".")) return posix.join(posix.dirname(from), specifier);
  const [, name, rest = ""] = /^@rstore\/([a-z]+)(\/.+)?$/.exec(specifier) ?? [];
  if (name === undefined) return undefined;
  for (const [entry, offered] of entriesOf(name)) {
    const [start = "", end] = entry.slice(1).split("*");
    if (end === undefined ? rest !== start : !rest.startsWith(start)) continue;
    const target = typeof offered === "string" ? offered : offered.default;
    return posix.join(name, target.replace("*", rest.slice(start.length)));
  }
  return undefined;
}

type Offered = string | { readonly default: string };
const offeredBy = new Map<string, readonly (readonly [entry: string, offered: Offered])[]>();

/** The `exports` of a package. */
function entriesOf(name: string): readonly (readonly [entry: string, offered: Offered])[] {
  let entries = offeredBy.get(name);
  if (entries === undefined) {
    const manifest = JSON.parse(readRepositoryFile(`${name}/package.json`)) as {
      readonly exports?: Readonly<Record<string, Offered>>;
    };
    entries = Object.entries(manifest.exports ?? {});
    offeredBy.set(name, entries);
  }
  return entries;
}

/** Whether the file is in the folder. `folder` may also be the file itself, with or without its extension. */
export function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`) || path.startsWith(`${folder}.`);
}

export function describeViolations(violations: readonly Violation[]): string {
  return violations.map(({ file, line, message }) => `${file}:${line}: ${message}`).join("\n");
}

export function readRepositoryFile(path: string): string {
  return readFileSync(join(repositoryRoot, path), "utf8");
}

export function listRepositoryFolder(path: string): string[] {
  return readdirSync(join(repositoryRoot, path)).filter((name) => !name.startsWith("."));
}
