import { fileURLToPath } from "node:url";
import { build } from "esbuild";

/** Bundles the writer's program into one JavaScript file that fits into a ConfigMap. */
export async function bundleWriter(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL("./writer/main.ts", import.meta.url))],
    bundle: true,
    minify: true,
    platform: "node",
    format: "esm",
    target: "node26",
    write: false,
    // CommonJS dependencies call require() for Node's own modules.
    banner: {
      js: 'import { createRequire as __cr } from "node:module"; const require = __cr(import.meta.url);',
    },
  });
  return outputFiles[0]!.text;
}
