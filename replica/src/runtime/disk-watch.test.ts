import { expect, onTestFinished, test } from "vitest";
import { DiskSpace } from "../storage/disk-space.ts";
import { removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { DiskWatch } from "./disk-watch.ts";

test("a disk without free inodes is a problem, although it has free bytes and accepts puts", async () => {
  const directory = temporaryFolder();
  onTestFinished(() => removeFolder(directory));
  let isOutOfInodes = true;
  const space = new DiskSpace({
    directory,
    reserveFile: `${directory}/reserve`,
    reserveMaxBytes: 0,
    quotaBytes: 1e9,
    usage: () => ({ usedBytes: 0, fileBytes: 0 }),
    faults: { statfs: async () => ({ freeBytes: 1e12, totalBytes: 1e12, isOutOfInodes }) },
  });
  const disk = new DiskWatch(space, { isDebug: false, record() {} });
  await disk.check();
  expect(disk.problems()).toEqual([expect.stringContaining("no free inodes")]);
  expect(disk.report.state).toBe("ok");
  isOutOfInodes = false;
  await disk.check();
  expect(disk.problems()).toEqual([]);
});
