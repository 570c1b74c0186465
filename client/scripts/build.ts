/**
 * Bundles the programs that are published or put into a container image: one JavaScript file per program. The native
 * module is a separate file beside it. Within the repository the programs run from the TypeScript sources. client/dist
 * is a complete package: `npm install ./client/dist` or `npm pack ./client/dist`.
 *
 *   node client/scripts/build.ts [--out FOLDER] [client] [operator] [replica]
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type BuildOptions, build } from "esbuild";
import { browserOptions, clientOptions, programOptions, repositoryRoot } from "./bundle-options.ts";
import { consoleInside } from "./console-inside.ts";
import { lmdbBeside } from "./lmdb-beside.ts";
import { programName, writeEntry } from "./write-entry.ts";
import { writeLicenses } from "./write-licenses.ts";
import { commonJsFolder, writeModuleType, writePackage } from "./write-package.ts";

/** For `import`. Bundlers need plain imports of Node's modules: they don't follow the banner's require(). */
const esModule: BuildOptions = { banner: {}, plugins: [], splitting: true };
/** A CommonJS build of the library, because tools such as Jest can't load an ES module with `require`. */
const commonJs: BuildOptions = { format: "cjs", banner: {} };

const clientLibrary = {
  index: "client/src/index.ts",
  tracing: "client/src/tracing/open-telemetry.ts",
};
const libraryOptions: BuildOptions = { ...clientOptions, external: ["@opentelemetry/api"] };

interface Target {
  readonly options: BuildOptions;
  /** Further builds of the same program, such as CommonJS. An empty `folder` is the output folder itself. */
  readonly also?: readonly { readonly folder: string; readonly options: BuildOptions }[];
  readonly after?: (folder: string) => void;
}

const { values, positionals: asked } = parseArgs({
  allowPositionals: true,
  options: { out: { type: "string" } },
});

function folderOf(name: string): string {
  return values.out ?? join(repositoryRoot, name, "dist");
}

function completeForImage(folder: string): void {
  writeModuleType(folder);
  writeEntry(folder);
}

const targets: Readonly<Record<string, Target>> = {
  client: {
    options: {
      entryPoints: { main: "client/src/cli/main.ts" },
      splitting: true,
      ...libraryOptions,
    },
    also: [
      { folder: "", options: { ...libraryOptions, ...esModule, entryPoints: clientLibrary } },
      { folder: commonJsFolder, options: { ...libraryOptions, ...commonJs, entryPoints: clientLibrary } },
      { folder: "", options: { ...libraryOptions, ...browserOptions } },
    ],
    after: writePackage,
  },
  replica: {
    options: {
      entryPoints: { [programName]: "replica/src/main.ts" },
      // A module that is imported dynamically becomes a file of its own, which is loaded only when it is needed.
      splitting: true,
      plugins: [...programOptions.plugins, lmdbBeside(folderOf("replica")), consoleInside()],
    },
    after: completeForImage,
  },
  operator: { options: { entryPoints: { [programName]: "operator/src/main.ts" } }, after: completeForImage },
};

// An image keeps the permissions of these files, and a pod runs as another user and group.
process.umask(0o022);

for (const name of asked.length > 0 ? asked : Object.keys(targets)) {
  const target = targets[name];
  if (target === undefined)
    throw new Error(`no package ${name}: there are ${Object.keys(targets).join(", ")}`);
  const outdir = folderOf(name);
  // Chunks of an earlier build have other names and would be published too.
  if (values.out === undefined) rmSync(outdir, { recursive: true, force: true });
  const inputs: string[] = [];
  for (const { folder, options } of [{ folder: "", options: target.options }, ...(target.also ?? [])]) {
    const built = await build({
      ...programOptions,
      ...options,
      outdir: join(outdir, folder),
      metafile: true,
    });
    inputs.push(...Object.values(built.metafile.outputs).flatMap((output) => Object.keys(output.inputs)));
  }
  writeLicenses(repositoryRoot, inputs, outdir);
  target.after?.(outdir);
}
