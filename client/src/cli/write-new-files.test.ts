import { fsyncSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { writeNewFiles } from "./write-new-files.ts";

vi.mock("node:fs", { spy: true });

test("a file that does not reach the disk is an error, and is removed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-new-files-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  vi.mocked(fsyncSync).mockImplementationOnce(() => {
    throw new Error("EIO: i/o error, fsync");
  });
  await expect(
    writeNewFiles([{ path: join(folder, "ca.key"), content: "key", mode: 0o600 }]),
  ).rejects.toThrow("EIO");
  expect(readdirSync(folder)).toEqual([]);
});
