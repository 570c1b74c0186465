import { execFile } from "node:child_process";
import { once } from "node:events";
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { appendFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { create } from "@bufbuild/protobuf";
import { type ReadBackupRequest, ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { isCollected } from "@rstore/proto/testing/is-collected";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { replica } from "../../testing/client-harness.ts";
import { wireError } from "../../testing/fake-replica.ts";
import { Follower } from "./follow.ts";
import { BackupWriter } from "./format/backup-writer.ts";
import { planRestore } from "./plan-restore.ts";
import { entryFromName } from "./targets/backup-name.ts";
import { FolderTarget } from "./targets/folder-target.ts";

async function* readBackup({ afterRevision }: ReadBackupRequest) {
  const begin = { header: { clusterId: 0xc1n }, afterRevision, revision: 50n, timeMs: BigInt(Date.now()) };
  yield create(ReadBackupResponseSchema, { part: { case: "begin", value: begin } });
  yield create(ReadBackupResponseSchema, { part: { case: "end", value: {} } });
}

describe("the jobs in the crontab of the guide", () => {
  const guide = readFileSync(new URL("../../../../docs/guide/backup.md", import.meta.url), "utf8");
  const jobs = [...guide.matchAll(/^(?:[\d*/]+ +){5}(rstore .*)$/gm)].map(([, job]) => job!);

  test("write backups, and print nothing for cron to mail", async () => {
    const launcher = fileURLToPath(new URL("../../../bin/rstore.js", import.meta.url));
    const folder = mkdtempSync(join(tmpdir(), "rstore-cron-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const env = { ...process.env, RSTORE_ENDPOINTS: (await replica({ readBackup })).url };
    for (const job of jobs) {
      const script = `rstore() { '${process.execPath}' '${launcher}' "$@"; }\n${job.replaceAll("/backups", ".")}`;
      const output = await promisify(execFile)("sh", ["-c", script], { cwd: folder, env });
      expect(output).toEqual({ stdout: "", stderr: "" });
    }
    expect(readdirSync(folder)).toHaveLength(2);
  }, 60_000);

  test("delete outdated backups although a new one fails, as on a full disk", async () => {
    const script = ['rstore() { echo "$2" >&2; [ "$2" != create ]; }', ...jobs, "true"].join("\n");
    expect((await promisify(execFile)("sh", ["-c", script])).stderr).toContain("delete");
  });
});

test("--follow does not keep the listings of its start in memory", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-listings-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const argv = ["--endpoints", (await replica({ readBackup })).url, "backup", "create", folder];
  await runCli(argv);
  await runCli(argv);
  using list = vi.spyOn(FolderTarget.prototype, "list");
  let collected: readonly boolean[] = [];
  using _run = vi.spyOn(Follower.prototype, "run").mockImplementation(async () => {
    const oldest = list.mock.settledResults.map(({ value }) => new WeakRef(value[0]));
    list.mockClear();
    collected = await Promise.all(oldest.map(isCollected));
    throw new Error("end of the test");
  });
  await runCli([...argv, "--follow"]);
  expect(collected).toEqual([true, true]);
});

test("after a change of the encryption key, the next backup is a full copy", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-keys-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { url } = await replica({ readBackup });
  const backUp = async (key: string) => {
    const keyFile = join(folder, "key");
    writeFileSync(keyFile, key.repeat(64));
    const place = [folder, "--incremental", "--encryption-key-file", keyFile];
    const argv = ["--endpoints", url, "-o", "json", "backup", "create", ...place];
    const { stdout, stderr } = await runCli(argv);
    return { ...JSON.parse(stdout), stderr };
  };
  expect(await backUp("1")).toMatchObject({ afterRevision: 0 });
  expect(await backUp("1")).toMatchObject({ afterRevision: 50, stderr: "" });
  const { afterRevision, stderr } = await backUp("2");
  expect(afterRevision).toBe(0);
  expect(stderr).toContain("is encrypted with another key: no increment can follow it");
  expect(await backUp("2")).toMatchObject({ afterRevision: 50, stderr: "" });
});

test("an increment of the same revision is the newest backup, although the last one came from a clock that was ahead", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-clocks-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const { url } = await replica({ readBackup });
  const backUpAt = async (time: string) => {
    vi.setSystemTime(time);
    return (await runCli(["--endpoints", url, "backup", "create", folder, "--incremental"])).stderr;
  };
  expect(await backUpAt("2026-05-04T11:00:00Z")).toBe("");
  expect(await backUpAt("2026-05-04T10:00:00Z")).toContain("check the clocks of the members");
  expect(await backUpAt("2026-05-04T10:05:00Z")).toContain("check the clocks of the members");
  const entries = readdirSync(folder).map((name) => entryFromName(name, 1)!);
  const times = planRestore(entries, folder).files.map(({ timeMs }) => new Date(timeMs).toISOString());
  expect(times).toEqual(["2026-05-04T11:00:00.000Z", "2026-05-04T11:00:00.002Z"]);
  expect(await backUpAt("2026-05-04T11:05:00Z")).toBe("");
});

describe("a full copy", () => {
  async function place() {
    const folder = mkdtempSync(join(tmpdir(), "rstore-copies-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const { url } = await replica({ readBackup });
    const backup = (command: string, ...flags: string[]) =>
      runCli(["--endpoints", url, "-o", "json", "backup", command, folder, ...flags]);
    return { folder, backup };
  }

  /** Writes a backup to `path`. Its header takes the cluster id and the revisions from the file name of `namedAs`. */
  async function writeWithoutChanges(path: string, namedAs: string = path): Promise<void> {
    const { clusterId, afterRevision, revision } = entryFromName(basename(namedAs), 0)!;
    const content = { clusterId, afterRevision, revision, time: "", clusterVersion: 1, writtenBy: "test" };
    writeFileSync(path, "");
    const options = { compression: "none", key: undefined } as const;
    const writer = new BackupWriter(content, options, (chunk) => appendFile(path, chunk));
    await writer.begin();
    await writer.end(0);
  }

  function breakLink(path: string): void {
    rmSync(path);
    symlinkSync("unmounted", path);
  }

  test("that is a link without its target is not continued by increments", async () => {
    const { folder, backup } = await place();
    const { name } = JSON.parse((await backup("create")).stdout);
    await backup("create", "--incremental");
    breakLink(join(folder, name));
    const { stdout, stderr } = await backup("create", "--incremental");
    expect(JSON.parse(stdout)).toMatchObject({ afterRevision: 0 });
    expect(stderr).toContain(`${name} is a link without its target`);
    expect(JSON.parse((await backup("create", "--incremental")).stdout)).toMatchObject({ afterRevision: 50 });
    const verified = await backup("verify");
    expect(verified.stdout + verified.stderr).toContain("Mount the target");
  });

  test.each<[string, (paths: readonly string[]) => void]>([
    ["is empty", ([copy]) => truncateSync(copy!)],
    ["has another content", ([copy]) => writeFileSync(copy!, "<html>Not Found</html>")],
    ["is followed by an empty increment", ([, increment]) => truncateSync(increment!)],
  ])("that %s is not continued by increments", async (_, damage) => {
    const { folder, backup } = await place();
    const names = ["20-full", "30-after-0000000000000020", "50-after-0000000000000030"];
    const paths = names.map((name) =>
      join(folder, `00000000000000c1-00000000000000${name}-20200101T000000.000Z.backup`),
    );
    for (const path of paths) await writeWithoutChanges(path);
    const increment = async () => JSON.parse((await backup("create", "--incremental")).stdout);
    expect(await increment()).toMatchObject({ afterRevision: 50 });
    damage(paths);
    expect(await increment()).toMatchObject({ afterRevision: 0 });
    expect(await increment()).toMatchObject({ afterRevision: 50 });
  });

  test.each<[string, (path: string) => unknown]>([
    ["a link without its target", breakLink],
    ["empty", (path) => truncateSync(path)],
    ["cut off", (path) => truncateSync(path, statSync(path).size - 1)],
    ["changed", (path) => writeFileSync(path, readFileSync(path).fill(0, statSync(path).size - 8))],
    ["another backup", (path) => writeWithoutChanges(path, path.replace("50-full", "40-full"))],
  ])("that is %s does not let --keep delete the encrypted copy before it", async (_, damage) => {
    const { folder, backup } = await place();
    const keyFile = join(folder, "key");
    writeFileSync(keyFile, "1".repeat(64));
    const names = [1, 2, 3].map(
      (day) => `00000000000000c1-0000000000000050-full-2020010${day}T000000.000Z.backup`,
    );
    const copy = async () =>
      JSON.parse((await backup("create", "--encryption-key-file", keyFile)).stdout).name;
    for (const name of names) renameSync(join(folder, await copy()), join(folder, name));
    await copy();
    await damage(join(folder, names[2]!));
    const { stdout, stderr } = await backup("delete", "--keep", "1d");
    expect(JSON.parse(stdout)).toMatchObject({ deleted: [{ name: names[0] }] });
    expect(stderr).toContain(names[2]);
    expect(readdirSync(folder).filter((name) => names.includes(name))).toEqual(names.slice(1));
  });
});

test("a serializable backup of a member without a leader says that it may be old", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-old-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { url } = await replica({ readBackup });
  expect(await runCli(["--endpoints", url, "backup", "create", folder, "--serializable"])).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("has no leader"),
  });
});

