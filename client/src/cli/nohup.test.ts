import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test } from "vitest";
import { codeOfSignal } from "./child-command.ts";

const rstore = fileURLToPath(new URL("../../bin/rstore.js", import.meta.url));

const missing = process.platform === "linux" ? missingProgram("script") : "they need Linux";

test.skipIf(announced(missing)).each([
  ["nohup RSTORE lock a", "SIGTERM"],
  ["nohup RSTORE export", "SIGTERM"],
  ["RSTORE lock a > log 2>&1", "SIGHUP"],
  ["setsid --wait RSTORE lock a < /dev/null > log 2>&1", "SIGHUP"],
  ["npm_lifecycle_script=rstore RSTORE export", "SIGHUP"],
] as const)("in a terminal, `%s` gets SIGHUP, and ends by %s", async (line, signal) => {
  const cwd = mkdtempSync(join(tmpdir(), "rstore-nohup-"));
  // Accepts connections and never answers.
  const server = createServer((socket) => socket.unref()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const env = {
    PATH: process.env.PATH,
    NODE: process.execPath,
    PROGRAM: rstore,
    RSTORE_ENDPOINTS: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  };
  const command = `sh -c 'echo $$ > pid; exec "$NODE" "$PROGRAM" --timeout 10m "$@"' sh`;
  const argv = ["--return", "--command", `${line.replace("RSTORE", () => command)}; exit $?`, "/dev/null"];
  const terminal = spawn("script", argv, { cwd, env });
  onTestFinished(() => {
    terminal.kill("SIGKILL");
    server.close();
    rmSync(cwd, { recursive: true });
  });
  await once(server, "connection");
  const pid = Number(readFileSync(join(cwd, "pid"), "utf8"));
  process.kill(pid, "SIGHUP");
  if (signal === "SIGTERM") process.kill(pid, signal);
  expect((await once(terminal, "exit"))[0]).toBe(codeOfSignal(signal));
});
