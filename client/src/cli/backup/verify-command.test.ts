import { execFileSync } from "node:child_process";
import { mkdirSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { emptyTarget } from "../../testing/empty-target.ts";
import { writeBackup } from "../../testing/write-backup.ts";
import { FolderTarget } from "./targets/folder-target.ts";

test("verify reports an increment that is missing between others", async () => {
  const { folder, target } = emptyTarget();
  const write = (afterRevision: number, revision: number) => writeBackup(target, { afterRevision, revision });
  await write(0, 10);
  await write(10, 20);
  expect(await runCli(["backup", "verify", folder])).toMatchObject({ code: 0 });
  await write(30, 40);
  const gap = await runCli(["backup", "verify", folder]);
  expect(gap).toMatchObject({ code: 1, stdout: expect.stringContaining("problems: 1") });
  expect(gap.stderr).toContain(
    `the changes between 20 and 30 are missing in ${folder}: a restore ends at revision 20`,
  );
});

test("verify warns of older increments that lack a backup before them", async () => {
  const { folder, target } = emptyTarget();
  const write = (afterRevision: number, revision: number) => writeBackup(target, { afterRevision, revision });
  await Promise.all([write(0, 10), write(20, 30), write(30, 40), write(0, 50)]);
  expect(await runCli(["backup", "verify", folder])).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/2 older increments from .*030Z to .*040Z can't be restored/),
  });
  await write(10, 20);
  expect(await runCli(["backup", "verify", folder])).toMatchObject({ code: 0, stderr: "" });
});

test("verify says what a restore gives although a backup that it does not need is damaged", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  await writeBackup(target, { afterRevision: 0, revision: 20 });
  const [old, newest] = await target.list();
  truncateSync(join(folder, old!.name), 100);
  const run = await runCli(["backup", "verify", folder]);
  expect(run).toMatchObject({ code: 1, stdout: expect.stringContaining("problems: 1\na restore gives") });
  expect(run.stdout).toContain("at revision 20");
  truncateSync(join(folder, newest!.name), 100);
  expect((await runCli(["backup", "verify", folder])).stdout).not.toContain("a restore gives");
});

test.each([
  ["an old backup", 0, { code: 0, stdout: expect.stringMatching(/^1 backup read, .*, all intact/) }],
  [
    "a backup that a restore needs",
    1,
    {
      code: 1,
      stdout: expect.stringContaining("problems: 1"),
      stderr: expect.stringContaining("was deleted meanwhile"),
    },
  ],
])("verify fails only for a needed backup if %s is deleted while it runs", async (_, index, expected) => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  await writeBackup(target, { afterRevision: 0, revision: 20 });
  const entries = await target.list();
  rmSync(join(folder, entries[index]!.name));
  const list = vi.spyOn(FolderTarget.prototype, "list").mockResolvedValueOnce(entries);
  onTestFinished(() => list.mockRestore());
  expect(await runCli(["backup", "verify", folder])).toMatchObject(expected);
});

test.each(["list", "verify"])(
  "backup %s names backups that are left out because they were renamed",
  async (command) => {
    const { folder, target } = emptyTarget();
    await writeBackup(target, { afterRevision: 0, revision: 10 });
    expect((await runCli(["backup", command, folder])).stderr).toBe("");
    await writeBackup(target, { afterRevision: 0, revision: 20 });
    renameSync(join(folder, (await target.list())[1]!.name), join(folder, "last night.backup"));
    const run = await runCli(["backup", command, folder]);
    expect(run).toMatchObject({ code: 0, stderr: expect.stringContaining('"last night.backup"') });
  },
);

test("a backup is used although its name is in upper case, and one whose name was cut off is reported", async () => {
  const { folder, target } = emptyTarget();
  for (const revision of [10, 20, 30]) await writeBackup(target, { afterRevision: 0, revision });
  const [, second, third] = await target.list();
  renameSync(join(folder, second!.name), join(folder, second!.name.toUpperCase()));
  const short = third!.name.slice(0, 60);
  renameSync(join(folder, third!.name), join(folder, short));
  const run = await runCli(["backup", "verify", folder]);
  expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining("2 backups read") });
  expect(run.stdout).toContain("cluster 00000000000000c1 at revision 20");
  expect(run.stderr).toContain(`"${short}"`);
});

