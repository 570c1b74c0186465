import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { scratchDirectory } from "../cluster/reaper.ts";

/** Replica and operator as one JavaScript file each, which start several times as fast as the sources. */
export interface Programs {
  readonly replica: string;
  readonly operator: string;
}

const root = fileURLToPath(new URL("../..", import.meta.url));

export async function buildPrograms(): Promise<Programs> {
  const folder = scratchDirectory("programs");
  // The native module of the replica.
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  await bundlePrograms(root, { replica: "replica/src/main.ts", operator: "operator/src/main.ts" }, folder);
  return { replica: join(folder, "replica.mjs"), operator: join(folder, "operator.mjs") };
}

/** @param sources folder of the entry points */
export async function bundlePrograms(
  sources: string,
  entryPoints: Readonly<Record<string, string>>,
  folder: string,
): Promise<void> {
  await build({
    absWorkingDir: sources,
    entryPoints: { ...entryPoints },
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    external: ["lmdb"],
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    logLevel: "warning",
    // CommonJS dependencies call require() for Node's own modules.
    banner: {
      js: 'import { createRequire as __cr } from "node:module"; const require = __cr(import.meta.url);',
    },
  });
}
