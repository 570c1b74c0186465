import { openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { announced } from "@rstore/proto/testing/skips";
import { expect, it, onTestFinished, vi } from "vitest";
import { layoutOf } from "../layout.ts";
import { openTest, removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { lockDirectory } from "./directory-lock.ts";

vi.mock("node:fs", { spy: true });

it("names the user who must own a directory in which the lock file can't be created", () => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  expect(() => lockDirectory(layoutOf(join(folder, "missing")))).toThrow(
    `belong to user ${process.getuid?.()} (chown -R)`,
  );
});

it.each([
  ["EIO", 266, 75, "dmesg"],
  ["EROFS", 8, 72, "mounted read-only"],
  ["ENOSPC", 14, 76, "inodes"],
])("a lock that fails with %s is not a problem of permissions", async (code, errcode, exitCode, advice) => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  const exec = vi.spyOn(DatabaseSync.prototype, "exec").mockImplementation(() => {
    throw Object.assign(new Error("an error of SQLite"), { errcode });
  });
  vi.mocked(openSync).mockImplementationOnce(() => {
    throw Object.assign(new Error(code), { code });
  });
  onTestFinished(() => {
    exec.mockRestore();
    vi.mocked(openSync).mockReset();
  });
  await expect(openTest(folder)).rejects.toMatchObject({
    exitCode,
    message: expect.stringContaining(advice),
  });
});

it.skipIf(announced(process.platform !== "linux" && "it needs Linux"))(
  "a directory whose lock file was deleted is refused until its replica has ended",
  async () => {
    const folder = temporaryFolder();
    onTestFinished(() => removeFolder(folder));
    const running = await openTest(folder);
    rmSync(join(folder, "lock"));
    const refusal = { exitCode: 70, message: expect.stringContaining(`process ${process.pid}`) };
    await expect(openTest(folder)).rejects.toMatchObject(refusal);
    await expect(openTest(folder)).rejects.toMatchObject(refusal);
    await running.close();
    await (await openTest(folder)).close();
  },
);
