import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { expect, it, onTestFinished, vi } from "vitest";
import { systemFiles } from "./system/system-files.ts";
import { seed } from "./testing/fixtures.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

const { at, open } = useTestFolder();

/** Linux answers with EINVAL if a file system has no flush for folders. */
function refuseFlushOf(isRefused: (folder: string) => boolean): void {
  const { syncFolder } = systemFiles;
  const refusal = Object.assign(new Error("EINVAL: invalid argument, fsync"), {
    code: "EINVAL",
    syscall: "fsync",
  });
  const spy = vi
    .spyOn(systemFiles, "syncFolder")
    .mockImplementation((folder) => (isRefused(folder) ? Promise.reject(refusal) : syncFolder(folder)));
  onTestFinished(() => spy.mockRestore());
}

it("a data directory may be a disk that is mounted in a read-only image", async () => {
  mkdirSync(at("data"));
  refuseFlushOf((folder) => folder === at());
  expect((await open(at("data"))).path).toBe(at("data"));
});

it("every start refuses a file system that can't flush folders, and says why", async () => {
  refuseFlushOf(() => true);
  for (let start = 0; start < 3; start++) {
    await expect(open(at("data"))).rejects.toThrow(/can't flush folders.*use a local file system/);
  }
});

it("the error for a directory that is part of a container image advises a volume", async () => {
  const directory = await open(at(), { onFatal: () => {} });
  await seed(directory, 3, 3);
  const { rename } = systemFiles;
  const refusal = Object.assign(new Error("EXDEV: cross-device link not permitted"), { code: "EXDEV" });
  const spy = vi
    .spyOn(systemFiles, "rename")
    .mockImplementation((from, to) => (from === at("raft") ? Promise.reject(refusal) : rename(from, to)));
  onTestFinished(() => spy.mockRestore());
  await expect(directory.moveLog()).rejects.toMatchObject({
    reason: "directoryUnusable",
    message: expect.stringMatching(/EXDEV.*copy the directory to a volume/),
  });
});

it("the check of the file system leaves no files, also none of a start that was killed", async () => {
  for (const name of ["mapping-probe", "mapping-probe-wal"]) writeFileSync(at(name), "torn");
  await open();
  expect(readdirSync(at()).filter((name) => name.includes("probe"))).toEqual([]);
});
