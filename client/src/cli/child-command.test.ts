import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test, vi } from "vitest";
import { ChildCommand } from "./child-command.ts";

const terminal = vi.hoisted(() => ({ isThere: false }));
vi.mock("node:tty", () => ({ isatty: () => terminal.isThere }));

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
    const io = {
      stdin: process.stdin,
      stdout: process.stdout,
      stderr: process.stderr,
      env: process.env,
      cwd: "/",
    };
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
    child.killRest();
    await expect.poll(() => pids.filter(isRunning)).toEqual([]);
  },
);
