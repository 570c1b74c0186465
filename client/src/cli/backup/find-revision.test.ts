import { mkdtempSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeBackup } from "../../testing/write-backup.ts";
import { findRevision } from "./find-revision.ts";
import { FolderTarget } from "./targets/folder-target.ts";

const second = 1000;
const minute = 60 * second;

function targetForTest(): FolderTarget {
  const folder = mkdtempSync(join(tmpdir(), "rstore-times-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return new FolderTarget(folder);
}

const find = async (target: FolderTarget, timeMs: number) =>
  findRevision(target, await target.list(), { clusterId: undefined, timeMs, key: undefined });

test("a restore to a time has the last change before it, also if the store was quiet then", async () => {
  const target = targetForTest();
  await writeBackup(target, { afterRevision: 0, revision: 10, timeMs: minute });
  // Revision 11 came after two minutes, 12 and 13 after nine.
  const times = [
    [10, 2 * minute],
    [11, 9 * minute],
  ] as const;
  await writeBackup(target, { afterRevision: 10, revision: 13, timeMs: 20 * minute }, times);
  const revisionAt = async (timeMs: number) => (await find(target, timeMs)).revision;
  expect(await revisionAt(2 * minute - 1)).toBe(10);
  expect(await revisionAt(2 * minute + 9 * second)).toBe(10);
  expect(await revisionAt(2 * minute + 10 * second)).toBe(11);
  expect(await revisionAt(9 * minute - 1)).toBe(11);
  expect(await revisionAt(9 * minute + 10 * second)).toBe(13);
  expect(await revisionAt(20 * minute)).toBe(13);
});

test("a restore to a time goes by the leaders' clocks, and not by that of a member that is ahead or behind", async () => {
  const target = targetForTest();
  await writeBackup(target, { afterRevision: 0, revision: 10, timeMs: minute });
  // Made after five minutes.
  await writeBackup(target, { afterRevision: 10, revision: 13, timeMs: 10 * minute }, [[10, 2 * minute]]);
  const times = [
    [13, 6 * minute],
    // The next leader's clock was behind.
    [16, 5 * minute],
    [17, 11 * minute],
  ] as const;
  await writeBackup(target, { afterRevision: 13, revision: 20, timeMs: 12 * minute }, times);
  expect(await find(target, 9 * minute)).toEqual({ revision: 17, endsMs: undefined });
});

test("a restore to a time finds its revision although the backup before that time is damaged", async () => {
  const target = targetForTest();
  await writeBackup(target, { afterRevision: 1, revision: 10, timeMs: minute });
  const [increment] = await target.list();
  truncateSync(join(target.name, increment!.name));
  expect(await find(target, minute)).toEqual({ revision: 10 });
});

test.each([
  [20, undefined],
  [70, minute],
])(
  "a leader that dates a change %i s before a backup without it shows a skew of %s ms",
  async (seconds, skewMs) => {
    const target = targetForTest();
    await writeBackup(target, { afterRevision: 0, revision: 10, timeMs: 5 * minute });
    await writeBackup(target, { afterRevision: 10, revision: 11, timeMs: 6 * minute }, [
      [10, 5 * minute - seconds * second],
    ]);
    expect(await find(target, 5 * minute)).toEqual({ revision: 11, skewMs });
  },
);

test("a restore to a time tells from when its state is, if nothing says when the next changes came", async () => {
  const target = targetForTest();
  await writeBackup(target, { afterRevision: 0, revision: 10, timeMs: minute });
  await writeBackup(target, { afterRevision: 10, revision: 20, timeMs: 60 * minute }, [[15, 50 * minute]]);
  expect(await find(target, 40 * minute)).toEqual({ revision: 10, endsMs: minute });
  expect(await find(target, 55 * minute)).toEqual({ revision: 20, endsMs: undefined });
});
