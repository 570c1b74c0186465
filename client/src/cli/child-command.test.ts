import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isRunning } from "@rstore/proto/testing/is-running";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test, vi } from "vitest";
import { ChildCommand } from "./child-command.ts";

const terminal = vi.hoisted(() => ({ isThere: false }));
vi.mock("node:tty", () => ({ isatty: () => terminal.isThere }));

const io = {
  stdin: process.stdin,
  stdout: process.stdout,
  stderr: process.stderr,
  env: process.env,
  cwd: "/",
};

test.skipIf(announced(process.platform !== "linux" && "they need Linux")).each([true, false])(
  "what a command has started ends with it (on a terminal: %s)",
  async (isTerminal) => {
    terminal.isThere = isTerminal;
    const folder = mkdtempSync(join(tmpdir(), "rstore-child-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const pidOf = (name: string) => Number(readFileSync(join(folder, name), "utf8"));
    // One process ends at SIGTERM, as its parent does. The other one ignores it.
    const stubborn = 'trap "" TERM; echo $$ > stubborn; while :; do sleep 1; done';
    const script = `cd '${folder}'; sh -c '${stubborn}' & sleep 600 & echo $! > sleeper; wait`;
    const child = new ChildCommand(io, ["sh", "-c", script], { env: {} });
    const pids = await vi.waitFor(() => {
      const found = [pidOf("stubborn"), pidOf("sleeper")];
      expect(found.every((pid) => pid > 0)).toBe(true);
      return found;
    }, 60_000);
    onTestFinished(() => {
      for (const pid of pids) if (isRunning(pid)) process.kill(pid, "SIGKILL");
    });
    child.kill("SIGTERM");
    expect(await child.exitCode).toBe(143);
    child.kill("SIGKILL");
    await expect.poll(() => pids.filter(isRunning)).toEqual([]);
  },
);

/** Starts a script that has `program` as a background job, and then runs `last`. */
async function startWithJob(
  last: string,
  program = "sleep 600",
): Promise<{ child: ChildCommand; job: number }> {
  const folder = mkdtempSync(join(tmpdir(), "rstore-child-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = `cd '${folder}'; sh -c 'echo $$ > job; exec ${program}' & ${last}`;
  const child = new ChildCommand(io, ["sh", "-c", script], { env: {} });
  const job = await vi.waitFor(() => {
    const pid = Number(readFileSync(join(folder, "job"), "utf8"));
    expect(pid).toBeGreaterThan(0);
    return pid;
  }, 60_000);
  onTestFinished(() => void (isRunning(job) && process.kill(job, "SIGKILL")));
  return { child, job };
}

test.skipIf(announced(process.platform === "linux" ? missingProgram("python3") : "it needs Linux"))(
  "a program whose main thread has ended runs until its last thread ends",
  async () => {
    terminal.isThere = false;
    const program = [
      "import ctypes, threading, time",
      "threading.Thread(target=time.sleep, args=[600]).start()",
      "ctypes.CDLL(None).pthread_exit(0)",
    ].join("; ");
    const { child, job } = await startWithJob("exit 0", `python3 -c "${program}"`);
    await child.exitCode;
    const status = () => readFileSync(`/proc/${job}/status`, "utf8");
    await expect.poll(status, { timeout: 60_000 }).toContain("zombie");
    expect(child.findRest()).toEqual([job]);
  },
);

test("a command that ends by itself may leave a daemon", async () => {
  terminal.isThere = false;
  const { child, job } = await startWithJob("exit 0");
  expect(await child.exitCode).toBe(0);
  await child.waitForRest();
  expect(() => process.kill(job, 0)).not.toThrow();
});

test.skipIf(announced(process.platform !== "linux" && "it needs Linux"))(
  "a second Ctrl-C ends the background jobs of a script, which ignore the first",
  async () => {
    terminal.isThere = false;
    const { child, job } = await startWithJob("wait");
    child.pass("SIGINT");
    expect(await child.exitCode).toBe(130);
    expect(child.findRest()).toEqual([job]);
    child.pass("SIGINT");
    await child.waitForRest();
    expect(isRunning(job)).toBe(false);
  },
);

test.each([
  ["DIR/crlf.sh", 127, "must not end with CRLF"],
  ["DIR/plain.sh", 126, "not an executable file"],
  ["DIR/missing.sh", 127, "no such file"],
  ["DIR/plain.sh/below", 126, "plain.sh/below: "],
  ["package.json", 127, "write ./package.json"],
  ["cat -v file", 127, "use sh -c"],
  ["", 127, "its name is empty"],
])("the error for the command '%s' names the cause", async (program, exitCode, text) => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-child-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "crlf.sh"), "#!/bin/sh\r\n", { mode: 0o755 });
  writeFileSync(join(folder, "plain.sh"), "#!/bin/sh\n");
  const run = async () => new ChildCommand(io, [program.replace("DIR", folder)], { env: {} }).exitCode;
  await expect(run()).rejects.toMatchObject({ exitCode, message: expect.stringContaining(text) });
});

test("Ctrl-Z suspends a command that has its own process group, until this process goes on", async () => {
  terminal.isThere = false;
  const child = new ChildCommand(io, ["sleep", "600"], { env: {} });
  const kill = vi.spyOn(process, "kill").mockReturnValue(true);
  process.emit("SIGTSTP");
  const sent = kill.mock.calls.map(
    ([pid, signal]) => `${signal} to ${pid < 0 ? "the group" : "this process"}`,
  );
  kill.mockRestore();
  child.kill("SIGKILL");
  await child.exitCode;
  expect(sent).toEqual(["SIGSTOP to the group", "SIGTSTP to this process", "SIGCONT to the group"]);
  expect(process.listenerCount("SIGTSTP")).toBe(0);
});
