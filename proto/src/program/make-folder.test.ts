import { existsSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { announced } from "../../testing/skips.ts";
import { makeFolder } from "./make-folder.ts";

test("missing folders are created, and the first one is named", async () => {
  const root = mkdtempSync(join(tmpdir(), "rstore-folder-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const path = join(root, "a", "b", "c");
  expect(await Promise.all([makeFolder(path, 0o700), makeFolder(join(root, "a"))])).toContain(
    join(root, "a"),
  );
  expect(statSync(path).mode & 0o777).toBe(0o700);
  expect(await makeFolder(path)).toBeUndefined();
  writeFileSync(join(root, "file"), "");
  await expect(makeFolder(join(root, "file", "d"))).rejects.toThrow(join(root, "file"));
});

test.each(["link", "link/", "link/below"])(
  "a link without its target is named as the cause (%s)",
  async (path) => {
    const root = mkdtempSync(join(tmpdir(), "rstore-folder-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    symlinkSync("unmounted", join(root, "link"));
    await expect(makeFolder(join(root, path))).rejects.toThrow("is a link to unmounted, which is missing");
  },
);

test.skipIf(announced(!existsSync("/proc/self") && "they need /proc"))(
  "a folder that can't be created in /proc is an error",
  async () => {
    await expect(makeFolder("/proc/none/data")).rejects.toThrow("mkdir '/proc/none'");
  },
);
