import { readFileSync } from "node:fs";

const pollMs = 250;

/**
 * Sends this process SIGTERM when the npm that runs it as a command (`npm start`, `npx`) has ended. npm starts a
 * command through a shell and passes signals to that shell only, which does not pass them on; and an npm that is
 * killed passes none. A command in the background (`&`) outlives its npm, as its author wants.
 */
export function endWithNpm() {
  const script = process.env.npm_lifecycle_script;
  if (script === undefined || /(^|[^&<>|])&([^&>]|$)/.test(script)) return;
  const parent = process.ppid;
  const npm = npmAbove(parent, script);
  if (npm === undefined) return;
  let hasHungUp = false;
  // npm ends with its terminal even under `nohup`. The program decides whether it ends too.
  // A service has no terminal, and its SIGHUP may ask a command under a lock to reload.
  if (statOf(process.pid)?.hasTerminal) {
    process.once("SIGHUP", () => {
      hasHungUp = true;
      if (process.listenerCount("SIGHUP") === 0) process.kill(process.pid, "SIGHUP");
    });
  }
  const timer = setInterval(() => {
    if (process.ppid === parent && (npm === parent || statOf(parent)?.parent === npm)) return;
    clearInterval(timer);
    // Signals that have arrived are handled before an immediate, but after a timer.
    setImmediate(() => {
      if (!hasHungUp) process.kill(process.pid, "SIGTERM");
    });
  }, pollMs);
  timer.unref();
}

/**
 * The npm that waits for this process: its parent, or the parent of a shell between them. Undefined where another
 * program is between them, and on systems without /proc.
 *
 * @param {number} parent
 * @param {string} script
 */
function npmAbove(parent, script) {
  try {
    const [program, flag, ...words] = readFileSync(`/proc/${parent}/cmdline`, "utf8").split("\0");
    if (/^npm( |$)/.test(program)) return parent;
    return flag === "-c" && words.join(" ").includes(script) ? statOf(parent)?.parent : undefined;
  } catch {
    return undefined;
  }
}

/** @param {number} pid */
function statOf(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The second field is a name in brackets, which may contain any characters.
    const [_state, parent, _group, _session, terminal] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return { parent: Number(parent), hasTerminal: terminal !== "0" };
  } catch {
    return undefined;
  }
}
