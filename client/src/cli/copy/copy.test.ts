import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { gunzipSync, gzipSync } from "node:zlib";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { announced } from "@rstore/proto/testing/skips";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { clientOf, replica } from "../../testing/client-harness.ts";
import { type FakeReplica, operationError, wireError } from "../../testing/fake-replica.ts";
import { run } from "../program.ts";

let from: FakeReplica;
let to: FakeReplica;
let folder: string;
beforeEach(async () => {
  [from, to] = [await replica(), await replica()];
  folder = mkdtempSync(join(tmpdir(), "rstore-copy-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
});

type Options = Parameters<typeof runCli>[1];
function rstore(at: FakeReplica, argv: readonly string[], options: Options = {}) {
  return runCli(["--endpoints", at.url, "--timeout", "20s", ...argv], options);
}

async function keysOf(at: FakeReplica): Promise<Record<string, string>> {
  const { keyValues } = await clientOf([at]).range();
  return Object.fromEntries(
    keyValues.map(({ key, value }) => [
      Buffer.from(key).toString("latin1"),
      Buffer.from(value).toString("latin1"),
    ]),
  );
}

const values = { empty: "", text: "hello\n", "users/1": "Ada", "users/2": "Grace" };

async function fill(at: FakeReplica): Promise<void> {
  for (const [key, value] of Object.entries(values)) await clientOf([at]).put(key, value);
}

describe("export and import", () => {
  test("copy the keys through `kubectl exec -t`, which joins both outputs and adds carriage returns", async () => {
    await fill(from);
    const { stdout, stderr } = await rstore(from, ["export"], { stdoutIsTTY: true, stderrIsTTY: true });
    const stdin = `${stdout}${stderr}`.replaceAll("\n", "\r\n");
    expect(await rstore(to, ["import"], { stdin })).toMatchObject({ code: 0 });
    expect(await keysOf(to)).toEqual(values);
  });

  test.each([{ stdoutIsTTY: true }, { stderrIsTTY: true }])(
    "count the keys with only %o",
    async (terminal) => {
      await fill(from);
      expect((await rstore(from, ["export"], terminal)).stderr).toContain("exported 4 keys");
    },
  );

  test("copy every key and value to another store, including bytes that are not text", async () => {
    await fill(from);
    await clientOf([from]).put(Buffer.of(0xff), Buffer.of(0, 0xfe));
    const exported = await rstore(from, ["export"]);
    expect(exported).toMatchObject({ code: 0, stderr: "exported 5 keys at revision 6\n" });
    expect(exported.stdout).toContain('{"key":"users/1","value":"Ada",');
    expect(exported.stdout).toContain(
      '{"key":"/w==","keyEncoding":"base64","value":"AP4=","encoding":"base64",',
    );
    expect(await rstore(to, ["import"], { stdin: exported.stdout })).toMatchObject({
      code: 0,
      stdout: "imported 5 keys\n",
    });
    expect(await keysOf(to)).toEqual({ ...values, "\xff": "\0\xfe" });
  });

  test("keep a byte-order mark at the start of a key or a value", async () => {
    await clientOf([from]).put("table", "\ufeffa;b");
    await clientOf([from]).put("\ufefftable", "another key");
    await rstore(to, ["import"], { stdin: (await rstore(from, ["export"])).stdout });
    expect(await keysOf(to)).toEqual({ table: "\xef\xbb\xbfa;b", "\xef\xbb\xbftable": "another key" });
  });

  test("copy the keys of a prefix and replace the prefix", async () => {
    await fill(from);
    const file = join(folder, "users.jsonl.gz");
    expect((await rstore(from, ["export", file, "--prefix", "users/"])).code).toBe(0);
    expect(gunzipSync(readFileSync(file)).toString().trimEnd().split("\n")).toHaveLength(4);
    await rstore(to, ["import", file, "--prefix", "users/", "--dest-prefix", "people/"]);
    expect(await keysOf(to)).toEqual({ "people/1": "Ada", "people/2": "Grace" });
  });

  test("an interrupted export continues where it stopped, at the same revision", async () => {
    await fill(from);
    const file = join(folder, "keys.jsonl");
    await rstore(from, ["export", file]);
    const whole = readFileSync(file, "utf8");
    expect(await rstore(from, ["export", file])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--resume"),
    });
    // The file ends between two lines, within a line, within the first line, or before the first key.
    for (const length of [
      whole.indexOf('{"key":"users/1"'),
      whole.indexOf("Grace"),
      20,
      whole.indexOf("\n") + 1,
    ]) {
      writeFileSync(file, whole.slice(0, length));
      expect(await rstore(from, ["export", file, "--resume"]), `after ${length} bytes`).toMatchObject({
        code: 0,
      });
      expect(readFileSync(file, "utf8")).toBe(whole);
    }
    expect((await rstore(from, ["export", file, "--resume"])).stderr).toContain("is complete already");
  });

  test.each(["/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"])("%s means standard output", async (name) => {
    await fill(from);
    expect(await rstore(from, ["export", name])).toEqual(await rstore(from, ["export"]));
  });

  test("an export to a device or a folder is refused without the advice to resume it", async () => {
    for (const argv of [["/dev/null"], ["/dev/null", "--resume"], [folder]]) {
      expect(await rstore(from, ["export", ...argv])).toMatchObject({
        code: 2,
        stderr: expect.stringContaining(`${argv[0]} is not a regular file`),
      });
    }
  });

  test("--resume takes the options of the first attempt, also if that one wrote no file", async () => {
    await fill(from);
    const file = join(folder, "users.jsonl");
    const resume = (...flags: string[]) => rstore(from, ["export", file, "--resume", ...flags]);
    const whole = (await rstore(from, ["export", "--prefix", "users/"])).stdout;
    expect((await resume("--prefix", "users/")).code).toBe(0);
    expect(readFileSync(file, "utf8")).toBe(whole);
    expect((await resume("--prefix", "other/")).code).toBe(2);

    writeFileSync(file, whole.slice(0, whole.indexOf("Grace")));
    expect((await resume("--prefix", "")).code).toBe(2);
    expect((await resume("--revision", "1")).code).toBe(2);
    const revision = /"revision":(\d+)/.exec(whole)![1]!;
    expect(await resume("--prefix", "users/", "--revision", revision)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^exported the remaining \d+ keys? at/),
    });
    expect(readFileSync(file, "utf8")).toBe(whole);
    // Revision 0 means the newest one at the first attempt.
    expect((await resume("--revision", "0")).code).toBe(0);

    rmSync(file);
    expect((await resume()).stderr).toContain("no export to continue: starting a new one, of all keys");
  });

  test.each([0, 65_530])(
    "--resume refuses joined exports, with %i bytes before the second",
    async (bytes) => {
      await fill(from);
      const users = (await rstore(from, ["export", "--prefix", "users/"])).stdout;
      const all = (await rstore(from, ["export"])).stdout;
      const joined = `${users.trimEnd().padEnd(bytes)}\n${all.split("\n").slice(0, 2).join("\n")}\n`;
      const file = join(folder, "joined");
      writeFileSync(file, joined);
      expect(await rstore(from, ["export", file, "--resume"])).toMatchObject({
        code: 2,
        stderr: expect.stringContaining("has several exports"),
      });
      expect(readFileSync(file, "utf8")).toBe(joined);
    },
  );

  test("--resume advises a new export if the revision of the file was compacted", async () => {
    await fill(from);
    const file = join(folder, "keys.jsonl");
    writeFileSync(file, (await rstore(from, ["export"])).stdout.split("\n")[0]!.concat("\n"));
    from.store.range = () => {
      throw wireError(Reason.COMPACTED, Outcome.NOT_APPLIED);
    };
    expect(await rstore(from, ["export", file, "--resume"])).toMatchObject({
      code: 4,
      stderr: expect.stringContaining("delete it and start a new export"),
    });
  });

  test("an interrupted compressed export must start again", async () => {
    await fill(from);
    const file = join(folder, "keys.jsonl.gz");
    writeFileSync(file, "");
    const again = await rstore(from, ["export", file]);
    expect(again).toMatchObject({ code: 2, stderr: expect.stringContaining("delete it if its export") });
    expect(again.stderr).not.toContain("--resume");
    rmSync(file);
    const { store } = from;
    const range = store.range.bind(store);
    // The second request for keys fails.
    store.range = (request) => {
      if (!request.keysOnly) throw wireError(Reason.COMPARE_FAILED, Outcome.NOT_APPLIED);
      return range(request);
    };
    const stopped = await rstore(from, ["export", file]);
    expect(stopped.stderr).toContain("A compressed file can't be continued: delete it and start again");
  });

  test("an export does not continue with another cluster or in an unrelated file", async () => {
    const file = join(folder, "keys.jsonl");
    await rstore(from, ["export", file]);
    writeFileSync(file, readFileSync(file, "utf8").split("\n")[0]!.concat("\n"));
    to.clusterId = 0xc2n;
    expect((await rstore(to, ["export", file, "--resume"])).stderr).toContain(
      "is an export of cluster 00000000000000c1",
    );
    writeFileSync(file, "my notes\n");
    expect((await rstore(from, ["export", file, "--resume"])).code).toBe(2);
    expect(readFileSync(file, "utf8")).toBe("my notes\n");
  });

  test("an incomplete export is imported and reported", async () => {
    await fill(from);
    const { stdout } = await rstore(from, ["export"]);
    const cut = stdout.slice(0, stdout.indexOf('{"key":"users/2"'));
    const imported = await rstore(to, ["import"], { stdin: cut });
    expect(imported).toMatchObject({ code: 1, stderr: expect.stringContaining("is incomplete") });
    expect(Object.keys(await keysOf(to))).toHaveLength(3);
  });

  test("--skip-existing keeps existing keys", async () => {
    await fill(from);
    await clientOf([to]).put("text", "mine");
    const { stdout } = await rstore(from, ["export"]);
    const imported = await rstore(to, ["import", "--skip-existing", "-o", "json"], { stdin: stdout });
    expect(JSON.parse(imported.stdout)).toEqual({ imported: 3, existing: 1, leased: 0 });
    expect((await keysOf(to)).text).toBe("mine");
  });
});

