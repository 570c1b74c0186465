import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough, Writable } from "node:stream";
import { Code, ConnectError } from "@connectrpc/connect";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import type { Command } from "commander";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { defaultConnectionOptions } from "../session.ts";
import { runCli as rstore } from "../testing/cli-run.ts";
import { clientOf } from "../testing/client-harness.ts";
import { FakeReplica, operationError } from "../testing/fake-replica.ts";
import { FakeStore } from "../testing/fake-store.ts";
import { TcpProxy } from "../testing/tcp-proxy.ts";
import { createProgram, run } from "./program.ts";

let fake: FakeReplica;
beforeAll(async () => {
  fake = await new FakeReplica().start();
});
afterAll(() => fake.stop());
beforeEach(() => {
  fake.store = new FakeStore();
  fake.hooks = {};
});

function at(...argv: string[]): string[] {
  return ["--endpoints", fake.url, "--timeout", "20s", ...argv];
}

test("elect refuses a command that --observe would not run", async () => {
  const result = await rstore(at("elect", "a", "--observe", "--", "./job.sh"));
  expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('does not run "./job.sh"') });
});

describe("keys", () => {
  test("a value is stored and printed byte for byte: from an argument, from a pipe, and in other encodings", async () => {
    expect(await rstore(at("put", "a", "hello"))).toMatchObject({ code: 0, stdout: "OK, revision 2\n" });
    expect(await rstore(at("get", "a"))).toMatchObject({ code: 0, stdout: "hello" });
    expect(await rstore(at("get", "a"), { stdoutIsTTY: true })).toMatchObject({ stdout: "hello\n" });
    const bytes = new Uint8Array([0, 255, 10]);
    await rstore(at("put", "b"), { stdin: bytes });
    expect((await rstore(at("get", "b"))).stdoutBytes).toEqual(Buffer.from(bytes));
    await rstore(at("put", "c", "-"), { stdin: "dash" });
    expect((await rstore(at("get", "c"))).stdout).toBe("dash");
    await rstore(at("put", "--encoding", "hex", "00ff", "c0de"));
    expect((await rstore(at("get", "--encoding", "base64", "AP8="))).stdout).toBe("wN4=\n");
  });

  test.each([
    ["import", 1],
    ["put a", 0],
    ["txn", 2],
    ["user add ada", 2],
    ["access set-issuer https://a.example --audience a", 2],
  ])("%s without input says that `kubectl exec` needs -i", async (command, code) => {
    const run = await rstore(at(...command.split(" ")), { stdin: "" });
    expect(run).toMatchObject({ code, stderr: expect.stringContaining("only with -i") });
  });

  test("a missing value is an error on a terminal; empty input is stored as in 0.1.0, with a warning", async () => {
    const missing = await rstore(at("put", "a"));
    expect(missing).toMatchObject({ code: 2, stderr: expect.stringContaining("give a value") });
    expect(fake.store.revision).toBe(1n);
    const piped = await rstore(at("put", "a"), { stdin: "" });
    expect(piped).toMatchObject({ code: 0, stderr: expect.stringContaining("the value is empty") });
    expect(await rstore(at("get", "a"))).toMatchObject({ code: 0, stdout: "" });
    expect(await rstore(at("put", "a", ""))).toMatchObject({ code: 0, stderr: "" });
    expect(await rstore(at("put", "a", "-"), { stdin: "" })).toMatchObject({ code: 0, stderr: "" });
  });

  test("words of other stores, and values that look like options, get a hint", async () => {
    const hint = async (...argv: string[]) => (await rstore(at(...argv))).stderr.split("\n")[1];
    expect(await hint("set", "a", "b")).toBe("(Did you mean put?)");
    expect(await hint("ls")).toBe("(Did you mean range?)");
    expect(await hint("gte", "a")).toBe("(Did you mean get?)");
    expect(await hint("get", "--prefix", "a")).toBe("(Did you mean rstore range --prefix?)");
    expect(await hint("import", "--cacert", "ca.crt")).toBe(
      "(Did you mean --etcd-cacert for the etcd, or --ca-file for rstore?)",
    );
    expect(await hint("import", "--key=client.key")).toContain("--etcd-key for the etcd, or --key-file");
    expect(await hint("snapshot", "restore", "a.db")).toBe("(Did you mean backup create, or restore?)");
    const restoreHint = (flag: string) => hint("restore", "a.db", flag);
    expect(await restoreHint("--bump-revision=9")).toBe("(Did you mean --raise-revision?)");
    expect(await restoreHint("--initial-advertise-peer-urls")).toBe("(Did you mean --peer-advertise?)");
    expect(await restoreHint("--initial-cluster=a=http://a:2380")).toContain("restore on one host only");
    expect(await restoreHint("--initial-cluster-token")).toContain("makes a new cluster id");
    expect(await restoreHint("--mark-compacted")).toContain("always compacts");
    expect(await restoreHint("--skip-hash-check")).toContain("always checks");
    expect(await restoreHint("--wal-dir")).toContain("the log is in the data directory");
    expect(await restoreHint("--data-dri")).toBe("(Did you mean --data-dir?)");
    expect(await hint("constructor")).toBe("(add --help for the usage)");
    expect(await hint("put", "a", "-----BEGIN CERTIFICATE-----\\nMII")).toContain(
      "`rstore put -- KEY VALUE`",
    );
    expect(await hint("get", "--all", "a")).toBe("(add --help for the usage)");
  });

  test.each([
    ["watch a --revision 1", "--from"],
    ["watch a --rev=1", "--from"],
    ["get a --rev 1", "--revision"],
    ["del a --revision 1", "--if-revision"],
    ["member list -w json", "--output"],
    ["status --cacert ca.crt", "--ca-file"],
    ["--cacert ca.crt status", "--ca-file"],
    ["-w json member list", "--output"],
    ["del a --rev 1", "--if-revision"],
    ["backup create --key k here", "--key-file, the private key for TLS"],
    ["endpoint health", "status, health or hash"],
  ])("the error for %s suggests %s", async (line, suggestion) => {
    const { stderr } = await rstore(at(...line.split(" ")));
    expect(stderr.split("\n")[1]).toBe(`(Did you mean ${suggestion}?)`);
  });

  test("an option of etcdctl gets no hint from a command that has no such option", async () => {
    expect((await rstore(at("get", "a", "--prev-kv"))).stderr).not.toContain("--previous");
  });

  test("a person who lists a range without an end learns of --prefix", async () => {
    for (const key of ["a/1", "a/2", "b"]) await rstore(at("put", key, "1"));
    const notice = async (options: Parameters<typeof rstore>[1], ...argv: string[]) =>
      (await rstore(at("range", ...argv), options)).stderr.includes("--prefix");
    const person = { stderrIsTTY: true };
    expect(await notice(person, "a/")).toBe(true);
    expect(await notice({}, "a/")).toBe(false);
    for (const argv of [["b"], ["a/", "c"], ["--prefix", "a/"], []])
      expect(await notice(person, ...argv)).toBe(false);
  });

  test("the command waits for a silent pipe and says so", async () => {
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    stderr.once("data", (text) => stdin.end(String(text)));
    expect(await run(at("put", "a"), { stdin, stdout, stderr, env: {}, cwd: "/" })).toBe(0);
    expect((await rstore(at("get", "a"))).stdout).toContain("waiting for standard input");
  });

  test("an interactive user sees that no replica has answered yet; a program does not", async () => {
    const argv = ["--endpoints", "http://127.0.0.1:1", "--timeout", "2s", "get", "a"];
    const [person, program] = await Promise.all([rstore(argv, { stderrIsTTY: true }), rstore(argv)]);
    const notice = "rstore: no answer yet from http://127.0.0.1:1, trying for 2 s\n";
    expect(person).toMatchObject({ code: 6, stderr: expect.stringContaining(notice) });
    expect(program.stderr).not.toContain("no answer yet");
  });

  test("a timeout of an unreachable cluster does not claim that somebody holds the lock", async () => {
    const argv = "--endpoints http://127.0.0.1:1 --timeout 2s lock a --wait 100ms -- true".split(" ");
    await expect
      .poll(() => rstore(argv))
      .toMatchObject({ code: 6, stderr: expect.stringContaining("can't connect") });
  });

  test.each([
    "lock a mysqldump -h db",
    "lock --ttl 5s a ./job --timeout 10",
    "--timeout 1s elect a node -V",
    "watch a --exec ./job --current",
  ])("an option after a command to run needs -- before that command: %s", async (line) => {
    expect(await rstore(at(...line.split(" ")))).toMatchObject({
      code: 2,
      stdout: "",
      stderr: expect.stringMatching(/put -- before (mysqldump|\.\/job|node)\b/),
    });
  });

  test("options before a command to run are those of rstore", async () => {
    const shown = await rstore(at(..."lock a --ttl 5s -o json --help ./job -- -h".split(" ")));
    expect(shown).toMatchObject({ code: 0, stdout: expect.stringContaining("Usage: rstore lock") });
  });

  test.each(["put token -Vx9_k", "get -Vx9_k", "range --prefix -Vx9_k"])(
    "a word that begins with -V is not taken for --version: %s",
    async (line) => {
      expect(await rstore(at(...line.split(" ")))).toMatchObject({
        code: 2,
        stdout: "",
        stderr: expect.stringContaining("unknown option '-Vx9_k'"),
      });
    },
  );

  test.each(["range --prefix -V", "elect a --value --version"])(
    "the value of an option is not taken for --version: %s",
    async (line) => {
      expect(await rstore(at(...line.split(" ")))).toMatchObject({ code: 2, stdout: "" });
    },
  );

  test.each([
    ["import --dest-prefix --dry-run", "--dest-prefix"],
    ["import --dest-prefix --skip-existing", "--dest-prefix"],
    ["import --dest-prefix --timeout 1s --dry-run", "--dest-prefix"],
    ["import --dest-prefix --timeout=1s --dry-run", "--dest-prefix"],
    ["import --user --dry-run", "--user"],
    ["range --ca-file --user=alice:secret", "--ca-file"],
    ["range --prefix -ojson --count", "--prefix"],
    ["import --dest-prefix --", "--dest-prefix"],
    ["range --ca-file --", "--ca-file"],
    ["export --prefix --serializable", "--prefix"],
    ["range --prefix --count", "--prefix"],
    ["range --prefix --limit=5", "--prefix"],
    ["range --prefix --help", "--prefix"],
    ["export --prefix -h", "--prefix"],
    ["delete + --end --previous", "--end"],
  ])("an option is not taken for a missing value: %s", async (line, option) => {
    const words = line.split(" ");
    const [next] = words.at(-1)!.split("=");
    expect(await rstore(at(...words))).toMatchObject({
      code: 2,
      stdout: "",
      stderr: expect.stringContaining(`option '${option}' needs a value before ${next}\n`),
    });
  });

  test("a short option with its value in the same word is not taken for a missing value", async () => {
    expect(await rstore(at("range", "--ca-file", "-ojson"))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("option '--ca-file' needs a value before -ojson\n"),
    });
  });

  test("a delete with an empty end names one key, and leaves later keys alone", async () => {
    await rstore(at("put", "later", "1"));
    expect(await rstore(at("del", "earlier", "--end", ""))).toMatchObject({
      code: 3,
      stderr: "rstore: no key earlier\n",
    });
    expect(await rstore(at("del", "later"))).toMatchObject({ code: 0 });
  });

  test("a value that only begins like a short option is a value", async () => {
    const { stderr } = await rstore(at("range", "--ca-file", "-old.pem"));
    expect(stderr).toContain("-old.pem");
    expect(stderr).not.toContain("needs a value");
  });

  test.each([
    ["none", "no key none"],
    ["none/ --prefix", "no key begins with none/"],
    ["none --end nonf", "no key from none up to nonf"],
    ["~none --to-end", "no key from ~none on"],
  ])("a delete without a match names the keys that it looked for: %s", async (words, message) => {
    expect(await rstore(at("del", ...words.split(" ")))).toMatchObject({
      code: 3,
      stderr: `rstore: ${message}\n`,
    });
  });

  test.each(["export --prefix --encoding utf8", "lock --end locl --previous"])(
    "a key after the alias of a command is not taken for a command: delete %s",
    async (words) => {
      expect(await rstore(at("delete", ...words.split(" ")))).toMatchObject({
        code: 3,
        stdout: expect.stringContaining("deleted 0 keys"),
      });
    },
  );

  test.each(["--prefix=--count", "--prefix --co", "--prefix -o table --co", "--prefix=--"])(
    "a value may begin with dashes: %s",
    async (words) => {
      expect(await rstore(at("put", "--", "--counter", "1"))).toMatchObject({ code: 0 });
      expect(await rstore(at("range", ...words.split(" "), "--count"))).toMatchObject({
        code: 0,
        stdout: "1\n",
      });
      expect(await rstore(at("del", "--", "--counter"))).toMatchObject({ code: 0 });
    },
  );

  test.each([
    ["get a --ca-file", "--ca-file: the value is empty"],
    ["backup create backups --encryption-key-file", "--encryption-key-file: the value is empty"],
    ["access set-issuer https://a.example --audience a --keys", "--keys: the value is empty"],
    ["debug --file", "--file is empty"],
  ])("an empty path is not taken for the current folder: %s", async (line, message) => {
    expect(await rstore(at(...line.split(" "), ""))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message),
    });
  });

  test("range says where the prefix belongs, which del and watch take as their argument", async () => {
    expect(await rstore(at("range", "app/", "--prefix"))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("as in: rstore range --prefix users/"),
    });
  });

  test.each(["-V", "--version"])("a value %s does not end a put with code 0", async (word) => {
    expect(await rstore(at("put", "flags", word))).toMatchObject({
      code: 2,
      stdout: "",
      stderr: expect.stringContaining("needs -- before the key"),
    });
    expect((await rstore(at("put", word))).code).toBe(0);
  });

  test("messages name commands with npx only if npx started the command line", async () => {
    const argv = ["--endpoints", "http://127.0.0.1:1", "--timeout", "100ms", "get", "a"];
    const advice = async (env: Record<string, string>) => (await rstore(argv, { env })).stderr;
    await expect.poll(() => advice({})).toContain("`rstore local up`");
    await expect.poll(() => advice({ npm_command: "exec" })).toContain("`npx rstore local up`");
  });

  test("JSON output names the encoding of bytes that are not text", async () => {
    await rstore(at("put", "a", "é"));
    await rstore(at("put", "--encoding", "hex", "62", "ff00"));
    const lines = (await rstore(at("range", "-o", "json"))).stdout.trimEnd().split("\n");
    const meta = { createRevision: 2, modRevision: 2, version: 1 };
    expect(lines.map((line) => JSON.parse(line))).toEqual([
      { key: "a", value: "é", ...meta },
      { key: "b", value: "/wA=", encoding: "base64", ...meta, createRevision: 3, modRevision: 3 },
    ]);
    expect(JSON.parse((await rstore(at("get", "a", "-o", "json"))).stdout)).toEqual({
      key: "a",
      value: "é",
      ...meta,
    });
  });

  test("a table contains no control sequences for the terminal", async () => {
    await rstore(at("put", "a", "\u001b[2Jx"));
    expect((await rstore(at("range"))).stdout).toBe(
      "KEY  REVISION  VERSION  VALUE\na    2         1        0x1b5b324a78\n",
    );
    expect((await rstore(at("range", "--count"))).stdout).toBe("1\n");
    expect((await rstore(at("range", "--prefix", "b"))).stdout).toBe("");
  });

  test("a table does not cut a value within an emoji", async () => {
    await rstore(at("put", "a", `a${"😀".repeat(200)}`));
    expect((await rstore(at("range"))).stdout).toContain("😀…");
  });

  test("a missing key ends get and del with code 3", async () => {
    expect(await rstore(at("get", "none"))).toMatchObject({ code: 3, stdout: "" });
    expect(await rstore(at("get", "none", "-o", "json"))).toMatchObject({ code: 3, stdout: "null\n" });
    expect((await rstore(at("del", "none"))).code).toBe(3);
    await rstore(at("put", "p/1", "x"));
    expect(await rstore(at("del", "p/", "--prefix", "-o", "json"))).toMatchObject({
      code: 0,
      stdout: '{"deleted":1,"revision":3}\n',
    });
  });

  test("deletes any number of keys, in several steps if they exceed the limit of one change", async () => {
    for (let i = 0; i < 9; i++) await rstore(at("put", `p/${i}`, "x"));
    await rstore(at("put", "q", "x"));
    fake.store.deleteMaxKeys = 4;
    const gone = await rstore(at("del", "p/", "--prefix", "--previous", "-o", "json"));
    expect(gone).toMatchObject({ code: 0, stderr: expect.stringContaining("in several steps") });
    const { deleted, previous } = JSON.parse(gone.stdout);
    expect([deleted, previous.length]).toEqual([9, 9]);
    expect((await rstore(at("range", "--keys-only"))).stdout).toBe("q\n");
  });

  test("a delete in several steps names the last revision that has all keys", async () => {
    for (let i = 0; i < 9; i++) await rstore(at("put", `p/${i}`, "x"));
    fake.store.deleteMaxKeys = 4;
    const { revision } = fake.store;
    const { stderr } = await rstore(at("del", "p/", "--prefix"));
    expect(stderr.match(/export revision \d+/g)).toEqual([`export revision ${revision}`]);
  });

  test("a delete that fails between two steps prints how many keys it has deleted", async () => {
    for (let i = 0; i < 9; i++) await rstore(at("put", `p/${i}`, "x"));
    fake.store.deleteMaxKeys = 4;
    const { revision } = fake.store;
    fake.hooks.operation = () =>
      fake.store.revision > revision ? operationError(Reason.NO_SPACE, Outcome.NOT_APPLIED) : undefined;
    const failed = await rstore(at("del", "p/", "--prefix"));
    expect(failed).toMatchObject({ code: 5, stdout: "" });
    expect(failed.stderr).toMatch(/[1-4] keys were deleted.*Run the command again/);
    expect(failed.stderr).toContain(`export revision ${revision}`);
    fake.hooks = {};
    expect(await rstore(at("del", "p/", "--prefix"))).toMatchObject({ code: 0 });
    expect((await rstore(at("range", "--count"))).stdout).toBe("0\n");
  });

  test("a failed compare-and-set ends with code 4 and prints the revision", async () => {
    await rstore(at("put", "a", "1"));
    const failed = await rstore(at("put", "a", "2", "--if-absent"));
    expect(failed).toMatchObject({ code: 4, stdout: "" });
    expect(failed.stderr).toBe("rstore: the key exists already; nothing was changed\n");
    const other = await rstore(at("put", "a", "2", "--if-revision", "1"));
    expect(other).toMatchObject({ code: 4, stderr: expect.stringContaining("nothing was changed") });
    expect((await rstore(at("put", "a", "2", "--if-revision", "2"))).code).toBe(0);
  });

  test("an unknown outcome is code 5; no quorum and no endpoint are code 6", async () => {
    fake.hooks.operation = () => operationError(Reason.DEADLINE_EXCEEDED, Outcome.UNKNOWN);
    const unknown = await rstore(at("put", "a", "1"));
    expect(unknown.code).toBe(5);
    expect(unknown.stderr).toContain("read the key before you write again");
    fake.hooks.operation = () => operationError(Reason.NO_QUORUM, Outcome.NOT_APPLIED);
    expect((await rstore(["--timeout", "100ms", ...at("get", "a").slice(0, 2), "get", "a"])).code).toBe(6);
    const refused = await rstore(["--endpoints", "http://127.0.0.1:1", "--timeout", "100ms", "get", "a"]);
    expect(refused.code).toBe(6);
  });

  test.each([
    ["role add app", "look at the users and roles"],
    ["lease revoke 1", "the lease may have been revoked"],
    ["compact 1", "the history may have been compacted"],
  ])("%s with an unknown outcome does not advise to read a key", async (command, advice) => {
    const lose = () => Promise.reject(new ConnectError("lost", Code.Unknown));
    const replica = new FakeReplica();
    replica.hooks = { access: { changeAccess: lose }, lease: { revoke: lose }, kv: { compact: lose } };
    await replica.start();
    onTestFinished(() => replica.stop());
    const result = await rstore(["--endpoints", replica.url, ...command.split(" ")]);
    expect(result).toMatchObject({ code: 5, stderr: expect.stringContaining(advice) });
  });

  test("health --write with an unknown outcome does not advise to read a key", async () => {
    const replica = new FakeReplica();
    const lose = () => Promise.reject(new ConnectError("lost", Code.Unknown));
    replica.hooks = { maintenance: { status: () => ({}) }, kv: { delete: lose } };
    await replica.start();
    onTestFinished(() => replica.stop());
    const result = await rstore(["--endpoints", replica.url, "health", "--write"]);
    expect(result.stdout).toContain("the write of this check changes nothing");
  });

  test("watch refuses an empty --end, and names the option for no end", async () => {
    expect(await rstore(["--endpoints", fake.url, "watch", "a", "--end", ""])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("give --to-end"),
    });
  });

  test("invalid usage is code 2, and nothing is sent", async () => {
    const before = fake.batches.length;
    for (const argv of [
      ["put"],
      ["put", "a"],
      ["nonsense"],
      ["get", "--encoding", "hex", "xyz"],
      ["put", "--encoding", "base64", "YQ==", "?"],
      ["range", "--limit", "0"],
      ["range", "a", "--prefix", "b"],
      ["del", "a", "--prefix", "--if-revision", "3"],
      ["put", "a", "b", "--if-absent", "--if-revision", "3"],
      ["--endpoints", "ftp://x", "get", "a"],
      ["--timeout", "never", "get", "a"],
    ]) {
      expect(await rstore(["--endpoints", fake.url, ...argv]), argv.join(" ")).toMatchObject({ code: 2 });
    }
    expect(fake.batches.length).toBe(before);
  });
});

