import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished, vi } from "vitest";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { lockDirectory } from "./directory-lock.ts";

it("names the user who must own a directory in which the lock file can't be created", () => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  expect(() => lockDirectory(join(folder, "missing", "lock"), folder)).toThrow(
    `belong to user ${process.getuid?.()} (chown -R)`,
  );
});

it("a disk that fails while the directory is locked is no problem of permissions", () => {
  const exec = vi.spyOn(DatabaseSync.prototype, "exec").mockImplementation(() => {
    throw Object.assign(new Error("disk I/O error"), { errcode: 266 });
  });
  onTestFinished(() => exec.mockRestore());
  expect(() => lockDirectory(":memory:", "/data")).toThrow(expect.objectContaining({ exitCode: 75 }));
});
