import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { assert, expect, it, onTestFinished, vi } from "vitest";
import { lockFile } from "./file-lock.ts";

function fileForTest(parent = tmpdir()): string {
  const folder = mkdtempSync(join(parent, "rstore-lock-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, "lock");
}

it("a lock has one holder at a time, and leaves no other file", () => {
  const file = fileForTest();
  for (let turn = 0; turn < 2; turn++) {
    const lock = lockFile(file);
    assert(lock.kind === "taken");
    expect(lockFile(file).kind).toBe("held");
    lock.release();
  }
  expect(readdirSync(dirname(file))).toEqual(["lock"]);
});

it("a file system without locks is not taken for another holder", () => {
  const file = fileForTest();
  const exec = vi.spyOn(DatabaseSync.prototype, "exec").mockImplementation(() => {
    throw Object.assign(new Error("database is locked"), { errcode: 5 });
  });
  onTestFinished(() => exec.mockRestore());
  expect(lockFile(file).kind).toBe("unsupported");
  expect(readdirSync(dirname(file))).toEqual(["lock"]);
});

it("a file that the user can only read gives no lock for writing, because two could hold it", () => {
  // Root can write every file, so it acts as another user, who may have no access to TMPDIR.
  const isRoot = process.geteuid?.() === 0;
  const file = fileForTest(isRoot ? "/tmp" : tmpdir());
  writeFileSync(file, "");
  chmodSync(file, 0o444);
  chmodSync(dirname(file), 0o777);
  if (isRoot) {
    process.seteuid!(65534);
    onTestFinished(() => process.seteuid!(0));
  }
  expect(lockFile(file).kind).toBe("failed");
  const lock = lockFile(file, "read");
  assert(lock.kind === "taken");
  lock.release();
});