describe("an import", () => {
  const lines = ['{"key":"a","value":"1"}', "", '{"key":"b","value":"Mg==","encoding":"base64"}'];
  test.each([
    ["with CRLF and empty lines", Buffer.from(lines.join("\r\n"))],
    ["with a byte-order mark, compressed", gzipSync(`\ufeff${lines.join("\n")}`)],
    [
      "of etcdctl",
      Buffer.from(
        '{"header":{"revision":3},"kvs":[{"key":"YQ==","value":"MQ==","version":1},{"key":"Yg==","value":"Mg=="}],"count":2}',
      ),
    ],
    [
      "of several calls of etcdctl, one of which found no keys",
      Buffer.from(
        '{"header":{},"kvs":[{"key":"YQ==","value":"MQ=="}]}\n{"header":{}}\n{"header":{},"kvs":[{"key":"Yg==","value":"Mg=="}]}',
      ),
    ],
    [
      "of single keys of etcd that name their encodings",
      Buffer.from(
        '{"key":"YQ==","mod_revision":2,"value":"MQ==","keyEncoding":"base64","encoding":"base64"}\n{"key":"b","mod_revision":3,"value":"2","encoding":"utf8"}',
      ),
    ],
    [
      "of Consul, which encodes values as base64 without saying so",
      Buffer.from('{"key":"a","flags":0,"value":"MQ=="}\n{"key":"b","flags":42,"value":"Mg=="}'),
    ],
  ])("takes a file %s", async (_name, bytes) => {
    const file = join(folder, "keys");
    writeFileSync(file, bytes);
    expect(await rstore(to, ["import", file])).toMatchObject({ code: 0, stdout: "imported 2 keys\n" });
    expect(await keysOf(to)).toEqual({ a: "1", b: "2" });
  });

  test("checks the limits of the store in a dry run, too", async () => {
    const stdin = `${lines[0]}\n{"key":"${"k".repeat(2_000)}","value":"x"}`;
    for (const flags of [["--dry-run"], []]) {
      const stopped = await rstore(to, ["import", ...flags], { stdin });
      expect(stopped).toMatchObject({ code: 2, stdout: "", stderr: expect.stringContaining("line 2: ") });
      expect(stopped.stderr).toContain("1024 bytes");
    }
  });

  test("counts one key in the singular", async () => {
    expect((await rstore(to, ["import"], { stdin: lines[0]! })).stdout).toBe("imported 1 key\n");
  });

  test.each([
    ["hello", "line 2: is not JSON"],
    ["7", "line 2: is not a JSON object"],
    ["[", "line 2: begins a list"],
    ["{", "line 2: begins an object of several lines"],
    ['{"key":"YQ==","mod_revision":2,"value":"MQ=="}', "line 2: is a single key of etcd"],
    ['{"key":"a"}', 'line 2: has no "value"'],
    ['{"key":"a","value":null}', 'line 2: has the "value" null: write an empty value as ""'],
    ['{"key":"a","value":7}', 'line 2: has a "value" that is not a string'],
    ['{"key":"a","value":"?","encoding":"base64"}', 'line 2: has a "value" that is not base64'],
    ['{"key":"a","value":"x","encoding":"latin1"}', 'line 2: has the encoding "latin1"'],
    ['{"key":"","value":"x"}', "line 2: has an empty key"],
  ])("stops at the line %s and prints how to continue", async (line, problem) => {
    const stdin = [lines[0], line, lines[2]].join("\n");
    const stopped = await rstore(to, ["import"], { stdin });
    expect(stopped).toMatchObject({ code: 2, stdout: "", stderr: expect.stringContaining(problem) });
    expect(stopped.stderr).toContain("continue with --from-line 2");
    expect(await keysOf(to)).toEqual({ a: "1" });
    const checked = await rstore(to, ["import", "--dry-run"], { stdin });
    expect(checked).toMatchObject({ code: 2, stderr: expect.stringContaining(problem) });
    expect(checked.stderr).not.toContain("are imported");
    expect((await rstore(to, ["import", "--from-line", "3"], { stdin })).code).toBe(0);
    expect(await keysOf(to)).toEqual({ a: "1", b: "2" });
  });

  test("does not take a file for incomplete because --from-line is after its end", async () => {
    const stdin = (await rstore(to, ["export"])).stdout;
    expect(await rstore(to, ["import", "--from-line", "3"], { stdin })).toMatchObject({ code: 0 });
    expect(await rstore(to, ["import", "--from-line", "30"], { stdin })).toMatchObject({
      code: 2,
      stderr: "rstore: --from-line is 30, but standard input ends with line 2\n",
    });
  });

  test("names the revision for a new export after a failure, if it reads a pipe", async () => {
    await fill(from);
    const stdin = `${(await rstore(from, ["export"])).stdout.split("\n").slice(0, 3).join("\n")}\n{"key`;
    const { revision } = JSON.parse(stdin.split("\n")[0]!).export;
    expect((await rstore(to, ["import"], { stdin })).stderr).toContain(
      `--from-line 4 and the same input. A new export needs --revision ${revision}, or keys may be skipped\n`,
    );
    expect((await rstore(to, ["import"], { stdin: `${lines[0]}\n{"key` })).stderr).toContain(
      "--from-line 2 and the same input. If the input may have changed, import all of it again\n",
    );
    const file = join(folder, "keys");
    writeFileSync(file, stdin);
    expect((await rstore(to, ["import", file])).stderr).toMatch(/--from-line 4\n$/);
  });

  test("names no revision after a failure, if the exports in its pipe have different revisions", async () => {
    const exportAt = (revision: number) =>
      `{"export":{"revision":${revision},"clusterId":"c1","prefix":""}}\n${lines[0]}\n{"end":{}}\n`;
    expect((await rstore(to, ["import"], { stdin: `${exportAt(5)}${exportAt(9)}{"key` })).stderr).toContain(
      "and the same input. If the input may have changed, import all of it again\n",
    );
  });

  test("fails if one of several exports is incomplete, unless the same export follows in full", async () => {
    await fill(from);
    const users = (await rstore(from, ["export", "--prefix", "users/"])).stdout;
    const text = (await rstore(from, ["export", "--prefix", "text"])).stdout;
    const cut = `${users.split("\n").slice(0, 2).join("\n")}\n`;
    expect(await rstore(to, ["import"], { stdin: cut + text })).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/is incomplete.* the export that begins in line 1\n$/),
    });
    expect(await rstore(to, ["import"], { stdin: cut + text + users })).toMatchObject({ code: 0 });
  });

  test("accepts an incomplete export of a prefix if a complete export of all keys follows", async () => {
    await fill(from);
    const users = (await rstore(from, ["export", "--prefix", "users/"])).stdout;
    const all = (await rstore(from, ["export"])).stdout;
    const cut = (text: string) => `${text.split("\n").slice(0, 2).join("\n")}\n`;
    expect(await rstore(to, ["import"], { stdin: cut(users) + all })).toMatchObject({ code: 0 });
    expect(await rstore(to, ["import"], { stdin: cut(all) + users })).toMatchObject({ code: 1 });
  });

  test("notices a second export after a truncated line, even if --from-line skips that line", async () => {
    await fill(from);
    const users = (await rstore(from, ["export", "--prefix", "users/"])).stdout;
    const text = (await rstore(from, ["export", "--prefix", "text"])).stdout;
    const cut = users.slice(0, users.indexOf("Grace"));
    const skipping = (stdin: string, line: number) =>
      rstore(to, ["import", `--from-line=${line}`], { stdin });
    expect(await rstore(to, ["import"], { stdin: cut + text })).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("line 3: has no line end before the next export"),
    });
    expect(await skipping(cut + text, 4)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/is incomplete.* the export that begins in line 1\n$/),
    });
    expect(await skipping(cut + users, 4)).toMatchObject({ code: 0 });
    expect(await skipping(users.trimEnd() + text, 5)).toMatchObject({ code: 0 });
    expect(await skipping(users.slice(0, 20) + users, 2)).toMatchObject({ code: 0 });
  });

  test("stops when too many exports are incomplete", async () => {
    const head = (at: number) => `{"export":{"revision":5,"clusterId":"c${at}","prefix":""}}\n`;
    const stdin = Array.from({ length: 1001 }, (_, at) => head(at)).join("");
    expect(await rstore(to, ["import"], { stdin })).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("line 1001: more than 1,000 exports have no end"),
    });
  });

  test("reads joined files that each begin with a byte-order mark", async () => {
    const stdin = '\uFEFF{"key":"a","value":"1"}\n\uFEFF{"key":"b","value":"2"}\n';
    expect(await rstore(to, ["import"], { stdin })).toMatchObject({ code: 0 });
    expect(await keysOf(to)).toEqual({ a: "1", b: "2" });
  });

  test.each(["null", "0", '"0"', '"0000000000000000"', '""'])(
    "imports a key with the lease %s as a key without a lease",
    async (lease) => {
      await rstore(to, ["import"], { stdin: `{"key":"a","value":"1","lease":${lease}}` });
      expect(await keysOf(to)).toEqual({ a: "1" });
    },
  );

  test("prints the line that the store refused", async () => {
    to.hooks.operation = ({ operation }) =>
      operation.case === "put" && Buffer.from(operation.value.key).toString() === "k7"
        ? operationError(Reason.TOO_LARGE, Outcome.NOT_APPLIED)
        : undefined;
    const stdin = Array.from({ length: 20 }, (_, i) => `{"key":"k${i}","value":"x"}`).join("\n");
    const stopped = await rstore(to, ["import"], { stdin });
    expect(stopped).toMatchObject({ code: 4, stderr: expect.stringContaining("line 8: ") });
    expect(stopped.stderr).toMatch(/up to 7 are imported, and later ones may be: .*--from-line 8/);
  });

  test("that gets a signal says that it waits for its writes, and how to end it at once", async () => {
    to.hooks.operation = () => void process.emit("SIGINT", "SIGINT");
    const { stderr } = await rstore(to, ["import"], { stdin: '{"key":"a","value":"x"}\n' });
    expect(stderr).toMatch(/^SIGINT: waiting until .* A second signal ends the import at once\n/);
    expect(await keysOf(to)).toEqual({ a: "x" });
  });

  test.skipIf(announced(process.platform !== "linux" && "they need Linux"))(
    "from a named pipe ends at a signal, although the writer keeps the pipe open",
    async () => {
      const path = join(folder, "pipe");
      execFileSync("mkfifo", [path]);
      const writer = await open(path, "r+");
      onTestFinished(() => writer.close());
      await writer.write('{"key":"a","value":"x"}\n');
      to.hooks.operation = () => void process.emit("SIGINT", "SIGINT");
      expect(await rstore(to, ["import", path])).toMatchObject({
        code: 130,
        stderr: expect.stringContaining("continue with --from-line 2"),
      });
    },
  );

  test("that waits for its input does not say that the store has not answered", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const stdin = new Readable({
      read() {
        vi.advanceTimersByTime(5_000);
        this.push(null);
      },
    });
    const stderr = Object.assign(new PassThrough(), { isTTY: true });
    const io = { stdin, stdout: new PassThrough(), stderr, env: {}, cwd: "/" };
    await run(["--endpoints", to.url, "import"], io);
    expect(String(stderr.read())).toMatch(/^rstore: standard input is empty/);
  });

  const snapshotStart = Buffer.from("00000000000000000400000000000000edda0ced02000000", "hex");
  test.each([
    ["a snapshot of etcd", snapshotStart, "is a snapshot of etcd, not an export: `rstore restore"],
    ["a compressed snapshot", gzipSync(snapshotStart), "is a snapshot of etcd, not an export"],
    ["a backup", Buffer.from("RSTOREBK\0\0\0\x01"), "is a backup, not an export: `rstore restore"],
    ["a tar archive", Buffer.from(`${"keys".padEnd(257, "\0")}ustar`), "is a tar archive: unpack it first"],
    ["a zip archive", Buffer.from("504b030414000000", "hex"), "is a compressed file: unpack it first"],
    ["a file of zstd", Buffer.from("28b52ffd2000", "hex"), "is a compressed file: unpack it first"],
  ])("says what to do with %s", async (_, bytes, advice) => {
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    stdin.end(bytes);
    expect(await run(["import", "--dry-run"], { stdin, stdout, stderr, env: {}, cwd: "/" })).toBe(2);
    expect(String(stderr.read())).toContain(`standard input ${advice}`);
  });

  test.each([
    ["text", Buffer.from("nonsense\n")],
    ["gzip", gzipSync("nonsense\n")],
  ])("closes an input that has not ended when it refuses a line of %s", async (_, bytes) => {
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    stdin.write(bytes);
    expect(await run(["import", "--dry-run"], { stdin, stdout, stderr, env: {}, cwd: "/" })).toBe(2);
    expect(stdin.destroyed).toBe(true);
  });

  test.each([
    ["text", Buffer.from('{"key":"a","value":"x"}\n')],
    ["gzip", gzipSync('{"key":"a","value":"x"}\n')],
  ])("reports a failed write although its input of %s is silent", async (_, bytes) => {
    to.hooks.operation = () => operationError(Reason.TOO_LARGE, Outcome.NOT_APPLIED);
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    stdin.write(bytes);
    await run(["--endpoints", to.url, "import"], { stdin, stdout, stderr, env: {}, cwd: "/" });
    expect(String(stderr.read())).toMatch(/^rstore: standard input, line 1: key a: /);
  });

  test("causes no warning of Node.js when many writes fail at once, as in a full store", async () => {
    let writes = 0;
    to.hooks.operation = () =>
      ++writes > 50 ? operationError(Reason.TOO_LARGE, Outcome.NOT_APPLIED) : undefined;
    const warn = vi.spyOn(process, "emitWarning");
    onTestFinished(() => warn.mockRestore());
    const stdin = Array.from({ length: 100 }, (_, n) => `{"key":"k${n}","value":"x"}\n`).join("");
    expect((await rstore(to, ["import"], { stdin })).stderr).toContain("continue with --from-line");
    expect(warn).not.toHaveBeenCalled();
  });

  test("gives the advice of other commands if the store can't be reached", async () => {
    const args = ["--endpoints", "http://127.0.0.1:1", "--timeout", "200ms", "import"];
    await expect
      .poll(() => runCli(args, { stdin: '{"key":"a","value":"x"}' }))
      .toMatchObject({
        code: 6,
        stderr: expect.stringMatching(/\nrstore: (is a replica running there|a majority)/),
      });
  });

  test("prints the advice for the error of a write after its line and key", async () => {
    to.hooks.operation = () => operationError(Reason.UNSUPPORTED_VERSION, Outcome.NOT_APPLIED);
    const { stderr } = await rstore(to, ["import"], { stdin: '{"key":"a","value":"x"}' });
    expect(stderr).toMatch(/line 1: key a: .*\nrstore: `rstore status` shows the cluster version/);
  });

  test("names the refused key of a line with many keys, and counts those that were written", async () => {
    to.hooks.operation = ({ operation }) =>
      operation.case === "put" && Buffer.from(operation.value.key).toString() === "b"
        ? operationError(Reason.TOO_LARGE, Outcome.NOT_APPLIED)
        : undefined;
    const kvs = ["a", "b"].map((key) => ({ key: btoa(key), value: btoa("x") }));
    const stdin = JSON.stringify({ header: {}, kvs });
    const { stderr } = await rstore(to, ["import"], { stdin });
    expect(stderr).toMatch(/line 1: key b: .*The import has written 1 key\n/);
    expect(await keysOf(to)).toEqual({ a: "x" });
  });

  test("with a repeated key stores its last value", async () => {
    const stdin = Array.from({ length: 50 }, (_, i) => `{"key":"a","value":"${i}"}`).join("\n");
    await rstore(to, ["import"], { stdin });
    expect(await keysOf(to)).toEqual({ a: "49" });
  });

  test("skips keys with a lease, unless --with-leases is given", async () => {
    const stdin = '{"key":"worker","value":"7","lease":"00000000000004d2"}';
    expect((await rstore(to, ["import"], { stdin })).stdout).toContain("skipped 1 key with a lease");
    expect(await keysOf(to)).toEqual({});
    await rstore(to, ["import", "--with-leases"], { stdin });
    expect(await keysOf(to)).toEqual({ worker: "7" });
  });

  test("fails without input", async () => {
    const empty = await rstore(to, ["import"], { stdin: "\n" });
    expect(empty).toMatchObject({ code: 1, stderr: expect.stringContaining("is empty") });
    expect(await rstore(to, ["import"])).toMatchObject({ code: 2 });
    const missing = await rstore(to, ["import", join(folder, "none")]);
    expect(missing).toMatchObject({ code: 2, stderr: expect.stringContaining("can't be read") });
    expect(existsSync(join(folder, "none"))).toBe(false);
    expect(await rstore(to, ["import", folder])).toMatchObject({
      code: 2,
      stderr: `rstore: ${folder} can't be read: it is a folder\n`,
    });
  });
});

