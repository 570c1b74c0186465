import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test } from "vitest";

const launcher = new URL("../../../replica/bin/end-with-npm.js", import.meta.url);

/**
 * Ignores SIGHUP, and sends it to itself and to npm. It prints its fate after the launcher has noticed the end of npm:
 * timers of one process fire in order, and the launcher polls more often than once a second.
 */
const program = `
import { endWithNpm } from "${launcher}";
endWithNpm();
const npm = process.ppid;
const end = (fate) => {
  console.log(fate);
  process.exit();
};
process.on("SIGTERM", () => end("ended"));
process.on("SIGHUP", () => process.kill(npm, "SIGHUP"));
process.kill(process.pid, "SIGHUP");
setInterval(() => {
  if (process.ppid !== npm) setTimeout(() => setImmediate(() => setImmediate(end, "survived")), 1000);
}, 50);
`;

const missing = process.platform === "linux" ? missingProgram("script") : "they need Linux";

test.skipIf(announced(missing)).each([
  ["in a terminal outlives its npm", "nohup npm start", "survived"],
  ["without a terminal ends with its npm", "setsid npm start", "ended"],
])("a program that ignores SIGHUP %s", async (_what, line, fate) => {
  const cwd = mkdtempSync(join(tmpdir(), "rstore-npm-"));
  writeFileSync(join(cwd, "program.mjs"), program);
  writeFileSync(
    join(cwd, "package.json"),
    JSON.stringify({ scripts: { start: 'exec "$OURS" program.mjs' } }),
  );
  const env = { PATH: process.env.PATH, HOME: cwd, OURS: process.execPath };
  // The pipe keeps the terminal open until the program has ended.
  const command = `${line} --silent --no-update-notifier | cat > fate`;
  const terminal = spawn("script", ["--command", command, "/dev/null"], { cwd, env });
  onTestFinished(() => {
    terminal.kill("SIGKILL");
    rmSync(cwd, { recursive: true });
  });
  await once(terminal, "exit");
  expect(readFileSync(join(cwd, "fate"), "utf8")).toContain(fate);
});
