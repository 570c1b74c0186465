import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import { expect, test, vi } from "vitest";
import { systemFiles } from "../storage/system/system-files.ts";
import { useTestFolder } from "../storage/testing/use-test-folder.ts";
import { RestoreMark } from "./restore-mark.ts";

const { at, seeded } = useTestFolder();

test("the directory is flushed after the mark of a restore is set, and after it is removed", async () => {
  let durableNames: string[] = [];
  using flush = vi.spyOn(systemFiles, "syncFolder");
  flush.mockImplementation(async (folder) => {
    if (folder === at()) durableNames = readdirSync(folder);
  });
  const mark = await RestoreMark.set(at());
  expect(durableNames).toEqual(["restoring"]);
  await mark.remove();
  expect(durableNames).toEqual([]);
});

test("a restore flushes the names of all folders that it creates", async () => {
  using flush = vi.spyOn(systemFiles, "syncFolder");
  await RestoreMark.set(at("a/b"));
  expect(flush.mock.calls.flat().sort()).toEqual([at(), at("a"), at("a/b")]);
});

test("a restore keeps the data of a newer version, even if the mark of a restore is left", async () => {
  await seeded(10, 5);
  const superblock = readFileSync(at("superblock"));
  superblock.writeUInt32LE(99, 12);
  superblock.writeUInt32LE(crc32(superblock.subarray(12, 64)), 8);
  writeFileSync(at("superblock"), superblock);
  writeFileSync(at("restoring"), "");
  await expect(RestoreMark.set(at())).rejects.toThrow("has a complete restore");
  expect(readFileSync(at("superblock"))).toEqual(superblock);
});
