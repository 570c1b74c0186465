import { execFile } from "node:child_process";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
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

/** Node.js writes its cache of compiled code only at a normal exit, and tests kill most of their processes. */
export async function fillCompileCache(programs: Programs, folder: string): Promise<void> {
  const env = { ...process.env, NODE_COMPILE_CACHE: folder };
  for (const program of [programs.replica, programs.operator]) {
    await promisify(execFile)(process.execPath, [program, "--version"], { env });
  }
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
