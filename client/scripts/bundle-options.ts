import { isBuiltin } from "node:module";
import { fileURLToPath } from "node:url";
import type { BuildOptions, Plugin } from "esbuild";
import packageJson from "../../package.json" with { type: "json" };

export const repositoryRoot = fileURLToPath(new URL("../..", import.meta.url));

/**
 * Loads Node's built-in modules with require(). An ES import reads every export once to bind it, which also runs
 * getters that load more modules: `node:http` alone would load WebSocket and fetch.
 */
const builtinsByRequire: Plugin = {
  name: "builtins-by-require",
  setup(build) {
    build.onResolve({ filter: /^[\w:/]+$/ }, ({ path, kind }) =>
      kind === "import-statement" && isBuiltin(path) ? { path, namespace: "builtin" } : undefined,
    );
    build.onLoad({ filter: /.*/, namespace: "builtin" }, ({ path }) => ({
      contents: `module.exports = require(${JSON.stringify(path)});`,
    }));
  },
};

/**
 * For every program: one file that contains its libraries. Modules that are imported dynamically become files of their
 * own.
 */
export const programOptions = {
  absWorkingDir: repositoryRoot,
  bundle: true,
  platform: "node",
  format: "esm",
  target: `node${/\d+/.exec(packageJson.engines.node)}`,
  sourcemap: true,
  logLevel: "info",
  // CommonJS dependencies call require() for Node's own modules.
  banner: {
    js: 'import { createRequire as __cr } from "node:module"; const require = __cr(import.meta.url);',
  },
  plugins: [builtinsByRequire],
} satisfies BuildOptions;

/** The published client also runs in browsers, Bun and Deno, and other projects' bundlers have to parse it. */
export const clientOptions = { target: "es2022" } satisfies BuildOptions;

/** The client library for browsers: one file that a page can load without a bundler. */
export const browserOptions = {
  ...clientOptions,
  entryPoints: { browser: "client/src/browser.ts" },
  platform: "browser",
  define: { "Promise.withResolvers": "withResolvers" },
  inject: ["client/scripts/with-resolvers.ts"],
  splitting: false,
  banner: {},
  plugins: [],
} satisfies BuildOptions;
