import { execFileSync } from "node:child_process";
import { cpSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

const packageRoot = join(import.meta.dirname, "..");
/** The folder of the package with the CommonJS build, which `require` loads. */
export const commonJsFolder = "commonjs";
const api = "@opentelemetry/api";

/** Writes package.json, the type declarations and the `rstore` command into the folder of the bundle. */
export function writePackage(folder: string): void {
  writeTypes(folder);
  const { name, version, description, license, type, engines } = JSON.parse(
    readFileSync(join(packageRoot, "package.json"), "utf8"),
  ) as Record<string, unknown>;
  writeJson(join(folder, "package.json"), {
    ...{ name, version, description, license, type, engines },
    bin: { rstore: "./rstore.js" },
    exports: {
      // Bundlers for browsers choose this entry.
      ".": { browser: browserEntry, ...entry("index", "index") },
      "./browser": browserEntry,
      "./tracing": entry("tracing", "tracing/open-telemetry"),
    },
    ...withoutExports,
    // The application's own copy is used, because a tracer provider that is registered with a copy of another version
    // may not be seen.
    peerDependencies: { [api]: "^1.9.0" },
    peerDependenciesMeta: { [api]: { optional: true } },
  });
  writeFileSync(join(folder, "rstore.js"), '#!/usr/bin/env node\nimport "./main.js";\n', { mode: 0o755 });
}

/**
 * For a program that is not published as a package. Without it Node first parses the file as CommonJS, which takes a
 * sixth of a replica's start time.
 */
export function writeModuleType(folder: string): void {
  writeJson(join(folder, "package.json"), { type: "module" });
}

const browserEntry = { types: "./types/browser.d.ts", default: "./browser.js" };

function entry(program: string, types: string) {
  const from = (folder: string) => ({
    types: `${folder}/types/${types}.d.ts`,
    default: `${folder}/${program}.js`,
  });
  return { import: from("."), require: from(`./${commonJsFolder}`) };
}

const commonJsTypes = (name: string): string => `./${commonJsFolder}/types/${name}.d.ts`;

/** For compilers and bundlers that don't read `exports`, such as TypeScript 5 with `module: commonjs`. */
const withoutExports = {
  main: `./${commonJsFolder}/index.js`,
  types: commonJsTypes("index"),
  typesVersions: {
    "*": { browser: [commonJsTypes("browser")], tracing: [commonJsTypes("tracing/open-telemetry")] },
  },
};

/**
 * TypeScript treats a declaration file as CommonJS or as an ES module depending on the nearest package.json, so each
 * kind has its own copy.
 */
function writeTypes(folder: string): void {
  const compiler = join(
    dirname(createRequire(import.meta.url).resolve("typescript/package.json")),
    "bin/tsc",
  );
  const project = join(packageRoot, "tsconfig.types.json");
  const types = join(folder, "types");
  execFileSync(process.execPath, [compiler, "--project", project, "--outDir", types], { stdio: "inherit" });
  for (const path of globSync("**/*.d.ts", { cwd: types })) {
    const text = readFileSync(join(types, path), "utf8");
    writeFileSync(join(types, path), text.replace(/(from "\.[^"]*)\.ts"/g, '$1.js"'));
  }
  cpSync(types, join(folder, commonJsFolder, "types"), { recursive: true });
  writeJson(join(folder, commonJsFolder, "package.json"), { type: "commonjs" });
}

function writeJson(path: string, value: unknown): void {
  writeFileSync(path, `${JSON.stringify(value, null, 2)}\n`);
}
