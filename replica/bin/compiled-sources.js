import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";

// An import would load all exports of these modules.
const require = createRequire(import.meta.url);
const { accessSync, constants, mkdirSync, readFileSync, statSync } = require("node:fs");
const { join } = require("node:path");

const root = fileURLToPath(new URL("../..", import.meta.url));
const cache = join(root, "node_modules", ".cache", "rstore");

/**
 * The sources of a checkout as one bundle, which starts three times as fast as they do. It is compiled when the program
 * is started for the first time, and again after an edit: beside each bundle lie the bytes that it was made of, and it
 * is used only while every file still has them. Undefined where the sources themselves are to run.
 *
 * @param {string} program `rstore` or `rstore-replica`
 * @returns {URL | undefined}
 */
export function compiledSources(program) {
  if (modulesAreObserved()) return undefined;
  const askedMs = String(Date.now());
  const present = currentBundle(program);
  if (present !== undefined || !canCompile()) return present;
  const compiler = join(root, "client", "scripts", "compile-sources.ts");
  const argv = [compiler, program, cache, askedMs];
  require("node:child_process").spawnSync(process.execPath, argv, { stdio: "ignore" });
  return currentBundle(program);
}

/**
 * What the compiler left behind: a line of JSON that names the bundle, its files and its sources, then the bytes of the
 * sources.
 *
 * @param {string} program
 */
function currentBundle(program) {
  try {
    const record = readFileSync(join(cache, `${program}.sources`));
    const head = record.indexOf("\n");
    const { bundle, outputs, inputs } = JSON.parse(record.toString("utf8", 0, head));
    let at = head + 1;
    for (const [name, length] of inputs) {
      if (!readFileSync(join(root, name)).equals(record.subarray(at, at + length))) return undefined;
      at += length;
    }
    // The bundle is not flushed, so a power failure can leave its files empty or cut off beside a complete record.
    const isComplete = outputs.every(([name, size]) => statSync(join(cache, bundle, name)).size === size);
    return isComplete ? pathToFileURL(join(cache, bundle, "main.js")) : undefined;
  } catch {
    // Nothing was compiled yet, or a source or a file of the bundle was deleted.
    return undefined;
  }
}

/** A debugger and a profiler need the sources, and a module hook may replace one of them. */
function modulesAreObserved() {
  const flags = [...process.execArgv, ...(process.env.NODE_OPTIONS ?? "").split(/\s+/)];
  const observing = /^(-r$|--(require|import|loader|experimental-loader|inspect|cpu-prof|heap-prof))/;
  return flags.some((flag) => observing.test(flag));
}

function canCompile() {
  try {
    mkdirSync(cache, { recursive: true });
    accessSync(cache, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
