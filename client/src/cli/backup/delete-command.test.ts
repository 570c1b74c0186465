import { expect, test } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { emptyTarget } from "../../testing/empty-target.ts";
import { writeBackup } from "../../testing/write-backup.ts";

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
