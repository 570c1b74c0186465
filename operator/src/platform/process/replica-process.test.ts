import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execPath, kill } from "node:process";
import { afterEach, beforeEach, expect, test } from "vitest";
import { makeClaim } from "./claim.ts";
import { ReplicaProcess, startProblem } from "./replica-process.ts";
import { slotAddress } from "./slot-address.ts";

const ports = { clientPort: 14_001, peerPort: 14_101, metricsPort: 14_201 };

let folder: string;
let process: ReplicaProcess | undefined;
let notes: string[];
let lines: string[];
let stopped: number;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "rstore-process-"));
  notes = [];
  lines = [];
  stopped = 0;
});
afterEach(async () => {
  process?.kill();
  await process?.stop(1);
  rmSync(folder, { recursive: true });
});

/** Runs this script as the replica. */
function start(script: string): ReplicaProcess {
  const launcher = join(folder, "replica.mjs");
  writeFileSync(launcher, script);
  const address = slotAddress(0, ports, folder);
  process = new ReplicaProcess({
    address,
    claimUid: makeClaim(address.dataDir),
    template: { flags: ["--quota-bytes", "5"], hash: "abc" },
    flags: [],
    logLevel: "warn",
    launcher,
    events: {
      onLine: (line) => lines.push(line),
      onNote: (text) => notes.push(text),
      onStopped: () => stopped++,
    },
  });
  return process;
}

const poll = (probe: () => unknown) => expect.poll(probe, { timeout: 20_000 });
const forever =
  "process.stdin.resume(); setInterval(() => {}, 1000); console.log(process.argv.slice(2).join(' '));";

test("a replica gets its address and settings, and runs until it is stopped", async () => {
  const replica = start(forever);
  await poll(() => lines.length).toBe(1);
  expect(lines[0]).toContain(
    `--data-dir ${join(folder, "replica-0")} --name r0 --client-listen 127.0.0.1:14001`,
  );
  expect(lines[0]).toMatch(/--quota-bytes 5 --supervised$/);
  expect([replica.isRunning, replica.waiting]).toEqual([true, undefined]);
  await replica.stop(20_000);
  expect([replica.isRunning, replica.isStopping, stopped, notes]).toEqual([false, true, 1, []]);
});

test("a replica that does not stop is killed at the deadline", async () => {
  const replica = start(`process.on("SIGTERM", () => {}); ${forever}`);
  await poll(() => lines.length).toBe(1);
  await replica.stop(1);
  expect(notes).toEqual(["did not end within 0.001 s: killed"]);
  expect(stopped).toBe(1);
});

test("a replica that exits is restarted, and is a crash loop from the third time on", async () => {
  const replica = start("process.exit(1)");
  expect(replica.waiting).toBeUndefined();
  await poll(() => notes.at(-1)).toBe("ended with exit code 1; restart in 1 s");
  expect(notes.slice(0, 2)).toEqual([
    "ended with exit code 1; restart in 0.25 s",
    "ended with exit code 1; restart in 0.5 s",
  ]);
  expect(replica.waiting).toBe("CrashLoop");
  await replica.stop(1);
  expect(stopped).toBe(1);
});

test.each([
  [73, "CrashLoop", "its log is damaged, cut off or an old copy (exit code 73)"],
  [64, "ConfigurationError", undefined],
  [77, "CrashLoop", undefined],
])("a replica with exit code %i is not restarted", async (code, waiting, damage) => {
  const replica = start(`process.exit(${code})`);
  await poll(() => notes.length).toBe(1);
  expect(notes[0]).toContain(`ended with exit code ${code} and stays down`);
  expect([replica.isRunning, replica.waiting, replica.damage]).toEqual([false, waiting, damage]);
});

test("a replica is not restarted on another directory (B1)", async () => {
  const replica = start("process.exit(1)");
  rmSync(join(folder, "replica-0"), { recursive: true });
  makeClaim(join(folder, "replica-0"));
  await poll(() => notes.at(-1)).toBe("stays down: its data directory is gone");
  expect([replica.isRunning, replica.waiting]).toEqual([false, "Unschedulable"]);
});

test("a restart is retried while the data directory can't be read", async () => {
  const replica = start("process.exit(1)");
  const claim = join(folder, "replica-0", "claim");
  rmSync(claim);
  mkdirSync(claim);
  await poll(() => notes[1]).toMatch(/^can't be started: EISDIR.*; restart in 0.5 s$/);
  rmSync(claim, { recursive: true });
  writeFileSync(claim, replica.claimUid);
  await poll(() => notes.at(-1)).toMatch(/^ended with exit code 1/);
});

test("a restart is retried while there are too few file descriptors for the pipes", () => {
  const launcher = join(folder, "replica.mjs");
  writeFileSync(launcher, "process.exit(1)");
  const address = slotAddress(0, ports, folder);
  const template = { flags: [], hash: "abc" };
  const options = { address, claimUid: makeClaim(address.dataDir), template, flags: [], launcher };
  const script = `
    import { closeSync, openSync } from "node:fs";
    import { ReplicaProcess } from ${JSON.stringify(new URL("replica-process.ts", import.meta.url))};
    const { stdout } = process;
    const taken = [];
    try {
      for (;;) taken.push(openSync("/dev/null"));
    } catch {}
    // One is enough to read the claim.
    closeSync(taken.pop());
    const onNote = (text) => {
      stdout.write(text + "\\n");
      if (taken.length === 0) replica.kill();
      for (const descriptor of taken.splice(0)) closeSync(descriptor);
    };
    const events = { onLine() {}, onNote, onStopped() {} };
    const replica = new ReplicaProcess({ ...${JSON.stringify(options)}, logLevel: "warn", events });`;
  const command = 'ulimit -n 200 && exec "$0" --input-type=module -e "$1"';
  const result = spawnSync("sh", ["-c", command, execPath, script], { encoding: "utf8", timeout: 20_000 });
  expect(result).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^can't be started: .*EMFILE; restart in 0.25 s\nended with exit code 1;/),
  });
});

test("a start that fails at the limit of processes names that limit", () => {
  const error = Object.assign(new Error("spawn node EAGAIN"), { code: "EAGAIN" });
  expect(startProblem(error)).toContain("ulimit -u");
});

test("a replica that has answered is not starting any more, until it is started again", async () => {
  const replica = start(`console.log(process.pid); ${forever}`);
  await poll(() => lines.length).toBe(2);
  expect(replica.hasAnswered).toBe(false);
  replica.noteAnswer();
  expect(replica.hasAnswered).toBe(true);
  kill(Number(lines[0]), "SIGKILL");
  await poll(() => lines.length).toBe(4);
  expect(replica.hasAnswered).toBe(false);
});
