import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isRunning } from "@rstore/proto/testing/is-running";
import { freePorts } from "@rstore/proto/testing/ports";
import { announced } from "@rstore/proto/testing/skips";
import { afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";

const rstore = fileURLToPath(new URL("../../bin/rstore.js", import.meta.url));
const replica = fileURLToPath(new URL("../../../replica/bin/rstore-replica.js", import.meta.url));
const started: ChildProcess[] = [];

afterEach(() => {
  for (const child of started.splice(0)) child.kill("SIGKILL");
});

interface Launched {
  readonly child: ChildProcess;
  readonly ended: Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>;
  output: string;
}

/** The launcher treats a Node without type stripping as an old version. */
function launch(old: boolean, ...argv: string[]): Launched {
  return launchProgram(rstore, old, argv);
}

function launchProgram(script: string, old: boolean, argv: readonly string[]): Launched {
  const child = spawn(process.execPath, [...(old ? ["--no-strip-types"] : []), script, ...argv]);
  started.push(child);
  const launched: Launched = {
    child,
    output: "",
    ended: new Promise((resolve) => child.once("close", (code, signal) => resolve({ code, signal }))),
  };
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => {
      launched.output += chunk;
    });
  }
  return launched;
}

function childrenOf(pid: number): number[] {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8")
      .trim()
      .split(/\s+/)
      .filter(Boolean)
      .map(Number);
  } catch {
    return [];
  }
}

function descendantsOf(pid: number): number[] {
  return childrenOf(pid).flatMap((child) => [child, ...descendantsOf(child)]);
}

/** Starts a program on a data directory, and waits until it reads the superblock. That read lasts until the test ends. */
async function blockedOnDirectory<T>(start: (folder: string) => T): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), "rstore-tool-"));
  const superblock = join(folder, "superblock");
  spawnSync("mkfifo", [superblock]);
  const program = start(folder);
  const pipe = await open(superblock, "w");
  onTestFinished(async () => {
    await pipe.close();
    rmSync(folder, { recursive: true });
  });
  return program;
}

/** No process listens on this port, even if a cluster runs on the default port of this machine. */
const nowhere = ["--endpoints", "http://127.0.0.1:1"];
/** A command that waits for its standard input. */
const waiting = [...nowhere, "--timeout", "100ms", "put", "key"];

beforeAll(async () => {
  // The first start compiles the sources in a separate process.
  await launch(false, "--version").ended;
});

describe.each([
  ["on a Node that runs TypeScript", false],
  ["on an older Node", true],
])("%s", (_name, old) => {
  test("passes on arguments, output and exit code", async () => {
    const usage = launch(old, "get");
    expect((await usage.ended).code).toBe(2);
    expect(usage.output).toContain("missing required argument");
    const version = launch(old, "--version");
    expect((await version.ended).code).toBe(0);
    expect(version.output).toMatch(/^\d+\.\d+\.\d+/);
  });

  test("passes on standard input, and a signal ends both processes", async () => {
    const piped = launch(old, ...waiting);
    piped.child.stdin!.end("value");
    expect((await piped.ended).code).toBe(6);
    const stopped = launch(old, ...waiting);
    await expect
      .poll(() => !old || childrenOf(stopped.child.pid!).length === 1, { timeout: 10_000 })
      .toBe(true);
    const inner = childrenOf(stopped.child.pid!);
    stopped.child.kill("SIGTERM");
    expect(await stopped.ended).toEqual({ code: null, signal: "SIGTERM" });
    expect(inner.filter(isRunning)).toEqual([]);
  });

  test("the replica's program ends with the command for which it works on a data directory", async () => {
    const { child } = await blockedOnDirectory((folder) => launch(old, "recover", folder));
    const programs = descendantsOf(child.pid!);
    expect(programs).not.toEqual([]);
    child.kill("SIGTERM");
    await expect.poll(() => programs.filter(isRunning), { timeout: 10_000 }).toEqual([]);
  });
});

test("the replica's program also ends with its command in an image, which has no launcher", {
  timeout: 60_000,
}, async () => {
  const main = fileURLToPath(new URL("../../../replica/src/main.ts", import.meta.url));
  const child = await blockedOnDirectory((folder) =>
    spawn(process.execPath, [main, "inspect", "--data-dir", folder], {
      stdio: ["ignore", "ignore", "ignore", "ipc"],
    }),
  );
  started.push(child);
  child.disconnect();
  await expect.poll(() => child.signalCode, { timeout: 10_000 }).toBe("SIGKILL");
});

test.skipIf(announced(process.platform !== "linux" && "they need Linux")).each([
  ["was deleted", 'rmdir "$PWD"'],
  ["its user can't enter, as after `sudo -u rstore`", "chmod 0 ."],
])("a command works in a folder that %s", (_name, loseFolder) => {
  // Without these rights, root can't enter every folder.
  const asAnybody =
    process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : [];
  const script = `cd "$(mktemp -d)"; ${loseFolder}; "$0" "$@"; code=$?; rmdir "$PWD" 2> /dev/null; exit $code`;
  const command = [process.execPath, rstore, "recover", "/nowhere"];
  const [program = "", ...argv] = [...asAnybody, "sh", "-c", script, ...command];
  const { status, stderr } = spawnSync(program, argv, { encoding: "utf8" });
  expect(stderr).toMatch(/^rstore: \/nowhere has no data of a replica: .*lost\+found.*\n$/m);
  expect(status).toBe(1);
});

