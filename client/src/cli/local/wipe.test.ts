import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockDirectory } from "@rstore/operator/local";
import { expect, onTestFinished, test } from "vitest";
import { wipe } from "./wipe.ts";

test("wipe keeps a running cluster, and advises only to stop it", () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-wipe-"));
  writeFileSync(join(folder, "store.yaml"), "");
  const lock = lockDirectory(folder);
  onTestFinished(() => {
    lock.release();
    rmSync(folder, { recursive: true });
  });
  const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };
  expect(() => wipe(folder, io)).toThrow(/is still running: stop it with .*, and repeat this command$/);
  expect(existsSync(join(folder, "store.yaml"))).toBe(true);
});
