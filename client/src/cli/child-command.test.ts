import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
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

function isRunning(pid: number): boolean {
  try {
    return !/\) Z/.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return false;
  }
}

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

/** Starts a script that has a background job, and then runs `last`. */
async function startWithJob(last: string): Promise<{ child: ChildCommand; job: number }> {
  const folder = mkdtempSync(join(tmpdir(), "rstore-child-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = `cd '${folder}'; sh -c 'echo $$ > job; exec sleep 600' & ${last}`;
  const child = new ChildCommand(io, ["sh", "-c", script], { env: {} });
  const job = await vi.waitFor(() => {
    const pid = Number(readFileSync(join(folder, "job"), "utf8"));
    expect(pid).toBeGreaterThan(0);
    return pid;
  }, 60_000);
  onTestFinished(() => void (isRunning(job) && process.kill(job, "SIGKILL")));
  return { child, job };
}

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
