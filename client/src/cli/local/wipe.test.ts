import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockDirectory } from "@rstore/operator/local";
import { expect, onTestFinished, test } from "vitest";
import { down } from "./down.ts";
import { wipe } from "./wipe.ts";

const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };

test("wipe deletes nothing in a folder in which no cluster was started", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-wipe-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "store.yaml"), "# A manifest for Kubernetes.");
  expect(await down(folder, io)).toBe(false);
  expect(() => wipe(folder, io)).toThrow("there is no local cluster");
  expect(readdirSync(folder)).toEqual(["store.yaml"]);
});

test("wipe keeps a running cluster, and advises only to stop it", () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-wipe-"));
  writeFileSync(join(folder, "store.yaml"), "");
  const lock = lockDirectory(folder);
  onTestFinished(() => {
    lock.release();
    rmSync(folder, { recursive: true });
  });
  expect(() => wipe(folder, io)).toThrow(/is still running: stop it with .*, and repeat this command$/);
  expect(existsSync(join(folder, "store.yaml"))).toBe(true);
});