test("verify names the clusters whose backups it does not read", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  const { name } = (await target.list())[0]!;
  await writeBackup(target, { afterRevision: 0, revision: 20 });
  renameSync(join(folder, name), join(folder, name.replace("c1-", "c2-")));
  const run = await runCli(["backup", "verify", folder]);
  expect(run.stderr).toContain("also has backups of other clusters");
  expect(run.stderr).toContain("00000000000000c2, last at");
  expect((await runCli(["backup", "verify", folder, "--cluster", "00000000000000c1"])).stderr).toBe("");
});

test("verify says that a restore needs --cluster if the place has backups of several clusters", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  const { name } = (await target.list())[0]!;
  await writeBackup(target, { afterRevision: 0, revision: 20 });
  renameSync(join(folder, name), join(folder, name.replace("c1-", "c2-")));
  const run = await runCli(["backup", "verify", folder]);
  expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining("a restore gives") });
  expect(run.stderr).toContain("A restore needs --cluster, too");
  expect((await runCli(["restore", folder])).stderr).toContain("choose one with --cluster");
});

test.each(["list", "verify"])(
  "backup %s reads a backup file of any name, as restore does",
  async (command) => {
    const { folder, target } = emptyTarget();
    await writeBackup(target, { afterRevision: 0, revision: 10 });
    const file = join(folder, "monday.bak");
    renameSync(join(folder, (await target.list())[0]!.name), file);
    expect(await runCli(["backup", command, file])).toMatchObject({ code: 0, stderr: "" });
    writeFileSync(file, "a snapshot of something else");
    const other = await runCli(["backup", command, file]);
    expect(other.stderr).toContain("monday.bak is not a backup of rstore");
  },
);

test.each([
  ["verify", "", "has no backup, but the files of an etcd. Save a snapshot of the running etcd"],
  ["verify", "saved", "monday.db looks like a snapshot of etcd. Restore a snapshot by its own path"],
  ["verify", "saved/monday.db", "To check a snapshot of etcd, restore it into an empty folder"],
  ["list", "saved/monday.db", "monday.db is not a backup of rstore. It looks like a database of etcd"],
])("backup %s says what to do with the files of an etcd (given: '%s')", async (command, given, advice) => {
  const { folder } = emptyTarget();
  const header = Buffer.alloc(24);
  header.writeUInt32LE(0xed0cdaed, 16);
  for (const name of ["member/snap", "saved"]) mkdirSync(join(folder, name), { recursive: true });
  for (const name of ["member/snap/db", "saved/monday.db"]) writeFileSync(join(folder, name), header);
  const run = await runCli(["backup", command, join(folder, given)]);
  expect(run.code).toBe(1);
  expect(run.stderr).toContain(advice);
});

test.each(["backup list", "backup verify", "restore"])(
  "%s refuses a pipe, since a backup is read more than once",
  async (command) => {
    const pipe = join(emptyTarget().folder, "pipe");
    execFileSync("mkfifo", [pipe]);
    expect(await runCli([...command.split(" "), pipe])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(`${pipe} is a pipe`),
    });
  },
);

test.each([
  ["a change is repeated", { changes: [11, 11] }, "revision 11 follows revision 11"],
  ["a change belongs to the backup before", { changes: [10] }, "revision 10 follows revision 10"],
  ["a change is later than the backup", { changes: [21] }, "revision 21 follows revision 10"],
  ["changes are missing", { changes: [11], count: 3 }, "2 changes are missing"],
])("verify reports a backup with right checksums in which %s", async (_, contents, problem) => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10, changes: [9, 10] });
  await writeBackup(target, { afterRevision: 10, revision: 20, ...contents });
  expect(await runCli(["backup", "verify", folder])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(problem),
  });
});