test("a serializable increment at a member that is behind the last backup blames that member", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-old-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const member = await replica({
    async *readBackup(request) {
      if (request.afterRevision > 0n) throw wireError(Reason.FUTURE_REVISION, Outcome.NOT_APPLIED);
      yield* readBackup(request);
    },
  });
  const argv = ["--endpoints", member.url, "backup", "create", folder, "--serializable", "--incremental"];
  await runCli(argv);
  expect(await runCli(argv)).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("the answering member is behind the last backup"),
  });
});

test("a backup that breaks off says once why it waits, and for how long", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-break-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  let calls = 0;
  const { url } = await replica({
    async *readBackup(request) {
      if (++calls === 1) yield (await readBackup(request).next()).value!;
      if (calls <= 2) throw wireError(Reason.SHUTTING_DOWN, Outcome.NOT_APPLIED);
      yield* readBackup(request);
    },
  });
  const result = await runCli(["--endpoints", url, "backup", "create", folder]);
  expect(result).toMatchObject({ code: 0 });
  expect(result.stderr.match(/SHUTTING_DOWN.*for up to 60 s/g)).toHaveLength(1);
  expect(result.stderr).toContain(url);
});

describe("a signal ends a backup", () => {
  test.each(["SIGINT", "SIGTERM"] as const)("whose member stalls, and leaves no file: %s", async (signal) => {
    const folder = mkdtempSync(join(tmpdir(), "rstore-signal-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const { url } = await replica({
      async *readBackup(request) {
        yield (await readBackup(request).next()).value!;
        await new Promise(() => {});
      },
    });
    const ended = runCli(["--endpoints", url, "--timeout", "10m", "backup", "create", folder]);
    await expect.poll(() => readdirSync(folder), { timeout: 20_000 }).toHaveLength(1);
    process.emit(signal, signal);
    expect(await ended).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringContaining("interrupted"),
    });
    expect(readdirSync(folder)).toEqual([]);
  });

  test("that waits for an answer of S3", async () => {
    const silent = createServer((socket) => socket.resume()).listen(0, "127.0.0.1");
    onTestFinished(() => void silent.close());
    await once(silent, "listening");
    const env = {
      AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${(silent.address() as AddressInfo).port}`,
      AWS_ACCESS_KEY_ID: "id",
      AWS_SECRET_ACCESS_KEY: "secret",
    };
    const { url } = await replica({ readBackup });
    const ended = runCli(["--endpoints", url, "backup", "create", "s3://bucket", "--unencrypted"], { env });
    await once(silent, "connection");
    // Skips the time that a request gets after a signal.
    vi.useFakeTimers({ toFake: ["setTimeout"] });
    process.emit("SIGINT", "SIGINT");
    vi.runOnlyPendingTimers().useRealTimers();
    expect(await ended).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringContaining("interrupted"),
    });
  });
});

describe("a backup without a key beside encrypted ones", () => {
  async function encryptedPlace() {
    const folder = mkdtempSync(join(tmpdir(), "rstore-keys-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [place, keyFile] = [join(folder, "backups"), join(folder, "key")];
    writeFileSync(keyFile, "1".repeat(64));
    const { url } = await replica({ readBackup });
    const backUp = (...flags: readonly string[]) =>
      runCli(["--endpoints", url, "backup", "create", place, ...flags]);
    const withKey = ["--encryption-key-file", keyFile];
    expect(await backUp(...withKey)).toMatchObject({ code: 0 });
    return { place, url, backUp, withKey };
  }

  const refusal = { code: 2, stderr: expect.stringMatching(/--encryption-key-file.*--unencrypted/) };

  test.each([[[]], [["--incremental"]], [["--follow"]]])("is refused: %j", async (flags) => {
    const { place, backUp } = await encryptedPlace();
    expect(await backUp(...flags)).toMatchObject(refusal);
    expect(readdirSync(place)).toHaveLength(1);
  });

  test("is refused although the newest one is damaged", async () => {
    const { place, backUp, withKey } = await encryptedPlace();
    const [full] = readdirSync(place);
    await backUp("--incremental", ...withKey);
    writeFileSync(join(place, readdirSync(place).find((name) => name !== full)!), "");
    expect(await backUp("--incremental")).toMatchObject(refusal);
  });

  test("warns if the newest one can't be read, such as that of another user", async () => {
    const { place, backUp } = await encryptedPlace();
    const [full] = readdirSync(place);
    truncateSync(join(place, full!));
    expect(await backUp()).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(`${full}.*may be encrypted, but new backups are not`),
    });
    expect(await backUp()).toMatchObject({ code: 0, stderr: "" });
  });

  test("is a full copy with --unencrypted, which later increments continue without it", async () => {
    const { backUp } = await encryptedPlace();
    const first = await backUp("--incremental", "--unencrypted");
    expect(first).toMatchObject({ code: 0, stdout: expect.stringContaining("the store up to") });
    expect(first.stderr).toContain("is encrypted: no increment can follow it");
    expect(await backUp("--incremental")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("the changes after revision 50"),
    });
  });

  test.each([
    ["true", 0],
    ["false", 2],
    ["", 2],
  ])("with RSTORE_UNENCRYPTED=%s ends with code %i", async (value, code) => {
    const { place, url } = await encryptedPlace();
    const env = { RSTORE_UNENCRYPTED: value };
    expect(await runCli(["--endpoints", url, "backup", "create", place], { env })).toMatchObject({ code });
  });

  test("--unencrypted is refused together with a key", async () => {
    const { backUp, withKey } = await encryptedPlace();
    expect(await backUp("--unencrypted", ...withKey)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("cannot be used with"),
    });
  });
});
