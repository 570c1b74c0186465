import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { create } from "@bufbuild/protobuf";
import { type BackupTime, encodeTimes, sectionKinds } from "@rstore/proto/backup/sections";
import { type ReadBackupRequest, ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { expect, test } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { replica } from "../../testing/client-harness.ts";
import { emptyTarget } from "../../testing/empty-target.ts";
import { restoredParts } from "../../testing/restored-parts.ts";
import { writeBackup } from "../../testing/write-backup.ts";

type Notes = [revision: number, timeMs: number][];

/** A full copy of revision 10. The note of its own revision is still to be replaced. */
async function targetWithCopy() {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 }, [
    [1, 100],
    [5, 200],
    [10, 300],
  ]);
  return { folder, target };
}

const increments: [string, Notes, boolean][] = [
  [
    "the same last note before that revision",
    [
      [5, 200],
      [10, 400],
    ],
    true,
  ],
  ["no note before that revision", [[10, 400]], true],
  [
    "a note that the copy lacks",
    [
      [7, 200],
      [10, 400],
    ],
    false,
  ],
  ["another time in that note", [[5, 250]], false],
];

test.each(increments)(
  "verify and restore compare a copy and an increment with %s",
  async (_, notes, continues) => {
    const { folder, target } = await targetWithCopy();
    await writeBackup(target, { afterRevision: 10, revision: 20 }, notes);
    const [copy, increment] = (await target.list()).map(({ name }) => name);
    const problem = `${increment} does not continue ${copy}`;
    const verified = await runCli(["backup", "verify", folder]);
    expect(verified).toMatchObject(
      continues ? { code: 0 } : { code: 1, stderr: expect.stringContaining(problem) },
    );
    expect(verified.stdout.includes("a restore gives")).toBe(continues);
    const restored = restoredParts(target);
    if (continues) await restored;
    else await expect(restored).rejects.toThrow(new RegExp(`${problem}.*--without ${increment}`));
  },
);

test("verify and restore name both histories if a full copy of one lies within an increment of the other", async () => {
  const { folder, target } = await targetWithCopy();
  await writeBackup(target, { afterRevision: 10, revision: 20 }, [
    [5, 200],
    [10, 400],
  ]);
  await writeBackup(target, { afterRevision: 0, revision: 15, timeMs: 900 }, [[10, 800]]);
  const [, copy, increment] = (await target.list()).map(({ name }) => name);
  const advice = `To restore revision 15 of 1970-01-01T00:00:00.900Z, add --without ${increment}. To restore the other history from an earlier full copy, add --without ${copy}`;
  expect((await runCli(["backup", "verify", folder])).stderr).toContain(advice);
  await expect(restoredParts(target)).rejects.toThrow(new RegExp(`${advice}$`));
});

test.each([
  ["another history", 800, true],
  ["the same history", 400, false],
])("verify compares an older increment with a full copy within it that has %s", async (_, notedMs, warns) => {
  const { folder, target } = await targetWithCopy();
  await writeBackup(target, { afterRevision: 10, revision: 20 }, [
    [5, 200],
    [10, 400],
  ]);
  await writeBackup(target, { afterRevision: 0, revision: 15, timeMs: 900 }, [[10, notedMs]]);
  await writeBackup(target, { afterRevision: 0, revision: 30, timeMs: 950 });
  const [, copy, increment] = (await target.list()).map(({ name }) => name);
  const warning = `^warning: ${increment} does not continue ${copy}: .* is not affected.* add --revision 20 --without ${copy}\n$`;
  expect(await runCli(["backup", "verify", folder])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("at revision 30"),
    stderr: warns ? expect.stringMatching(warning) : "",
  });
});

test.each(increments)(
  "verify compares two older increments, of which the second has %s",
  async (_, notes, continues) => {
    const { folder, target } = emptyTarget();
    await writeBackup(target, { afterRevision: 0, revision: 3 });
    await writeBackup(target, { afterRevision: 3, revision: 10 }, [[5, 200]]);
    await writeBackup(target, { afterRevision: 10, revision: 20 }, notes);
    await writeBackup(target, { afterRevision: 0, revision: 30 });
    expect(await runCli(["backup", "verify", folder])).toMatchObject({
      code: 0,
      stderr: continues ? "" : expect.stringContaining("different histories"),
    });
  },
);

/** Runs `--incremental` at a store that has revision 40 and these notes. */
async function backUp(folder: string, pairs: Notes) {
  const notes = pairs.map(([revision, timeMs]): BackupTime => ({ revision, timeMs }));
  async function* readBackup({ afterRevision }: ReadBackupRequest) {
    const begin = { header: { clusterId: 0xc1n }, afterRevision, revision: 40n, timeMs: 500n };
    yield create(ReadBackupResponseSchema, { part: { case: "begin", value: begin } });
    const times = { kind: sectionKinds.times, data: encodeTimes(notes) };
    yield create(ReadBackupResponseSchema, { part: { case: "section", value: times } });
    yield create(ReadBackupResponseSchema, { part: { case: "end", value: {} } });
  }
  const { url } = await replica({ readBackup });
  return runCli(["--endpoints", url, "backup", "create", folder, "--incremental"]);
}

test.each(increments)(
  "--incremental compares the last backup and a store with %s",
  async (_, notes, continues) => {
    const { folder, target } = await targetWithCopy();
    expect(await backUp(folder, notes)).toMatchObject({
      code: 0,
      stderr: continues ? "" : expect.stringContaining("another history"),
    });
    expect(await target.list()).toMatchObject([
      { revision: 10 },
      { afterRevision: continues ? 10 : 0, revision: 40 },
    ]);
  },
);

test.each(increments)(
  "--incremental checks a chain of an earlier version, whose first increment has %s",
  async (_, notes, continues) => {
    const { folder, target } = await targetWithCopy();
    await writeBackup(target, { afterRevision: 10, revision: 20 }, notes);
    await writeBackup(target, { afterRevision: 20, revision: 30 }, notes);
    expect((await backUp(folder, notes)).stderr).toEqual(
      continues ? "" : expect.stringContaining("another history"),
    );
    expect((await target.list()).at(-1)).toMatchObject({ afterRevision: continues ? 30 : 0 });
    expect(await runCli(["backup", "verify", folder])).toMatchObject({ code: 0 });
  },
);

test("--incremental reads the increments of a chain only once", async () => {
  const { folder, target } = await targetWithCopy();
  await writeBackup(target, { afterRevision: 10, revision: 20 });
  await backUp(folder, []);
  writeFileSync(join(folder, (await target.list())[1]!.name), "unreadable");
  expect(await backUp(folder, [])).toMatchObject({ code: 0, stderr: "" });
});
