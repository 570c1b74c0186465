import { join } from "node:path";
import type { Plugin } from "esbuild";
import { copyLmdbModule } from "./lmdb-module.ts";

/**
 * lmdb looks for its native module in node_modules when it is loaded. A bundle has the module as `lmdb.node` in its own
 * folder. It is the build for this machine's platform.
 */
export function lmdbBeside(folder: string): Plugin {
  return {
    name: "lmdb-beside",
    setup(build) {
      build.onResolve({ filter: /^node-gyp-build-optional-packages$/ }, () => ({
        path: "lmdb.node",
        namespace: "lmdb-beside",
      }));
      build.onLoad({ filter: /.*/, namespace: "lmdb-beside" }, () => ({
        contents:
          'import { createRequire } from "node:module";' +
          'export default () => createRequire(import.meta.url)("./lmdb.node");',
      }));
      build.onEnd(() =>
        copyLmdbModule({ os: process.platform, cpu: process.arch }, join(folder, "lmdb.node")),
      );
    },
  };
}
