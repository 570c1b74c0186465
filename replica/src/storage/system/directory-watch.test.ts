import { renameSync, rmSync, writeFileSync } from "node:fs";
import { access } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { layoutOf } from "../layout.ts";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { DirectoryWatch } from "./directory-watch.ts";

// Tests may run as root, whom no permission stops.
vi.mock("node:fs/promises", { spy: true });

test("reports a data directory whose files were deleted or replaced, until they are back", async () => {
  const folder = temporaryFolder();
  const lock = join(folder, "lock");
  writeFileSync(lock, "");
  const watch = await DirectoryWatch.start(layoutOf(folder), 1);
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

test("reports a folder that the replica may no longer write to, until it may again", async () => {
  const folder = temporaryFolder();
  const layout = layoutOf(folder);
  writeFileSync(layout.lock, "");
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
