/**
 * Bundles a program of this checkout for replica/bin/compiled-sources.js, which decides when a new bundle is needed and
 * reads the result. FOLDER/PROGRAM.sources holds the name of the bundle, the sizes of its files, and the contents of all
 * its source files.
 *
 *   node client/scripts/compile-sources.ts rstore|rstore-replica FOLDER ASKED_MS
 *
 * ASKED_MS is the time at which no bundle was up to date. If another process has made one since, this script does
 * nothing.
 */
import { randomUUID } from "node:crypto";
import {
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join, relative, sep } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { programOptions, repositoryRoot } from "./bundle-options.ts";
import { writeModuleType } from "./write-package.ts";

const programs: Readonly<Record<string, BuildOptions>> = {
  rstore: { entryPoints: { main: "client/src/cli/main.ts" } },
  // lmdb looks for its native module in node_modules, relative to its own files.
  "rstore-replica": { entryPoints: { main: "replica/src/main.ts" }, external: ["lmdb"] },
};

/** Other files that affect the bundle: the installed libraries, the package names, the compiler options. */
const settings = [
  "node_modules/.package-lock.json",
  ...globSync("{.,proto,replica,client,operator}/{package,tsconfig}.json", { cwd: repositoryRoot }),
  "client/scripts/bundle-options.ts",
  "client/scripts/compile-sources.ts",
];

type Inputs = Map<string, Buffer>;

/**
 * Gives the sources to the compiler and keeps the bytes that it read, because a file may be edited during the build.
 */
function keepInputs(inputs: Inputs, folder: string): Plugin {
  return {
    name: "keep-inputs",
    setup({ onLoad }) {
      onLoad({ filter: /\.(ts|js|json)$/, namespace: "file" }, ({ path }) => {
        const name = relative(repositoryRoot, path).split(sep).join("/");
        if (name.includes("node_modules/")) return undefined;
        const bytes = inputs.get(name) ?? readFileSync(path);
        inputs.set(name, bytes);
        // The source still finds files relative to its own folder.
        const own = `new URL(${JSON.stringify(relativeUrl(folder, path))}, import.meta.url).href`;
        const loader = path.endsWith(".json") ? "json" : path.endsWith(".ts") ? "ts" : "js";
        return { contents: bytes.toString().replaceAll("import.meta.url", own), loader };
      });
    },
  };
}

function relativeUrl(folder: string, path: string): string {
  return relative(folder, path).split(sep).map(encodeURIComponent).join("/");
}

/**
 * Replaces the old bundle by one rename, so a program that starts at the same time loads either the old bundle or the
 * new one.
 */
function publish(bundle: string, inputs: Inputs): void {
  const loaded = readdirSync(bundle).filter((name) => !name.endsWith(".map"));
  const head = {
    bundle: basename(bundle),
    outputs: loaded.map((name) => [name, statSync(join(bundle, name)).size]),
    inputs: [...inputs].map(([name, bytes]) => [name, bytes.length]),
  };
  const record = join(bundle, "sources");
  writeFileSync(record, Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), ...inputs.values()]));
  renameSync(record, join(cache, `${program}.sources`));
}

/** A program has loaded all parts of its bundle within this time. */
const startMaxMs = 600_000;

function removeReplaced(): void {
  const bundles = readdirSync(cache)
    .filter((name) => name.startsWith(`${program}@`))
    .map((name) => ({ path: join(cache, name), madeMs: statSync(join(cache, name)).mtimeMs }))
    .sort((a, b) => b.madeMs - a.madeMs);
  // A program that is just starting may have read the name of the previous bundle.
  for (const { path, madeMs } of bundles.slice(2)) {
    if (Date.now() - madeMs > startMaxMs) rmSync(path, { recursive: true, force: true });
  }
}

const [program = "", cache = "", askedMs] = process.argv.slice(2);
const options = programs[program];
if (options === undefined || cache === "") throw new Error("name a program and a folder");
// Several programs may start at once after an edit, but need only one bundle. The lock is released when the process
// ends.
const lock = new DatabaseSync(join(cache, `${program}.lock`));
lock.exec("PRAGMA busy_timeout = 60000; PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
const made = statSync(join(cache, `${program}.sources`), { throwIfNoEntry: false });
if (made !== undefined && made.mtimeMs > Number(askedMs)) process.exit();

const inputs: Inputs = new Map(settings.map((name) => [name, readFileSync(join(repositoryRoot, name))]));
const bundle = join(cache, `${program}@${randomUUID()}`);
mkdirSync(bundle);
try {
  const plugins = [...programOptions.plugins, keepInputs(inputs, bundle)];
  await build({ ...programOptions, splitting: true, ...options, plugins, outdir: bundle });
  writeModuleType(bundle);
  publish(bundle, inputs);
} catch (error) {
  rmSync(bundle, { recursive: true, force: true });
  throw error;
}
removeReplaced();
