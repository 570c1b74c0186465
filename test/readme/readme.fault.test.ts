import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { processesOf } from "../cluster/processes-of.ts";
import { removeScratch, scratchDirectory, watchProcess } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { Network, whyNoNamespaces } from "../namespaces/network.ts";
import { copyCheckout, shellBlocks } from "./checkout.ts";

/** The first start in a checkout compiles its programs. */
const startTimeoutMs = 240_000;
/** npx is slow on a busy machine. */
const commandTimeoutMs = 120_000;

/**
 * Runs the exact commands of README.md in a copy of this checkout. If possible, it uses a network namespace, because
 * the commands use the default ports.
 */
describe("the README", { timeout: 3 * commandTimeoutMs }, () => {
  let directory: string;
  let network: Network | undefined;
  let start: ChildProcess;
  let output = "";
  let blocks: string[][];

  const inNetwork = (command: string): [string, string[]] =>
    network === undefined
      ? ["bash", ["-c", command]]
      : ["ip", ["netns", "exec", network.namespaceOf("here"), "bash", "-c", command]];

  function shell(command: string): Promise<string> {
    const [file, args] = inNetwork(command);
    return new Promise((resolve, reject) => {
      const options = { cwd: directory, env: cleanEnvironment(), timeout: commandTimeoutMs };
      execFile(file, args, options, (error, stdout, stderr) => {
        if (error === null) resolve(stdout);
        else reject(new Error(`${command}: ${error.message}\n${stderr}`));
      });
    });
  }

  beforeAll(async () => {
    directory = scratchDirectory("readme");
    copyCheckout(directory);
    if (whyNoNamespaces() === undefined) {
      network = new Network();
      network.addHost("here");
    }
    blocks = shellBlocks(readFileSync(join(directory, "README.md"), "utf8"), "Start on one machine");
    const [file, args] = inNetwork("exec npm start");
    // A separate process group, which receives Ctrl-C as from a terminal.
    start = spawn(file, args, { cwd: directory, env: cleanEnvironment(), detached: true });
    watchProcess(start.pid!);
    for (const stream of [start.stdout!, start.stderr!]) stream.on("data", (chunk) => (output += chunk));
  });
  afterEach(({ task }) => {
    if (task.result?.state === "fail") console.error(output);
  });
  afterAll(async () => {
    for (const { pid } of directory === undefined ? [] : processesOf(directory)) {
      try {
        process.kill(pid, "SIGKILL");
      } catch {
        // It has already ended.
      }
    }
    network?.close();
    removeScratch(directory);
  });

  it("begins with `npm ci && npm start`, which reports when the cluster is ready", async () => {
    expect(blocks[0]).toEqual(["npm ci && npm start"]);
    await eventually("it is ready", () => output.includes("rstore is ready"), { timeoutMs: startTimeoutMs });
    const addresses = [4001, 4002, 4003].map((port) => output.includes(`clients http://127.0.0.1:${port}`));
    expect(addresses).toEqual([true, true, true]);
  });

  it("its commands work as they are written", async () => {
    const [put, get, rstorePut, rstoreGet, list] = blocks[1]!;
    expect(JSON.parse(await shell(put!))).toMatchObject({ success: true, key: "name", value: "Alice" });
    expect(JSON.parse(await shell(get!))).toMatchObject({ key: "name", value: "Alice" });
    await shell(rstorePut!);
    expect((await shell(rstoreGet!)).trim()).toBe("hello");
    expect((await shell(list!)).match(/voter/g)).toHaveLength(3);
  });

  it("the commands that `npm start` prints work as printed", async () => {
    const printed = output.split("\n").filter((line) => /^ {2}(curl|npx) /.test(line));
    expect(printed).toHaveLength(3);
    for (const command of printed) await shell(command.trim());
  });

  it("the program and the commands of docs/guide/clients.md work as they are written", async () => {
    const guide = readFileSync(join(directory, "docs/guide/clients.md"), "utf8");
    writeFileSync(join(directory, "guide.ts"), /^```ts\n(.*?)^```$/ms.exec(guide)![1]!);
    expect(await shell("node_modules/.bin/node guide.ts")).toMatch(/^\d+n green\nconfig\/color \d+n\n$/);
    const [connect, plain] = shellBlocks(guide, "By curl")[0]!;
    expect(JSON.parse(await shell(connect!))).toMatchObject({ keyValue: { value: "cmVk", version: "2" } });
    expect(JSON.parse(await shell(plain!))).toMatchObject({ key: "config/color", value: "red" });
  });

  it("a second start in the same directory gives advice", async () => {
    await expect(shell("npm start")).rejects.toThrow(/already|running|runs/);
  });

  it("a killed replica is restarted, and the others serve in the meantime", async () => {
    const victim = processesOf(directory).find(({ command }) => /rstore-replica/.test(command))!;
    await shell(`kill -9 ${victim.pid}`);
    await shell(
      "npx rstore --endpoints http://127.0.0.1:4001,http://127.0.0.1:4002,http://127.0.0.1:4003 put still here",
    );
    await eventually(
      "all three answer",
      async () => {
        const states = [4001, 4002, 4003].map((port) => shell(`curl -sf http://127.0.0.1:${port}/key/still`));
        return (await Promise.all(states)).every((answer) => answer.includes("here"));
      },
      { timeoutMs: 30_000 },
    );
  });

  it("Ctrl-C stops all processes cleanly", async () => {
    const ended = once(start, "exit");
    process.kill(-start.pid!, "SIGINT");
    await ended;
    await eventually("no process is left", () => processesOf(directory).length === 0);
    expect(output).toContain("all replicas have stopped");
  });
});
