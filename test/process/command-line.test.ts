import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { isRunning } from "@rstore/proto/testing/is-running";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it, onTestFinished } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { useCluster } from "../cluster/use-cluster.ts";

const program = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));

/** A running command. */
class Running {
  readonly child: ChildProcess;
  readonly code: Promise<number | null>;
  stdout = "";
  stderr = "";

  constructor(endpoints: string, argv: readonly string[], stdin = "", nodeFlags: readonly string[] = []) {
    const options = ["--endpoints", endpoints, "--timeout", "30s"];
    this.child = spawn(process.execPath, [...nodeFlags, program, ...options, ...argv], {
      env: cleanEnvironment(),
      stdio: "pipe",
    });
    this.child.stdout?.on("data", (text) => (this.stdout += text));
    this.child.stderr?.on("data", (text) => (this.stderr += text));
    this.child.stdin?.end(stdin);
    this.code = once(this.child, "close").then(([code]) => code);
    onTestFinished(() => void this.child.kill("SIGKILL"));
  }

  /** Waits until the command has printed this text. */
  async prints(text: string): Promise<void> {
    const { child } = this;
    await eventually(`"${text}"`, () => this.stdout.includes(text) || child.exitCode !== null);
    expect(this.stdout, this.stderr).toContain(text);
  }
}

