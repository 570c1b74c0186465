import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { constants } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

/**
 * Runs a launching script again, on the Node of the npm package `node`.
 *
 * @param {string} name of the program
 * @param {string} script
 * @param {string} launcherVariable tells the other process who started it
 */
export function runOnBundledNode(name, script, launcherVariable) {
  const { node, advice } = findBundledNode();
  if (node === undefined) {
    console.error(`${name}: Node ${process.versions.node} can't run TypeScript: use Node 26, or ${advice}`);
    process.exit(1);
  }
  // Listen before the child starts. Otherwise an early signal would end only this process.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"]) {
    process.on(signal, () => child.kill(signal));
  }
  const child = spawn(node, [fileURLToPath(script), ...process.argv.slice(2)], {
    stdio: ["inherit", "inherit", "inherit", "ipc"],
    env: { ...process.env, [launcherVariable]: String(process.pid) },
  });
  child.on("error", (error) => {
    console.error(`${name}: can't run ${node}: ${error.message}`);
    process.exit(1);
  });
  child.on("exit", (code, signal) => {
    if (signal === null) process.exit(code);
    // For a signal that does not end this process.
    process.exitCode = 128 + constants.signals[signal];
    process.removeAllListeners(signal);
    // The launcher's core dump would overwrite that of its child. In /proc, the kernel can't write one.
    if (existsSync("/proc")) process.chdir("/proc");
    process.kill(process.pid, signal);
  });
}

/** @returns {{ node?: string, advice?: string }} the path of the program, or how to install it */
function findBundledNode() {
  let folder;
  try {
    folder = dirname(createRequire(import.meta.url).resolve("node/package.json"));
  } catch {
    return { advice: 'run "npm ci"' };
  }
  const node = join(folder, "bin", "node");
  if (existsSync(node)) return { node };
  return { advice: 'run "npm rebuild node --ignore-scripts=false", because npm ran no install scripts' };
}