describe("the cluster", () => {
  test("status shows every member, including an unreachable one", async () => {
    const status = { name: "a", version: "0.1.0", role: Role.LEADER, totalKeys: 5n, problems: [] };
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), ...status }) };
    fake.hooks.cluster = {
      listMembers: () => ({
        header: fake.header(),
        members: [
          { id: 1n, clientUrl: fake.url },
          { id: 2n, clientUrl: "http://127.0.0.1:1" },
        ],
      }),
    };
    const shown = await rstore(at("status"));
    expect(shown.code).toBe(0);
    expect(shown.stdout).toMatch(/a +0000000000000001 +leader/);
    expect(shown.stdout).toMatch(/http:\/\/127\.0\.0\.1:1 +unreachable/);
    const [first, second] = JSON.parse((await rstore(at("status", "-o", "json"))).stdout);
    expect(first).toMatchObject({
      reachable: true,
      memberId: "0000000000000001",
      role: "leader",
      totalKeys: 5,
    });
    expect(second).toMatchObject({ reachable: false });
  });

  test("top counts a replica once while it replaces the member that had its address", async () => {
    const members = [1n, 2n].map((id) => ({ id, name: "c", clientUrl: fake.url }));
    fake.hooks.cluster = { listMembers: () => ({ header: fake.header(), members }) };
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), role: Role.LEARNER }) };
    const { stdout } = await rstore(at("top", "--once", "--interval", "1ms"));
    expect(stdout).toContain("1 of 1 members answer");
  });

  test("status tells how to create a cluster while there is none", async () => {
    const header = { ...fake.header(), clusterId: 0n };
    fake.hooks.maintenance = { status: () => ({ header, role: Role.UNINITIALIZED }) };
    const { stderr } = await rstore(at("status", "--only"));
    expect(stderr).toContain('run "rstore bootstrap --peer-url http://HOST:4101" once');
    expect(stderr).toMatch(/the operator creates or restores the cluster.*without the operator/s);
    expect(stderr).toContain("if the cluster exists already, don't");
    expect(stderr).not.toContain("majority");
  });

  test("status advises no new cluster for a member that fetches its store again", async () => {
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), role: Role.UNINITIALIZED }) };
    expect(await rstore(at("status", "--only"))).toMatchObject({ code: 0, stderr: "" });
  });

  test("status names a lost majority while a member on a new disk shares the URL of its former self", async () => {
    const header = { ...fake.header(), leaderId: 0n };
    fake.hooks.maintenance = { status: () => ({ header, role: Role.LEARNER }) };
    const clientUrls = [fake.url, fake.url, "http://127.0.0.1:1"];
    const members = clientUrls.map((clientUrl, i) => ({ id: BigInt(i + 1), clientUrl }));
    fake.hooks.cluster = { listMembers: () => ({ header, members }) };
    const { stdout, stderr } = await rstore(at("status", "-o", "json"));
    expect(JSON.parse(stdout)).toHaveLength(2);
    expect(stderr).toMatch(/fewer than a majority .*: bring the others back/);
  });

  test("status does not count a member that fetches its store among those that don't answer", async () => {
    const other = await new FakeReplica().start();
    onTestFinished(() => other.stop());
    const header = { ...fake.header(), leaderId: 0n };
    fake.hooks.maintenance = { status: () => ({ header, role: Role.FOLLOWER }) };
    other.hooks.maintenance = {
      status: () => ({ header: { ...header, memberId: 2n }, role: Role.UNINITIALIZED }),
    };
    const { stderr } = await rstore(["--endpoints", `${fake.url},${other.url}`, "status", "--only"]);
    expect(stderr).toContain("no leader can be elected until members have fetched their lost stores");
    expect(stderr).not.toContain("fewer than a majority");
  });

  test("status says that replicas belong to different clusters (B3)", async () => {
    const other = await new FakeReplica().start();
    onTestFinished(() => other.stop());
    other.clusterId = 0xc2n;
    for (const one of [fake, other]) one.hooks.maintenance = { status: () => ({ header: one.header() }) };
    const { stderr } = await rstore(["--endpoints", `${fake.url},${other.url}`, "status", "--only"]);
    expect(stderr).toContain("00000000000000c1 and 00000000000000c2");
  });

  test("an unreachable member does not delay the status of the others", async () => {
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), name: "a" }) };
    const endpoints = `${fake.url},http://127.0.0.1:1`;
    const shown = await rstore(["--endpoints", endpoints, "--timeout", "60m", "status", "--only"]);
    expect(shown).toMatchObject({ code: 0, stderr: expect.stringContaining("ECONNREFUSED") });
    expect(shown.stdout).toMatch(/:1 +unreachable/);
  });

  test("status waits for members that are far away if the timeout allows it", async () => {
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), name: "a" }) };
    const proxy = await new TcpProxy(fake.url, { roundTripMs: 1_200 }).start();
    const shown = await rstore(["--endpoints", proxy.url, "--timeout", "15s", "status", "--only"]);
    await proxy.stop();
    expect(shown).toMatchObject({ code: 0, stderr: "" });
  });

  test("status waits a quarter of the timeout for a member that connects slowly, although another has answered", async () => {
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), name: "a" }) };
    // The timeout of the connection equals that of the first attempt, so it may come first.
    const early = vi.spyOn(defaultConnectionOptions, "connectTimeoutMs", "get").mockReturnValue(1_900);
    onTestFinished(() => early.mockRestore());
    const proxy = await new TcpProxy(fake.url, { handshakeMs: 4_500 }).start();
    const shown = await rstore(`--endpoints ${fake.url},${proxy.url} --timeout 40s status --only`.split(" "));
    await proxy.stop();
    expect(shown).toMatchObject({ code: 0, stderr: "" });
  });

  test("top waits for members that are far away if the timeout allows it", async () => {
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), name: "a", role: Role.LEADER }) };
    const proxy = await new TcpProxy(fake.url, { roundTripMs: 700 }).start();
    fake.hooks.cluster = {
      listMembers: () => ({ header: fake.header(), members: [{ id: 1n, clientUrl: proxy.url }] }),
    };
    const shown = await rstore(`--endpoints ${proxy.url} --timeout 15s top --once --interval 1s`.split(" "));
    await proxy.stop();
    expect(shown).toMatchObject({ code: 0, stdout: expect.stringMatching(/a +leader/) });
  });

  test("status gives advice if the members advertise addresses of another network", async () => {
    fake.hooks.maintenance = { status: () => ({ header: fake.header() }) };
    fake.hooks.cluster = {
      listMembers: () => ({ header: fake.header(), members: [{ id: 1n, clientUrl: "http://127.0.0.1:1" }] }),
    };
    const shown = await rstore(at("--timeout", "2s", "status"));
    expect(shown).toMatchObject({ code: 6, stderr: expect.stringContaining("use --only") });
    // The command may run in the right network already, where names don't resolve.
    expect(shown.stderr).toContain("check DNS and firewalls");
    // Members that have all moved have no leader, so their list keeps the old addresses.
    expect(shown.stderr).toContain("standalone.md#new-addresses");
    expect((await rstore(at("status", "--only"))).code).toBe(0);
  });

  test("health uses a linearizable read, and with --write also a write that changes nothing", async () => {
    fake.hooks.maintenance = { status: () => ({ header: fake.header() }) };
    expect((await rstore(at("health", "--write"))).code).toBe(0);
    expect(fake.store.revision).toBe(1n);
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), problems: ["no space"] }) };
    const full = await rstore(at("health"));
    expect(full).toMatchObject({ code: 6 });
    expect(full.stdout).toContain("no space");
    fake.hooks.operation = () => operationError(Reason.NO_QUORUM, Outcome.NOT_APPLIED);
    // The reason is that of an answer, which a busy machine may not give within a second.
    const refused = await rstore(at("--timeout", "3s", "health", "-o", "json"));
    expect(refused.stdout).toContain('"reason":"no-quorum"');
  });

  test("health and hash report the named replica, not the leader that its answers name", async () => {
    const maintenance = (hash: bigint, ...problems: string[]) => ({
      status: () => ({ problems }),
      hash: () => ({ hash }),
    });
    const leader = await new FakeReplica(new FakeStore(), { maintenance: maintenance(7n) }).start();
    onTestFinished(() => leader.stop());
    fake.leaderClientUrl = leader.url;
    onTestFinished(() => {
      fake.leaderClientUrl = "";
    });
    fake.hooks.maintenance = maintenance(8n, "its disk was deleted");
    const ill = await rstore(at("health"));
    expect(ill).toMatchObject({ code: 6, stdout: expect.stringContaining("its disk was deleted") });
    fake.hooks.operation = () =>
      operationError(Reason.DEADLINE_EXCEEDED, Outcome.NOT_APPLIED, { leaderClientUrl: leader.url });
    const cutOff = (await rstore(at("--timeout", "2s", "health"))).stdout;
    expect(cutOff).toMatch(/DEADLINE_EXCEEDED.*; its disk was deleted/);
    expect((await rstore(at("hash", "--only"))).stdout).toContain("0000000000000008");
  });

  test.each([
    ["a blank replica", 0n, Role.UNINITIALIZED, "the replica is blank"],
    [
      "a member that fetches its lost store",
      5n,
      Role.UNINITIALIZED,
      "the member has no data to compare yet: the store was lost",
    ],
    ["a removed member", 5n, Role.REMOVED, "the member was removed"],
  ])("hash says why %s has no data", async (_name, clusterId, role, text) => {
    const header = { ...fake.header(), clusterId };
    fake.hooks.maintenance = { status: () => ({ header, role, problems: ["the store was lost"] }) };
    expect((await rstore(at("hash", "--only"))).stderr).toContain(text);
  });

  test("hash gives a slow member the whole timeout, and not the 2 s of status", async () => {
    let timeoutMs = 0;
    fake.hooks.maintenance = {
      status: (_request, context) => {
        timeoutMs = context.timeoutMs() ?? 0;
        return { header: fake.header() };
      },
      hash: () => ({ header: fake.header(), hash: 7n }),
    };
    expect(await rstore(["--endpoints", fake.url, "--timeout", "60s", "hash", "--only"])).toMatchObject({
      code: 0,
    });
    expect(timeoutMs).toBeGreaterThan(2_000);
  });

  test("a hash of much data has more time than other requests, unless --timeout is given", async () => {
    const timeouts: number[] = [];
    fake.hooks.maintenance = {
      status: () => ({ header: fake.header() }),
      hash: (_request, context) => {
        timeouts.push(context.timeoutMs() ?? 0);
        return { header: fake.header(), hash: 7n };
      },
    };
    const hash = ["--endpoints", fake.url, "hash", "--only"];
    await rstore(hash);
    await rstore([...hash, "--timeout", "5s"]);
    expect(timeouts[0]).toBeGreaterThan(30_000);
    expect(timeouts[1]).toBeLessThanOrEqual(5_000);
  });

  test("different hashes are an error", async () => {
    fake.hooks.maintenance = {
      status: () => ({ header: fake.header() }),
      hash: () => ({ header: fake.header(), hash: 7n }),
    };
    expect(await rstore(at("hash", "--only"))).toMatchObject({ code: 0 });
    const other = await new FakeReplica(new FakeStore(), {
      maintenance: { status: () => ({}), hash: () => ({ hash: 8n }) },
    }).start();
    try {
      const both = `${fake.url},${other.url}`;
      expect(await rstore(["--endpoints", both, "hash", "--only", "-o", "json"])).toMatchObject({ code: 1 });
    } finally {
      await other.stop();
    }
  });

  test("hash says why a member does not answer", async () => {
    const argv = ["--endpoints", "http://127.0.0.1:1", "--timeout", "300ms", "hash", "--only"];
    await expect
      .poll(() => rstore(argv))
      .toMatchObject({ code: 6, stderr: expect.stringContaining("127.0.0.1:1: can't connect") });
  });
});

