import fs, { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { claimUid, deleteClaim, makeClaim, removeDeletedClaims } from "./claim.ts";

let folder: string;
let dir: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "rstore-claim-"));
  dir = join(folder, "replica-0");
});
afterEach(() => rmSync(folder, { recursive: true }));

test("a directory keeps its uid, and a new directory in its place gets another one (B1)", () => {
  expect(claimUid(dir)).toBeUndefined();
  const uid = makeClaim(dir);
  expect(makeClaim(dir)).toBe(uid);
  expect(claimUid(dir)).toBe(uid);
  rmSync(dir, { recursive: true });
  expect(claimUid(dir)).toBeUndefined();
  expect(makeClaim(dir)).not.toBe(uid);
});

test("the rename of a deleted directory is flushed before its files are removed", () => {
  const uid = makeClaim(dir);
  let uidAtFlush: string | undefined;
  // `vi.mock` would not reach a module that an earlier test file has loaded.
  const flush = vi.spyOn(fs, "fsyncSync").mockImplementationOnce(() => {
    uidAtFlush = claimUid(join(folder, `deleted-${uid}`));
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    flush.mockRestore();
    syncBuiltinESMExports();
  });
  deleteClaim(dir, uid);
  expect(uidAtFlush).toBe(uid);
});

test("only the directory with the uid is deleted (E1)", () => {
  const old = makeClaim(dir);
  rmSync(dir, { recursive: true });
  const uid = makeClaim(dir);
  deleteClaim(dir, old);
  expect(claimUid(dir)).toBe(uid);
  deleteClaim(dir, uid);
  expect(existsSync(dir)).toBe(false);
  expect(readdirSync(folder)).toEqual([]);
  deleteClaim(dir, uid);
});

test("the leftovers of an interrupted deletion are removed, and the user's files stay", () => {
  const leftover = `deleted-${makeClaim(dir)}`;
  mkdirSync(join(folder, leftover));
  const others = [`${leftover}.tgz`, "deleted-users.csv"];
  for (const name of others) writeFileSync(join(folder, name), "");
  removeDeletedClaims(folder);
  expect(readdirSync(folder).sort()).toEqual([...others, "replica-0"]);
});
