import { open, readdir, statfs } from "node:fs/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { systemFiles } from "./system-files.ts";

vi.mock("node:fs/promises", { spy: true });

test.each([
  { what: "reports no inodes at all", files: 0, refuses: false },
  { what: "reports no free inodes and still creates files", files: 100, refuses: false },
  { what: "reports no free inodes and refuses a file", files: 100, refuses: true },
])("a file system that $what is out of inodes: $refuses", async ({ files, refuses }) => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  const real = await statfs(folder);
  vi.mocked(statfs).mockResolvedValueOnce({ ...real, files, ffree: 0 });
  if (refuses)
    vi.mocked(open).mockRejectedValueOnce(Object.assign(new Error("no space"), { code: "ENOSPC" }));
  expect((await systemFiles.space(folder)).isOutOfInodes).toBe(refuses);
  expect(await readdir(folder)).toEqual([]);
});
