import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockDirectory } from "@rstore/operator/local";
import { expect, onTestFinished, test } from "vitest";
import { down } from "./down.ts";

test("down says how to stop a running cluster whose run.json is lost", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-down-"));
  const lock = lockDirectory(folder);
  onTestFinished(() => {
    lock.release();
    rmSync(folder, { recursive: true });
  });
  const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };
  await expect(down(folder, io)).rejects.toThrow(/run\.json is lost: .*Ctrl-C/);
});
