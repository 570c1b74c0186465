import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { constants, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { announced } from "../../testing/skips.ts";

test.each([
  // The read occupies the only thread of libuv's pool, so the DNS lookup hangs.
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

test("endProcess keeps the exit code if the Node.js binary was deleted", () => {
  const script = `
    import { abandonAtExit, endProcess } from ${JSON.stringify(new URL("end-process.ts", import.meta.url))};
    process.execPath = "/removed/node";
    // Node.js 24 aborts if the call fails.
    process.execve = () => process.kill(process.pid, "SIGKILL");
    abandonAtExit(new Promise(() => {}));
    endProcess(75);`;
  expect(spawnSync(process.execPath, ["--input-type=module", "-e", script]).status).toBe(75);
});

test.skipIf(announced(process.platform === "linux" ? undefined : "it needs Linux"))(
  "a process that abandons a read leaves its pipes blocking for the next program",
  () => {
    const script = `
      import { abandonAtExit, endProcess } from ${JSON.stringify(new URL("end-process.ts", import.meta.url))};
      process.stdin, process.stdout, process.stderr;
      abandonAtExit(new Promise(() => {}));
      endProcess(0);`;
    const line = '"$0" --input-type=module -e "$1"; grep -h ^flags /proc/self/fdinfo/[012]';
    const { stdout } = spawnSync("sh", ["-c", line, process.execPath, script], { encoding: "utf8" });
    const flags = stdout.match(/\d+/g)?.map((octal) => Number.parseInt(octal, 8) & constants.O_NONBLOCK);
    expect(flags).toEqual([0, 0, 0]);
  },
);

test("a finished program waits for its timers and for a slow reader, but not for a lookup", async () => {
  const script = `
    import { pbkdf2 } from "node:crypto";
    import { lookup } from "node:dns";
    import { endDespiteLookups } from ${JSON.stringify(new URL("end-process.ts", import.meta.url))};
    // pbkdf2 occupies the only thread of libuv's pool, so the DNS lookup hangs.
    pbkdf2("", "", 2 ** 31 - 1, 64, "sha512", () => {});
    lookup("localhost", () => {});
    setTimeout(() => {
      process.stdout.write(Buffer.alloc(4_000_000));
      setTimeout(() => console.error("read now"), 300).unref();
    }, 300);
    endDespiteLookups(6);`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
    env: { ...process.env, UV_THREADPOOL_SIZE: "1" },
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const ended = once(child, "exit");
  await once(child.stderr, "readable");
  expect((await buffer(child.stdout)).length).toBe(4_000_000);
  expect(await ended).toEqual([6, null]);
});
