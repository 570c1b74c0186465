import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { lockDirectory } from "./directory-lock.ts";

it("names the user who must own a directory in which the lock file can't be created", () => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  expect(() => lockDirectory(join(folder, "missing", "lock"), folder)).toThrow(
    `belong to user ${process.getuid?.()} (chown -R)`,
  );
});
