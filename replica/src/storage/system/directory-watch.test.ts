import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { access } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Layout, layoutOf } from "../layout.ts";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { DirectoryWatch } from "./directory-watch.ts";
import { systemFiles } from "./system-files.ts";

// Tests may run as root, whom no permission stops.
vi.mock("node:fs/promises", { spy: true });

function filledLayout(folder: string): Layout {
  const layout = layoutOf(folder);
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

test.each([
  ["log/segment", "log"],
  ["store/data.mdb", "store/data.mdb"],
])("reports that %s was deleted while it is open", async (deleted, named) => {
  const folder = temporaryFolder();
  const layout = filledLayout(folder);
  const openSegment = (name: string) => {
    writeFileSync(join(layout.log, name), "");
    return systemFiles.openLogFile(join(layout.log, name));
  };
  const segment = await openSegment("segment");
  // The log closes a file before it removes it.
  await (await openSegment("retired")).close();
  rmSync(join(layout.log, "retired"));
  const watch = await DirectoryWatch.start(layout, 1);
  onTestFinished(async () => {
    watch.close();
    await segment.close();
    removeFolder(folder);
  });
  rmSync(join(folder, deleted));
  const problem = expect.stringContaining(`${join(folder, named)} was deleted`);
  await vi.waitFor(() => expect(watch.problems()).toEqual([problem]));
  expect(watch.isInPlace).toBe(false);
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
