import { expect, onTestFinished, test } from "vitest";
import { DiskSpace } from "../storage/disk-space.ts";
import { removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { DiskWatch } from "./disk-watch.ts";

function spaceForTest(
  options: Omit<ConstructorParameters<typeof DiskSpace>[0], "directory" | "reserveFile">,
) {
  const directory = temporaryFolder();
  onTestFinished(() => removeFolder(directory));
  return new DiskSpace({ directory, reserveFile: `${directory}/reserve`, ...options });
}

test("a disk without free inodes is a problem, although it has free bytes and accepts puts", async () => {
  let isOutOfInodes = true;
  const space = spaceForTest({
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

test("a full disk names the data that was set aside, until that data is gone", async () => {
  const space = spaceForTest({
    reserveMaxBytes: 0,
    quotaBytes: 1e9,
    usage: () => ({ usedBytes: 1e8, fileBytes: 1e8 }),
    faults: { statfs: async () => ({ freeBytes: 1, totalBytes: 1e9 }) },
  });
  let names = ["damaged-store", "log", "removed-0000000000000001", "store"];
  const disk = new DiskWatch(space, { isDebug: false, record() {} }, async () => names);
  await disk.check();
  expect(disk.problem()).toMatch(
    /^the disk is almost full.* \(removed-0000000000000001\/, damaged-store\/\)/,
  );
  names = ["log", "store"];
  await disk.check();
  expect(disk.problem()).toBe("the disk is almost full: delete keys and compact, or enlarge the disk");
});

test.each([
  ["its keys", { totalBytes: 1e9, usedBytes: 9e8, fileBytes: 9e8 }, /full: delete keys and compact/],
  ["its free pages", { totalBytes: 1e9, usedBytes: 1e8, fileBytes: 9e8 }, /free pages.*replace this member/],
  ["other files", { totalBytes: 1e9, usedBytes: 1e6, fileBytes: 1e6 }, /other files/],
  [
    "other files, more than its free pages",
    { totalBytes: 1e10, usedBytes: 1e8, fileBytes: 9e8 },
    /other files/,
  ],
])("the advice fits a store whose disk is full with %s", async (_, { totalBytes, ...usage }, advice) => {
  const space = spaceForTest({
    reserveMaxBytes: 1e7,
    quotaBytes: 1e10,
    usage: () => usage,
    faults: { statfs: async () => ({ freeBytes: 1e6, totalBytes }) },
  });
  const disk = new DiskWatch(space, { isDebug: false, record() {} });
  await disk.check();
  expect(disk.problem()).toMatch(advice);
});
