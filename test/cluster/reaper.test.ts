import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { isRunning } from "@rstore/proto/testing/is-running";
import { announced } from "@rstore/proto/testing/skips";
import { expect, it, onTestFinished } from "vitest";
import { eventually } from "./eventually.ts";
import { scratchDirectory } from "./reaper.ts";

/** Starts an idle process whose command line contains the argument. */
function startWith(argument: string): ChildProcess {
  const child = spawn("sh", ["-c", "read line", argument]);
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

/** Creates a scratch directory, prints its path, and waits. */
const owner = `
import { scratchDirectory } from ${JSON.stringify(new URL("./reaper.ts", import.meta.url).href)};
console.log(scratchDirectory("owned"));
process.stdin.resume();
`;

it.skipIf(announced(process.platform !== "linux" && "it needs Linux"))(
  "a killed test loses its directory and the processes that use it, and nothing else, also if TMPDIR has a space",
  async () => {
    const other = join(scratchDirectory("reaper"), "my");
    const TMPDIR = `${other} files`;
    for (const folder of [other, TMPDIR]) mkdirSync(folder);
    const test = spawn(process.execPath, ["--input-type=module", "-e", owner], {
      env: { TMPDIR, PATH: process.env.PATH },
    });
    onTestFinished(() => void test.kill("SIGKILL"));
    const [directory] = await once(createInterface(test.stdout), "line");
    const [user, bystander] = [startWith(`--data-dir=${directory}/r1`), startWith(other)];
    user.kill("SIGSTOP");

    test.kill("SIGKILL");
    await eventually("the directory is deleted", () => !existsSync(directory));
    await eventually("its user is killed", () => !isRunning(user.pid!));
    expect(isRunning(bystander.pid!)).toBe(true);
    expect(existsSync(other)).toBe(true);
  },
);
