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
