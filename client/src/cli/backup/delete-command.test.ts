import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { emptyTarget } from "../../testing/empty-target.ts";
import { writeBackup } from "../../testing/write-backup.ts";
import { BackupError } from "./backup-error.ts";
import { FolderTarget } from "./targets/folder-target.ts";

const DAY_MS = 86_400_000;

test("--keep says that a backup with a time in the future keeps all later ones, until it is deleted", async () => {
  const { folder, target } = emptyTarget();
  for (const [index, days] of [365, -90, -60, 0].entries()) {
    await writeBackup(target, { afterRevision: 0, revision: 10 + index, timeMs: Date.now() + days * DAY_MS });
  }
  const { name } = (await target.list()).find(({ revision }) => revision === 10)!;
  const keep = () => runCli(["backup", "delete", folder, "--keep", "30d"]);
  expect(await keep()).toMatchObject({
    code: 0,
    stdout: "deleted 0 backups\n",
    stderr: expect.stringContaining(`${name} has a time in the future`),
  });
  await runCli(["backup", "delete", folder, name]);
  expect(await keep()).toMatchObject({ stdout: expect.stringContaining("deleted 1 backup\n"), stderr: "" });
});

/** A newer full copy replaces the first copy and its increment. */
async function twoChains() {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  await writeBackup(target, { afterRevision: 10, revision: 20 });
  await writeBackup(target, { afterRevision: 0, revision: 30 });
  await writeBackup(target, { afterRevision: 30, revision: 40, timeMs: DAY_MS });
  const revisions = async () => (await target.list()).map(({ revision }) => revision);
  return { folder, target, revisions };
}

test("--dry-run deletes nothing, with --keep and with a name", async () => {
  const { folder, target, revisions } = await twoChains();
  for (const choice of [["--keep", "1h"], [(await target.list()).at(-1)!.name]]) {
    expect(await runCli(["backup", "delete", folder, ...choice, "--dry-run"])).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/would delete [12] backup/),
    });
  }
  expect(await revisions()).toEqual([10, 20, 30, 40]);
});

test("a deletion that fails halfway leaves no increment without its full copy", async () => {
  const { folder, target, revisions } = await twoChains();
  const remove = target.delete.bind(target);
  const spy = vi.spyOn(FolderTarget.prototype, "delete");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementationOnce(remove).mockRejectedValueOnce(new BackupError("access denied"));
  expect(await runCli(["backup", "delete", folder, "--keep", "1h"])).toMatchObject({ code: 1 });
  expect(await revisions()).toEqual([10, 30, 40]);
});

test("a full copy that an increment needs is kept, even if another cluster has a copy of the same revision", async () => {
  const { folder, target, revisions } = await twoChains();
  const { name } = (await target.list())[0]!;
  await writeBackup(target, { clusterId: "00000000000000c2", afterRevision: 0, revision: 10, timeMs: 11 });
  expect(await runCli(["backup", "delete", folder, name])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("can't be restored without these backups"),
  });
  expect(await revisions()).toEqual([10, 20, 30, 40, 10]);
});

test("the full copy of a later chain is kept while its increment needs it", async () => {
  const { folder, target, revisions } = await twoChains();
  const { name } = (await target.list()).find(({ revision }) => revision === 30)!;
  expect(await runCli(["backup", "delete", folder, name])).toMatchObject({ code: 2 });
  expect(await revisions()).toEqual([10, 20, 30, 40]);
});

test("increments that have lost their full copy can be deleted one by one", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 10, revision: 20 });
  await writeBackup(target, { afterRevision: 20, revision: 30 });
  const { name } = (await target.list())[0]!;
  expect(await runCli(["backup", "delete", folder, name])).toMatchObject({ code: 0 });
  expect(await target.list()).toMatchObject([{ revision: 30 }]);
});

test("names together with --keep are refused, because --keep would delete other backups", async () => {
  const { folder, target, revisions } = await twoChains();
  const { name } = (await target.list()).at(-1)!;
  expect(await runCli(["backup", "delete", folder, name, "--keep", "1h"])).toMatchObject({ code: 2 });
  expect(await revisions()).toEqual([10, 20, 30, 40]);
});

const keys = { a: Buffer.alloc(32, 1), b: Buffer.alloc(32, 2), none: undefined };

// Each backup is "afterRevision-revision:key". The last one, and those marked as new, are within the time of --keep.
test.each([
  ["an increment after it has the old key", "0-10:a 0-15:b 10-20:a", 0],
  ["a later copy has the old key again", "0-10:a 0-15:b 10-20:a 0-30:a", 0],
  ["a second copy has the new key", "0-10:a 0-15:b 0-17:b 10-20:a", 0],
  ["increments with both keys follow it", "0-10:a 0-15:b 15-16:b 10-20:a", 0],
  ["the increments after it have the new key", "0-10:a 10-15:a 0-15:b 15-20:b", 2],
  ["the increments after it are not encrypted", "0-10:none 0-15:b 10-20:none", 1],
  ["it has the revision of the copy before it", "0-10:a 0-10:a 0-10:b:new 10-10:b", 1],
])(
  "--keep leaves each increment a full copy with its key, if a copy has a new key and %s",
  async (_, backups, count) => {
    const { folder, target } = emptyTarget();
    for (const [at, backup] of `${backups}:new`.split(" ").entries()) {
      const [after, revision, key] = backup.split(/[-:]/) as [string, string, keyof typeof keys];
      const timeMs = at + (backup.endsWith(":new") ? DAY_MS : 0);
      await writeBackup(target, {
        afterRevision: Number(after),
        revision: Number(revision),
        key: keys[key],
        timeMs,
      });
    }
    expect(await runCli(["backup", "delete", folder, "--keep", "1h"])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`deleted ${count} backup`),
      stderr: count === 0 ? expect.stringContaining("has another encryption key") : "",
    });
  },
);
