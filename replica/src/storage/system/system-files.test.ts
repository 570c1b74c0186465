import { spawnSync } from "node:child_process";
import { open, readdir, statfs } from "node:fs/promises";
import { join } from "node:path";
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

test("a durable write of a file fails if only a part of it is written", () => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  const script = `import { systemFiles } from "${new URL("system-files.ts", import.meta.url)}";
    systemFiles.writeFileDurably(process.argv[1], "x".repeat(10_000));`;
  const node = [process.execPath, "-e", script, join(folder, "mark")];
  // The limit cuts a write short, as a full disk does.
  const { stderr } = spawnSync("sh", ["-c", 'ulimit -f 1; exec "$@"', "sh", ...node], { encoding: "utf8" });
  expect(stderr).toContain("EFBIG");
});
