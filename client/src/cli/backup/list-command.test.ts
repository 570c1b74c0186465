import { expect, test } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { emptyTarget } from "../../testing/empty-target.ts";
import { writeBackup } from "../../testing/write-backup.ts";

test("list shows backups by cluster and revision, and those of one revision by their time", async () => {
  const { folder, target } = emptyTarget();
  const backups = [
    { afterRevision: 0, revision: 10, timeMs: 2 },
    { afterRevision: 10, revision: 10, timeMs: 3 },
    { afterRevision: 0, revision: 10, timeMs: 4 },
    { afterRevision: 10, revision: 20, timeMs: 1 },
    { clusterId: "00000000000000c2", afterRevision: 0, revision: 5, timeMs: 1 },
  ];
  for (const backup of backups) await writeBackup(target, backup);
  const { stdout } = await runCli(["backup", "list", folder]);
  const rows = stdout.trim().split("\n").slice(1);
  expect(rows.map((row) => Date.parse(row.split(" ")[0]!))).toEqual(backups.map(({ timeMs }) => timeMs));
});
