import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { access, readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Layout, layoutOf } from "../layout.ts";
import { isOfLog } from "../segments/segment-maker.ts";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { DirectoryWatch, type WatchedDirectory } from "./directory-watch.ts";
import { systemFiles } from "./system-files.ts";

// Tests may run as root, whom no permission stops.
vi.mock("node:fs/promises", { spy: true });

function filledLayout(folder: string): WatchedDirectory {
  const layout = { ...layoutOf(folder), isOfLog };
  for (const path of [layout.log, layout.store]) mkdirSync(path);
  for (const path of [layout.lock, layout.storeFile]) writeFileSync(path, "");
  return layout;
}

test("reports a data directory whose files were deleted or replaced, until they are back", async () => {
  const folder = temporaryFolder();
  const layout = filledLayout(folder);
  const { lock } = layout;
  const watch = await DirectoryWatch.start(layout, 1);
  onTestFinished(() => {
    watch.close();
    removeFolder(folder);
  });
  const becomes = (problems: number) => vi.waitFor(() => expect(watch.problems()).toHaveLength(problems));
  expect(watch.problems()).toEqual([]);
  renameSync(lock, join(folder, "moved"));
  await becomes(1);
  renameSync(join(folder, "moved"), lock);
  await becomes(0);
  // An older copy below the mount point of a disk.
  writeFileSync(join(folder, "copy"), "");
  renameSync(lock, join(folder, "original"));
  renameSync(join(folder, "copy"), lock);
  await becomes(1);
  rmSync(lock);
  await becomes(1);
  expect(watch.problems()[0]).toContain('"rstore backup create FOLDER"');
});

const retired = "0000000000000001-00000000000000aa";
const current = "0000000000000002-00000000000000bb";

test.each<[string, (layout: Layout) => void, string]>([
  ["a file of the log is deleted", ({ log }) => rmSync(join(log, current)), "log"],
  [
    "a file of the log is renamed",
    ({ log }) => renameSync(join(log, current), join(log, `${current}.1`)),
    "log",
  ],
  ["the folder of the log is renamed", ({ log }) => renameSync(log, `${log}.old`), "log"],
  ["the store is deleted", ({ storeFile }) => rmSync(storeFile), "store/data.mdb"],
])("reports that %s while it is open", async (_what, lose, named) => {
  const folder = temporaryFolder();
  const layout = filledLayout(folder);
  const openSegment = (name: string) => {
    writeFileSync(join(layout.log, name), "");
    return systemFiles.openLogFile(join(layout.log, name));
  };
  const segment = await openSegment(current);
  // The log closes a file before it removes it.
  await (await openSegment(retired)).close();
  rmSync(join(layout.log, retired));
  const watch = await DirectoryWatch.start(layout, 1);
  onTestFinished(async () => {
    watch.close();
    await segment.close();
    removeFolder(folder);
  });
  lose(layout);
  const problem = expect.stringContaining(`${join(folder, named)} was deleted`);
  await vi.waitFor(() => expect(watch.problems()).toEqual([problem]));
  expect(watch.problems()[0]).toMatch(/if this is the only member.*rstore backup create/);
  expect(watch.isInPlace).toBe(false);
});

test("a file that the log renames for reuse during a check is not reported", async () => {
  const folder = temporaryFolder();
  const layout = filledLayout(folder);
  writeFileSync(join(layout.log, current), "");
  const segment = await systemFiles.openLogFile(join(layout.log, current));
  const watch = await DirectoryWatch.start(layout, 1);
  onTestFinished(async () => {
    watch.close();
    await segment.close();
    vi.mocked(readdir).mockRestore();
    removeFolder(folder);
  });
  const problems: string[] = [];
  vi.mocked(readdir)
    .mockClear()
    .mockResolvedValueOnce([retired] as never)
    .mockImplementation(async () => {
      problems.push(...watch.problems());
      return [current] as never;
    });
  await vi.waitFor(() => expect(vi.mocked(readdir).mock.calls.length).toBeGreaterThan(2));
  expect(problems).toEqual([]);
});

test("reports a folder that the replica may no longer write to, until it may again", async () => {
  const folder = temporaryFolder();
  const layout = filledLayout(folder);
  // A process with a capability can use a file for which `access` fails from the start.
  const denied = new Set([layout.lock]);
  vi.mocked(access).mockImplementation(async (path) => {
    if (denied.has(`${path}`)) throw Object.assign(new Error("permission denied"), { code: "EACCES" });
  });
  const watch = await DirectoryWatch.start(layout, 1);
  onTestFinished(() => {
    watch.close();
    vi.mocked(access).mockRestore();
    removeFolder(folder);
  });
  denied.add(layout.log);
  const problem = expect.stringContaining(`may no longer write to ${layout.log},`);
  await vi.waitFor(() => expect(watch.problems()).toEqual([problem]));
  expect(watch).toMatchObject({ isInPlace: true, isWritable: false });
  denied.delete(layout.log);
  await vi.waitFor(() => expect(watch.problems()).toEqual([]));
});
