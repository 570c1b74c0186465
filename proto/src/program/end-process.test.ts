import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

test.each([
  // The lookup waits for the only thread.
  ["a DNS lookup", "read(); lookup('localhost', () => {})"],
  ["a marked read", "abandonAtExit(read())"],
])("a process ends with its code and last output while %s hangs", (_what, hang) => {
  const cwd = mkdtempSync(join(tmpdir(), "rstore-end-process-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync("mkfifo", ["pipe"], { cwd });
  const script = `
    import { lookup } from "node:dns";
    import { readFile } from "node:fs/promises";
    import { abandonAtExit, endProcess } from ${JSON.stringify(new URL("end-process.ts", import.meta.url))};
    const read = () => readFile("pipe");
    process.on("exit", () => console.log("last line"));
    ${hang};
    setTimeout(() => endProcess(75));`;
  const ended = spawnSync(process.execPath, ["--input-type=module", "-e", script], {
    cwd,
    env: { ...process.env, UV_THREADPOOL_SIZE: "1" },
    encoding: "utf8",
    timeout: 20_000,
    killSignal: "SIGKILL",
  });
  expect(ended).toMatchObject({ status: 75, stdout: "last line\n", stderr: "" });
});

test("a process ends with its code if its Node.js was removed", () => {
  const script = `
    import { abandonAtExit, endProcess } from ${JSON.stringify(new URL("end-process.ts", import.meta.url))};
    process.execPath = "/removed/node";
    // Node.js 24 aborts if the call fails.
    process.execve = () => process.kill(process.pid, "SIGKILL");
    abandonAtExit(new Promise(() => {}));
    endProcess(75);`;
  expect(spawnSync(process.execPath, ["--input-type=module", "-e", script]).status).toBe(75);
});