test("range requests a page only when the reader of its output has taken the one before", async () => {
  const client = clientOf([fake]);
  for (let i = 10; i < 20; i++) await client.put(`k${i}`, "v");
  const { store } = fake;
  const range = store.range.bind(store);
  let pages = 0;
  store.range = (request) => {
    pages++;
    return range({ ...request, limit: 1 });
  };
  const ahead: number[] = [];
  let lines = 0;
  const stdout = new Writable({
    highWaterMark: 1,
    async write(_chunk, _encoding, done) {
      lines++;
      // Other requests take as long as those for more pages would.
      for (let i = 0; i < 5; i++) await client.get("k10");
      ahead.push(pages - lines);
      done();
    },
  });
  const io = { stdin: process.stdin, stdout, stderr: process.stderr, env: {}, cwd: "/" };
  expect(await run(["--endpoints", fake.url, "range", "-o", "json"], io)).toBe(0);
  expect(lines).toBe(10);
  expect(Math.max(...ahead)).toBe(0);
});

const reference = readFileSync(new URL("../../../docs/reference/cli.md", import.meta.url), "utf8");

test("every command has an example in its help and an entry in the reference", () => {
  const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };
  const seen: string[] = [];
  const visit = (command: Command, path: string): void => {
    if (command.commands.length > 0) {
      for (const child of command.commands) visit(child, `${path} ${child.name()}`);
      return;
    }
    let help = "";
    command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
    const name = path.trim();
    seen.push(name);
    const hasExample = /Example:\n {2}\$ (kubectl .* -- )?rstore /.test(help);
    expect(hasExample, `\`${name}\` needs .addHelpText("after", example("rstore ${name} …"))`).toBe(true);
    for (const { defaultValue, defaultValueDescription, flags } of command.options) {
      if (!flags.includes("<duration>") || defaultValue === undefined) continue;
      expect(defaultValueDescription, `\`${name} ${flags}\` shows its default without a unit`).toBeDefined();
    }
    const hasRow = new RegExp(`^\\| \`${name}\\b`, "m").test(reference);
    expect(hasRow, `docs/reference/cli.md needs a table row that begins with \`${name}\``).toBe(true);
  };
  visit(createProgram(io), "");
  for (const name of ["put", "get", "range", "del", "compact", "status", "member add", "move-leader"]) {
    expect(seen).toContain(name);
  }
});

test("stopping a cluster in a missing folder is an error", async () => {
  const folder = join(import.meta.dirname, "no-such-folder");
  const ended = await rstore(["local", "down", "--data", folder]);
  expect(ended).toMatchObject({ code: 1, stdout: "" });
  expect(ended.stderr).toBe(`rstore: there is no local cluster in ${folder}: name its folder with --data\n`);
});