test("on an older Node, a signal reaches the command line if it comes just after that process was started", () => {
  const signalAtSpawn = `data:text/javascript,${encodeURIComponent(`
    import { ChildProcess } from "node:child_process";
    const { spawn, kill } = ChildProcess.prototype;
    ChildProcess.prototype.spawn = function (options) {
      const result = spawn.call(this, options);
      process.kill(process.pid, "SIGTERM");
      return result;
    };
    ChildProcess.prototype.kill = function (signal) {
      console.log("passed on", signal);
      return kill.call(this, signal);
    };
  `)}`;
  const argv = ["--no-strip-types", "--import", signalAtSpawn, rstore, ...waiting];
  expect(spawnSync(process.execPath, argv, { encoding: "utf8" })).toMatchObject({
    stdout: "passed on SIGTERM\n",
    signal: "SIGTERM",
  });
});

test("on an older Node, the command line ends when its launcher is killed", async () => {
  const { child } = launch(true, ...waiting);
  await expect.poll(() => childrenOf(child.pid!).length, { timeout: 10_000 }).toBe(1);
  const [inner] = childrenOf(child.pid!);
  child.kill("SIGKILL");
  await expect.poll(() => isRunning(inner!), { timeout: 10_000 }).toBe(false);
});

const corePattern = "/proc/sys/kernel/core_pattern";
const dumpsIntoFolder = existsSync(corePattern) && readFileSync(corePattern, "utf8").startsWith("core");

test.skipIf(announced(!dumpsIntoFolder && 'it needs Linux with "sysctl kernel.core_pattern=core"'))(
  "on an older Node, the launcher of a program that aborts writes no core dump of its own",
  async () => {
    const cwd = mkdtempSync(join(tmpdir(), "rstore-core-"));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const argv = ["--core=unlimited", process.execPath, "--no-strip-types", rstore, ...waiting];
    const child = spawn("prlimit", argv, { cwd });
    started.push(child);
    await expect.poll(() => childrenOf(child.pid!).length, { timeout: 10_000 }).toBe(1);
    const [inner] = childrenOf(child.pid!);
    spawnSync("prlimit", ["--core=0", `--pid=${inner}`]);
    process.kill(inner!, "SIGABRT");
    expect(await once(child, "close")).toEqual([null, "SIGABRT"]);
    expect(readdirSync(cwd)).toEqual([]);
  },
);

test.skipIf(announced(!existsSync("/dev/full") && "they need /dev/full"))(
  "a failed write to standard output is an error without a stack trace",
  () => {
    const full = openSync("/dev/full", "w");
    const { status, stderr } = spawnSync(process.execPath, [rstore, "--help"], {
      stdio: ["ignore", full, "pipe"],
      encoding: "utf8",
    });
    closeSync(full);
    expect(status).toBe(1);
    expect(stderr).toMatch(/^rstore: can't write the output: ENOSPC.*\n$/);
  },
);

describe("a replica on an older Node", { timeout: 120_000 }, () => {
  let folder: string;
  const replicas: number[] = [];
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "rstore-launcher-"));
  });
  afterEach(() => {
    for (const pid of replicas.splice(0)) if (isRunning(pid)) process.kill(pid, "SIGKILL");
    rmSync(folder, { recursive: true, maxRetries: 20, retryDelay: 50 });
  });

  function launchReplica(firstPort: number): Launched {
    const listen = ["--client-listen", "--peer-listen", "--metrics-listen"];
    const flags = listen.flatMap((flag, i) => [flag, `127.0.0.1:${firstPort + i}`]);
    const settings = ["--data-dir", join(folder, "data"), "--reserve-bytes", "1MiB", "--log-format", "json"];
    return launchProgram(replica, true, [...flags, ...settings]);
  }

  async function start(firstPort: number): Promise<{ readonly launched: Launched; inner: number }> {
    const launched = launchReplica(firstPort);
    await expect.poll(() => launched.output, { timeout: 60_000 }).toContain("replica.started");
    const [inner] = childrenOf(launched.child.pid!);
    replicas.push(inner!);
    return { launched, inner: inner! };
  }

  test("ends when its launcher is killed, and can start again on the same directory and ports", async () => {
    const firstPort = await freePorts(3);
    const first = await start(firstPort);
    first.launched.child.kill("SIGKILL");
    await expect.poll(() => isRunning(first.inner), { timeout: 10_000 }).toBe(false);
    const second = await start(firstPort);
    process.kill(second.inner, "SIGKILL");
    expect(await second.launched.ended).toEqual({ code: null, signal: "SIGKILL" });
  });

  test("ends when its launcher is killed before it has loaded its first file", async () => {
    const killLauncher = `if (process.send) {
      const launcher = process.ppid;
      console.log(process.pid);
      process.kill(launcher, "SIGKILL");
      while (process.ppid === launcher);
    }`;
    vi.stubEnv("NODE_OPTIONS", `--import=data:text/javascript,${encodeURIComponent(killLauncher)}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    const launched = launchReplica(await freePorts(3));
    await expect.poll(() => launched.output, { timeout: 60_000 }).toMatch(/^\d+\n/);
    const inner = Number.parseInt(launched.output, 10);
    replicas.push(inner);
    // With `--import` the replica loads its sources instead of the bundle, and may notice the end only afterwards.
    await expect.poll(() => isRunning(inner), { timeout: 60_000 }).toBe(false);
  });
});

test("a command is one process on a Node that runs TypeScript", async () => {
  const { child, ended } = launch(false, ...nowhere, "--timeout", "300ms", "get", "key");
  const seen = new Set<number>();
  let over = false;
  void ended.then(() => {
    over = true;
  });
  while (!over) {
    for (const pid of childrenOf(child.pid!)) seen.add(pid);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect([...seen]).toEqual([]);
});