describe("the command line with real replicas", () => {
  const cluster = useCluster(3);
  const start = (argv: readonly string[], stdin?: string, nodeFlags?: readonly string[]) =>
    new Running(
      cluster()
        .running.map(({ clientUrl }) => clientUrl)
        .join(),
      argv,
      stdin,
      nodeFlags,
    );
  const rstore = async (argv: readonly string[], stdin?: string): Promise<string> => {
    const run = start(argv, stdin);
    expect(await run.code, `${argv.join(" ")}: ${run.stderr}`).toBe(0);
    return run.stdout;
  };

  it("txn runs one of its lists, with input in etcdctl's syntax and in JSON", async () => {
    const text = 'mod("t") = "0"\n\nput t "a b"\nput t/2 x\n\nget t --prefix\ndel t/ --prefix\n';
    expect(await rstore(["txn"], text)).toBe("SUCCESS\n\nOK\n\nOK\n");
    expect(await rstore(["txn"], text)).toBe("FAILURE\n\nt\na b\nt/2\nx\n\n1\n");
    const json = '{"compares":[{"key":"t","exists":true}],"success":[{"type":"get","key":"t"}]}';
    const { succeeded, results } = JSON.parse(await rstore(["txn", "-o", "json"], json));
    expect([succeeded, results[0].keyValue.value]).toEqual([true, "a b"]);
  });

  it("a key is deleted with its lease, unless it was detached from the lease", async () => {
    const lease = (await rstore(["lease", "grant", "10m"])).trim();
    await rstore(["put", "leased/a", "1", "--lease", lease]);
    await rstore(["put", "leased/b", "1", "--lease", lease]);
    await rstore(["put", "leased/b", "2", "--keep-lease"]);
    expect(await rstore(["lease", "show", lease, "--keys"])).toMatch(/left\nleased\/a\nleased\/b\n$/);
    await rstore(["put", "leased/b", "--keep-value"]);
    const missing = start(["put", "leased/c", "--keep-value"]);
    expect([await missing.code, missing.stderr]).toEqual([
      3,
      "rstore: the key does not exist, so it has no value or lease to keep\n",
    ]);
    expect(await rstore(["lease", "list"])).toContain(lease);
    expect(await rstore(["lease", "revoke", lease])).toContain("deleted 1 key");
    expect(await rstore(["range", "--prefix", "leased/"])).toMatch(/leased\/b.*2\n$/);
    const gone = start(["lease", "keep-alive", lease]);
    expect([await gone.code, gone.stderr]).toEqual([
      3,
      `rstore: lease ${lease} does not exist or has ended\n`,
    ]);
  });

  it("watch prints every change once, even if its replica is killed, and ends with SIGTERM", async () => {
    const watch = start(["watch", "w/", "--prefix", "--from", "1"]);
    await rstore(["put", "w/first", "0"]);
    await watch.prints("w/first\t0");
    const killed = cluster().running;
    for (const replica of killed) {
      await replica.kill();
      await replica.start();
      await cluster().leader();
      await rstore(["put", `w/${replica.name}`, "x"]);
    }
    await watch.prints(`w/${killed.at(-1)!.name}`);
    watch.child.kill("SIGTERM");
    expect(await watch.code).toBe(0);
    const keys = watch.stdout
      .trimEnd()
      .split("\n")
      .map((line) => line.split("\t")[2]);
    expect(keys).toEqual(["w/first", ...killed.map(({ name }) => `w/${name}`)]);
  });

  it("watch runs a command for each change, one at a time, and reports failures", async () => {
    const script = 'echo "begin $RSTORE_EVENT_TYPE $RSTORE_EVENT_KEY"; cat; echo " end"; exit 4';
    const watch = start(["watch", "e", "--from", "1", "--exec", "--", "sh", "-c", script]);
    for (const value of ["1", "2", "3"]) await rstore(["put", "e", value]);
    await rstore(["del", "e"]);
    await watch.prints("begin delete e\n end");
    watch.child.kill("SIGINT");
    expect(await watch.code).toBe(0);
    const puts = ["1", "2", "3"].map((value) => `begin put e\n${value} end\n`);
    expect(watch.stdout).toBe(`${puts.join("")}begin delete e\n end\n`);
    expect(watch.stderr.match(/sh ended with code 4: put of e/g)).toHaveLength(3);
  });

  it("watch starts no command after a signal, although it has received more changes", async () => {
    await rstore(["txn"], "\nput s/1 600\nput s/2 0\n");
    const script = 'read seconds; echo "$RSTORE_EVENT_KEY"; exec sleep "$seconds"';
    const watch = start(["watch", "s/", "--prefix", "--current", "--exec", "--", "sh", "-c", script]);
    await watch.prints("s/1");
    watch.child.kill("SIGTERM");
    expect([await watch.code, watch.stdout]).toEqual([0, "s/1\n"]);
  });

  it("lock runs one command at a time, with an increasing token, and returns its exit code", async () => {
    const script = 'echo "$RSTORE_LOCK_TOKEN"; read line; exit 9';
    const first = start([
      "lock",
      "locks/a",
      "--",
      "sh",
      "-c",
      `echo $RSTORE_LOCK_TOKEN; trap "exit 8" TERM; sleep 600 & wait`,
    ]);
    await first.prints("\n");
    const second = start(["lock", "locks/a", "--", "sh", "-c", script]);
    const third = start(["lock", "locks/a", "--wait", "1s", "--", "echo", "never"]);
    expect([await third.code, third.stdout]).toEqual([4, ""]);
    expect(third.stderr).toContain("another process holds the lock locks/a");
    expect(await start(["lock", "locks/a", "--wait", "0", "--", "true"]).code).toBe(4);
    expect(second.stdout).toBe("");
    first.child.kill("SIGTERM");
    expect(await first.code).toBe(8);
    expect(await second.code).toBe(9);
    expect(Number(second.stdout)).toBeGreaterThan(Number(first.stdout));
    expect(await start(["lock", "locks/a", "--wait", "0", "--", "true"]).code).toBe(0);
    expect(await rstore(["range", "--prefix", "locks/", "--count"])).toBe("0\n");
  });

  it("when the lock is lost, a command and its child processes get time to end, and are then killed", async () => {
    // The inner shell ignores SIGTERM.
    const inner = `trap "" TERM; echo "inner $$"; while :; do sleep 1; done`;
    const script = `sh -c '${inner}' & echo "$RSTORE_LOCK_KEY"; wait`;
    const holder = start(["lock", "locks/b", "--ttl", "3s", "--", "sh", "-c", script]);
    await holder.prints("inner ");
    await holder.prints("locks/b/");
    const lease = /locks\/b\/(\w+)/.exec(holder.stdout)![1]!;
    const innerPid = Number(/inner (\d+)/.exec(holder.stdout)![1]);
    onTestFinished(() => void (isRunning(innerPid) && process.kill(innerPid, "SIGKILL")));
    await rstore(["lease", "revoke", lease]);
    expect(await holder.code).toBe(7);
    // The renewal of the lease, or the check of the key, notices it first.
    expect(holder.stderr).toMatch(new RegExp(`lost the lock locks/b: .*${lease}.* has ended`));
    // The outer shell has ended at SIGTERM, and the inner one was not killed with it.
    if (process.platform === "linux")
      expect(holder.stderr).toMatch(new RegExp(`waiting for processes that sh has started: .*${innerPid}`));
    await eventually("the inner shell has ended", () => !isRunning(innerPid));
  });

  it.skipIf(announced(process.platform !== "linux" && "it needs Linux"))(
    "after a signal, a lock is kept until the programs of its script have ended",
    async () => {
      // The outer shell ends at SIGTERM at once. The inner one goes on until SIGUSR1.
      const inner = `trap : TERM; trap exit USR1; echo "inner $$"; while :; do sleep 0.1; done`;
      const holder = start(["lock", "locks/c", "--", "sh", "-c", `sh -c '${inner}'; :`]);
      await holder.prints("inner ");
      const pid = Number(/inner (\d+)/.exec(holder.stdout)![1]);
      onTestFinished(() => void (isRunning(pid) && process.kill(pid, "SIGKILL")));
      holder.child.kill("SIGTERM");
      await eventually("the holder waits", () => holder.stderr.includes("waiting for processes that sh"));
      expect(await start(["lock", "locks/c", "--wait", "0", "--", "true"]).code).toBe(4);
      process.kill(pid, "SIGUSR1");
      expect(await holder.code).toBe(143);
      expect(await start(["lock", "locks/c", "--wait", "0", "--", "true"]).code).toBe(0);
    },
  );

  it.each(["USR1", "USR2"] as const)(
    "SIG%s reaches the command of a lock through the launcher of an older Node.js",
    async (signal) => {
      const script = `trap 'exit 42' ${signal}; echo ready; while :; do sleep 0.1; done`;
      const holder = start(["lock", "signalled", "--", "sh", "-c", script], "", ["--no-strip-types"]);
      await holder.prints("ready");
      holder.child.kill(`SIG${signal}`);
      expect(await holder.code).toBe(42);
    },
  );

  it("elect shows the leader to other clients", async () => {
    const observer = start(["elect", "leaders/a", "--observe"]);
    await observer.prints("(nobody)");
    const leader = start(["elect", "leaders/a", "--value", "me", "-o", "json"]);
    await observer.prints("me\n");
    await leader.prints('"name":"leaders/a"');
    leader.child.kill("SIGINT");
    expect(await leader.code).toBe(0);
    await observer.prints("me\n(nobody)");
  });

  it("export and import copy the keys, and top shows the members", async () => {
    await rstore(["put", "copied/a", "1"]);
    const exported = await rstore(["export", "--prefix", "copied/"]);
    await rstore(["import", "--prefix", "copied/", "--dest-prefix", "copy/"], exported);
    expect(await rstore(["get", "copy/a"])).toBe("1");
    const { members } = JSON.parse(await rstore(["top", "--once", "-o", "json"]));
    expect(members.map(({ role }: { role: string }) => role).sort()).toEqual([
      "follower",
      "follower",
      "leader",
    ]);
    for (const member of members) expect(member.requestsPerSecond).toBeGreaterThan(0);
  });
});