describe("an import from an etcd", () => {
  test.each([
    [["--follow"], "--follow is for --from-etcd"],
    [["keys.jsonl", "--from-etcd", "127.0.0.1:1"], "a file or --from-etcd, not both"],
    [["--from-etcd", "127.0.0.1:1", "--skip-existing"], "cannot be used with option '--skip-existing'"],
    [["--from-etcd", "ftp://etcd:1"], '"ftp://etcd:1" is not an address of an etcd'],
    [["--from-etcd", "127.0.0.1:1", "--etcd-user", "root"], "give name:password"],
    [["--from-etcd", "127.0.0.1:1", "--etcd-cacert", "/none"], "--etcd-cacert: ENOENT"],
  ])("refuses %j", async (flags, problem) => {
    expect(await rstore(to, ["import", ...flags])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(problem),
    });
  });

  test("says which etcd does not answer", async () => {
    to.hooks.cluster = { listMembers: () => ({ header: to.header() }) };
    expect(await rstore(to, ["import", "--from-etcd", "127.0.0.1:1", "--timeout", "2s"])).toMatchObject({
      code: 6,
      stderr: expect.stringContaining("etcd at http://127.0.0.1:1: connect ECONNREFUSED"),
    });
  });
});

test("a serializable export of a member without a leader says that it may be old", async () => {
  expect((await rstore(from, ["export", "--serializable"])).stderr).not.toContain("has no leader");
  const header = from.header();
  from.header = () => ({ ...header, leaderId: 0n });
  expect((await rstore(from, ["export", "--serializable"])).stderr).toContain("has no leader");
});

test("a serializable export reads from the given member, not from the leader", async () => {
  await clientOf([from]).put("newer", "1");
  await clientOf([to]).put("other", "1");
  from.leaderClientUrl = to.url;
  const { code, stdout } = await rstore(from, ["export", "--serializable"]);
  expect(code).toBe(0);
  expect(stdout).toContain('"newer"');
  expect(stdout).not.toContain('"other"');
});

test("a serializable range reads its later pages from the given member, too", async () => {
  for (const key of ["a", "b", "c"]) {
    await clientOf([from]).put(key, "newer");
    await clientOf([to]).put(key, "other");
  }
  from.leaderClientUrl = to.url;
  const range = from.store.range.bind(from.store);
  from.store.range = (request) => range({ ...request, limit: 1 });
  const { stdout } = await rstore(from, ["range", "--serializable"]);
  expect(stdout.match(/newer/g)).toHaveLength(3);
});
