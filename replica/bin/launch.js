import * as nodeModule from "node:module";
import { fileURLToPath } from "node:url";

// An import of node:fs would load all its exports, which takes a tenth of the time of a command.
const { existsSync, statSync } = nodeModule.createRequire(import.meta.url)("node:fs");

/** Set by a launcher, or by `rstore`, for a child that must end with it. The value is not read. */
const launcherVariable = "RSTORE_LAUNCHER_PID";

/**
 * Runs a program in this process: its compiled JavaScript where it is published, its sources in the repository.
 * A Node that is too old for them starts the Node of the npm package `node` and is one program with it: signals,
 * exit code and death pass both ways. This file itself must run on Node 20, which release 0.1.0 accepted.
 *
 * @param {object} program
 * @param {string} program.script the launching script
 * @param {URL} program.source
 * @param {URL} program.compiled
 */
export async function launch({ script, source, compiled }) {
  // The launcher may already have been killed, so it need not be the parent any more.
  if (process.env[launcherVariable] !== undefined && process.send !== undefined) endWithLauncher();
  else if (process.env.npm_lifecycle_script !== undefined) {
    const { endWithNpm } = await import("./end-with-npm.js");
    endWithNpm();
  }
  if (!existsSync(source)) return import(compiled.href);
  const name = /[^/]+(?=\.js$)/.exec(script)?.[0] ?? "";
  endIfPackagesAreDenied(name);
  const program = await programOfCheckout({ name, script, source });
  if (program === undefined) return;
  try {
    await import(program.href);
  } catch (error) {
    // The checkout was updated after its packages were installed.
    const missing = /^Cannot find package '(.+?)'/.exec(error?.message)?.[1];
    if (missing === undefined) throw error;
    console.error(`${name}: the package ${missing} is not installed: run "npm ci"`);
    process.exit(1);
  }
}

/** Node.js reports unreadable packages as missing. The usual advice, to run `npm ci`, would not help then. */
function endIfPackagesAreDenied(name) {
  const folder = fileURLToPath(new URL("../../node_modules", import.meta.url));
  try {
    statSync(`${folder}/.package-lock.json`);
  } catch (error) {
    if (error.code !== "EACCES") return;
    const advice = 'run "chmod -R a+rX" on this folder, or "npm ci" again after "umask 022"';
    console.error(`${name}: this user may not read ${folder}: ${advice}`);
    process.exit(1);
  }
}

/** Returns undefined if another version of Node.js runs the program. */
async function programOfCheckout({ name, script, source }) {
  if (process.features.typescript) {
    const { compiledSources } = await import("./compiled-sources.js");
    const bundle = compiledSources(name);
    // Also caches the code that V8 compiles, if the runtime can.
    if (bundle !== undefined) nodeModule.enableCompileCache?.(fileURLToPath(new URL("v8", bundle)));
    return bundle ?? source;
  }
  const { runOnBundledNode } = await import("./bundled-node.js");
  runOnBundledNode(name, script, launcherVariable);
}

/**
 * The channel closes when the launcher ends in any way. This process is then killed as well, so that a restart finds
 * the disk and the ports free.
 */
function endWithLauncher() {
  delete process.env[launcherVariable];
  const end = () => process.kill(process.pid, "SIGKILL");
  process.on("disconnect", end);
  process.channel?.unref();
  if (!process.connected) end();
}
